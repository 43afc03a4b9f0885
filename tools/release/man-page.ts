import { helpOf, type ProgramTexts } from '../docs/cli.ts'
import { MAN_FACTS } from './man-facts.ts'

type Row = readonly [tag: string, text: string]

/** Escapes text for roff, including lines that would start with a control character. */
const escapeRoff = (text: string): string =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/[^\0-\x7f]/gu, (char) => `\\[u${char.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}]`)
    .replace(/^([.'])/gm, '\\&$1')

/** Returns the text below each heading of a help text, such as `USAGE:`. */
function sectionsOf(help: string): (heading: string) => string {
  const parts = help.split(/^(NAME|USAGE|VERSION|DESCRIPTION|EXAMPLES|COMMANDS|(?:GLOBAL )?OPTIONS):\n/m)
  return (heading) => (parts.includes(heading) ? (parts[parts.indexOf(heading) + 1] ?? '').trimEnd() : '')
}

/** Reads a table of the help, in which a row continues on lines that are indented further. */
const rowsOf = (table: string): readonly Row[] =>
  table
    .split(/^ {3}(?=\S)/m)
    .slice(1)
    .map((row) => {
      const [tag = '', ...text] = row.trim().split(/\s{2,}/)
      return [tag, text.join(' ')]
    })

const tagged = (rows: readonly Row[], format = (tag: string) => `\\fB${escapeRoff(tag)}\\fR`): string =>
  rows.map(([tag, text]) => `.TP\n${format(tag)}\n${escapeRoff(text)}\n`).join('')

/** Sets the names in `--config FOLDER, -c FOLDER` in bold, and the values in italics. */
const flagTag = (tag: string): string =>
  tag.replace(/[^\s,]+/g, (word) => `\\f${word.startsWith('-') ? 'B' : 'I'}${escapeRoff(word)}\\fR`)

/** Fills prose, and keeps the layout of lines that are shell commands, indented or aligned in columns. */
function paragraphs(text: string): string {
  const blocks = text.split(/\n{2,}/).flatMap((paragraph) => {
    const runs: { isLiteral: boolean; lines: string[] }[] = []
    for (const line of paragraph.split('\n').filter(Boolean)) {
      const isLiteral = /^\$ |^\s|\S {3}|: {2}/.test(line)
      const last = runs.at(-1)
      if (last?.isLiteral === isLiteral && !line.startsWith('- ')) last.lines.push(line)
      else runs.push({ isLiteral, lines: [line] })
    }
    return runs
  })
  return blocks
    .map(({ isLiteral, lines }) => {
      const body = escapeRoff(lines.join('\n'))
      if (isLiteral) return `.PP\n.RS 4\n.EX\n${body}\n.EE\n.RE\n`
      return body.startsWith('\\- ') ? `.IP \\(bu 2\n${body.slice(3)}\n` : `.PP\n${body}\n`
    })
    .join('')
}

const synopsis = (usage: string, name: string): string =>
  `\\fB${escapeRoff(name)}\\fR${escapeRoff(usage.trim().slice(name.length))}\n`

/** A heading starts a paragraph by itself. */
const section = (title: string, body: string): string =>
  body === '' ? '' : `.SH ${title}\n${body.replace(/^\.PP\n/, '')}`

function commandPart(program: string, { words, text }: ProgramTexts['commands'][number]): string {
  const textOf = sectionsOf(text)
  const summary = textOf('NAME').replace(/^.*? - (.?)(.*?)\.?$/, (_, first, rest) => `${first.toUpperCase()}${rest}.`)
  const name = [program, ...words].join(' ')
  const options = rowsOf(textOf('OPTIONS')).filter(([tag]) => !tag.startsWith('--help'))
  return [
    `.SS ${escapeRoff(words.join(' '))}\n`,
    synopsis(textOf('USAGE'), textOf('USAGE').includes(name) ? name : program),
    paragraphs([summary, textOf('DESCRIPTION'), textOf('EXAMPLES')].join('\n\n')),
    tagged(options, flagTag),
  ].join('')
}

/** The variables that the help names beside their flags, as in `[$IPFS_CLUSTER_PATH]`. */
function flagVariables({ root, commands }: ProgramTexts): readonly Row[] {
  const tables = [
    { of: '', table: sectionsOf(root)('GLOBAL OPTIONS') },
    ...commands.map(({ words, text }) => ({ of: ` of ${words.join(' ')}`, table: sectionsOf(text)('OPTIONS') })),
  ]
  return tables.flatMap(({ of, table }) =>
    rowsOf(table).flatMap(([tag, text]): Row[] => {
      const name = /\[\$(\w+)\]$/.exec(text)?.[1]
      return name === undefined ? [] : [[name, `The default for ${tag.split(/[ ,]/)[0]}${of}.`]]
    }),
  )
}

/** Generates a program's section 1 man page from its help. */
export function manPage(program: string, texts: ProgramTexts = helpOf(program)): string {
  const facts = MAN_FACTS[program]
  if (facts === undefined) throw new Error(`unknown program ${program}`)
  const textOf = sectionsOf(texts.root)
  const related = [...Object.keys(MAN_FACTS).filter((name) => name !== program), 'ipfs']
  const date = new Date().toISOString().slice(0, 10)
  return [
    `.TH ${program.toUpperCase()} 1 ${date} "IPFS Cluster ${textOf('VERSION').trim()}" "User Commands"\n`,
    // Hyphenation and justification would garble flags, paths and addresses.
    '.nh\n.ad l\n.nr HY 0\n.ds AD l\n',
    section('NAME', `${escapeRoff(textOf('NAME').trim())}\n`),
    section('SYNOPSIS', synopsis(textOf('USAGE'), program)),
    section('DESCRIPTION', paragraphs(textOf('DESCRIPTION'))),
    section('OPTIONS', tagged(rowsOf(textOf('GLOBAL OPTIONS')), flagTag)),
    section('COMMANDS', texts.commands.map((command) => commandPart(program, command)).join('')),
    section('ENVIRONMENT', tagged([...flagVariables(texts), ...Object.entries(facts.environment)])),
    section(
      'FILES',
      tagged(Object.entries(facts.files), (path) => `\\fI${escapeRoff(path)}\\fR`),
    ),
    section('EXIT STATUS', tagged(Object.entries(facts.exitStatus))),
    section('EXAMPLES', paragraphs(textOf('EXAMPLES'))),
    section('SEE ALSO', `${related.map((name) => `.BR ${escapeRoff(name)} (1)`).join(',\n')}\n`),
  ].join('')
}
