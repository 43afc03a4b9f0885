import { helpOf, type ProgramTexts } from '../docs/cli.ts'

/** Escapes text for roff, including lines that would start with a control character. */
const escapeRoff = (text: string): string =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/^([.'])/gm, '\\&$1')

const verbatim = (text: string): string => `.nf\n${escapeRoff(text)}\n.fi\n`

/** Returns the text below each heading of a help text, such as `USAGE:`, without its indentation. */
const sectionsOf = (help: string): ReadonlyMap<string, string> =>
  new Map(
    help.split(/^(?=[A-Z][A-Z ]*:$)/m).map((section) => {
      const [heading = '', ...lines] = section.trimEnd().split('\n')
      return [heading.slice(0, -1), lines.map((line) => line.replace(/^ {3}/, '')).join('\n')]
    }),
  )

const FILES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'ipfs-cluster-service': {
    '~/.ipfs-cluster/': "The peer's directory, unless --config or IPFS_CLUSTER_PATH names another.",
    '~/.ipfs-cluster/service.json': 'The configuration, with the cluster secret.',
    '~/.ipfs-cluster/identity.json': "The peer's ID and private key.",
    '~/.ipfs-cluster/peerstore': 'The addresses of other peers.',
    '~/.ipfs-cluster/raft/': 'The raft log and the pinset.',
  },
}

/** Generates a program's section 1 man page from its help. */
export function manPage(program: string, { root, commands }: ProgramTexts = helpOf(program)): string {
  const sections = sectionsOf(root)
  const textOf = (heading: string): string => sections.get(heading) ?? ''
  const parts = commands.map(({ words, text }) => {
    const shown = [...sectionsOf(text)].map(([heading, body]) =>
      heading === 'NAME' ? `${escapeRoff(body)}\n` : `.PP\n.B ${heading}\n.RS\n${verbatim(body)}.RE\n`,
    )
    return `.SS ${escapeRoff(words.join(' '))}\n${shown.join('')}`
  })
  const files = Object.entries(FILES[program] ?? {}).map(
    ([path, text]) => `.TP\n.I ${escapeRoff(path)}\n${escapeRoff(text)}\n`,
  )
  return [
    `.TH ${program.toUpperCase()} 1\n`,
    `.SH NAME\n${escapeRoff(textOf('NAME'))}\n`,
    `.SH SYNOPSIS\n${verbatim(textOf('USAGE'))}`,
    `.SH DESCRIPTION\n${verbatim(textOf('DESCRIPTION'))}`,
    `.SH OPTIONS\n${verbatim(textOf('GLOBAL OPTIONS'))}`,
    `.SH COMMANDS\n${parts.join('')}`,
    files.length === 0 ? '' : `.SH FILES\n${files.join('')}`,
  ].join('')
}
