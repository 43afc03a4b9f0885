import { helpOf } from '../docs/cli.ts'

/** Escapes text for roff, including lines that would start with a control character. */
const escapeRoff = (text: string): string =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/^([.'])/gm, '\\&$1')

const verbatim = (text: string): string => `.nf\n${escapeRoff(text)}\n.fi\n`

/** Generates a program's section 1 man page from its help. */
export function manPage(program: string): string {
  const { root, commands } = helpOf(program)
  const [, summary = ''] = /^ {3}\S+ - (.*)$/m.exec(root) ?? []
  const parts = commands.map(({ words, text }) => `.SS ${escapeRoff(words.join(' '))}\n${verbatim(text)}`)
  return [
    `.TH ${program.toUpperCase()} 1\n`,
    `.SH NAME\n${escapeRoff(program)} \\- ${escapeRoff(summary)}\n`,
    `.SH DESCRIPTION\n${verbatim(root)}`,
    `.SH COMMANDS\n${parts.join('')}`,
  ].join('')
}
