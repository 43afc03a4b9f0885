/** The width of help that goes to no terminal. Longer lines are hard to read, so it is also the maximum. */
export const WIDTH = 110
/** If a table leaves less room than this for its descriptions, they start below their names. */
const TEXT_WIDTH_MIN = 30

export type Row = readonly [name: string, text: string]

/** The width of the user's terminal. Under `--help | less`, only stderr leads to it. */
export function helpWidth(): number {
  const terminal = [process.stdout, process.stderr].find(({ isTTY }) => isTTY)
  return Math.min(terminal?.columns || WIDTH, WIDTH)
}

/** Wraps a text that follows `prefix`, and indents its further lines. Words, such as paths, are never split. */
export function wrap(prefix: string, text: string, width: number, indent = prefix.length): string {
  const [first = '', ...rest] = text.split(' ')
  const lines = [prefix + first]
  for (const word of rest) {
    const longer = `${lines.at(-1)} ${word}`
    if (longer.length <= width) lines[lines.length - 1] = longer
    else if (word !== '') lines.push(' '.repeat(indent) + word)
  }
  return lines.map((line) => line.trimEnd()).join('\n')
}

/** Formats two columns. The names of `aligned` decide where the second one starts. */
export function table(rows: readonly Row[], width: number, { indent = 3, aligned = rows } = {}): string {
  const margin = ' '.repeat(indent)
  const column = indent + Math.max(...aligned.map(([name]) => name.length)) + 2
  const row = ([name, text]: Row) =>
    width - column >= TEXT_WIDTH_MIN
      ? wrap((margin + name).padEnd(column), text, width)
      : `${wrap(margin, name, width)}\n${wrap(`${margin}    `, text, width)}`.trimEnd()
  return rows.map(row).join('\n')
}

/** An empty line, or one to copy: `$ command`, or `label:  command`. */
const LITERAL = /^\s*(?:$|\$ )|^\S.*: {2}/
/** The start of a list item: a dash, or an indented term. */
const ITEM = /^(?: *- | +\S.*? {2,})(?=\S)/

interface Block {
  /** What precedes the text in the first line. Undefined if the block must stay as it is. */
  readonly prefix: string | undefined
  readonly lines: string[]
}

/** Splits a description into paragraphs, list items and literal lines. */
function blocksOf(text: string): readonly Block[] {
  const blocks: Block[] = []
  for (const line of text.split('\n')) {
    const [last, item, indent] = [blocks.at(-1), ITEM.exec(line)?.[0], line.search(/\S/)]
    const isContinuedCommand = last?.prefix === undefined && last?.lines.at(-1)?.endsWith('\\')
    if (LITERAL.test(line) || isContinuedCommand) blocks.push({ prefix: undefined, lines: [line] })
    else if (item !== undefined) blocks.push({ prefix: item, lines: [line] })
    else if (last?.prefix?.length === indent) last.lines.push(line)
    else blocks.push({ prefix: indent === 0 ? '' : undefined, lines: [line] })
  }
  return blocks
}

/** Wraps the paragraphs and list items of a description anew if they are too wide. Examples stay intact. */
export const fill = (text: string, width: number): string =>
  blocksOf(text)
    .map(({ prefix, lines }) => {
      if (prefix === undefined || lines.every((line) => line.length <= width)) return lines.join('\n')
      return wrap(prefix, lines.map((line) => line.slice(prefix.length).trimEnd()).join(' '), width)
    })
    .join('\n')
