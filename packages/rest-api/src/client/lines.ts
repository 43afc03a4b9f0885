import { parseJson } from '../contract/json-values.ts'

/** Maximum line length. No cluster peer sends a longer line. */
const MAX_LINE = 16 * 1024 * 1024

/** Parses newline-delimited JSON. Values that arrived together are yielded as one batch. Throws SyntaxError. */
export async function* jsonLines(body: AsyncIterable<Uint8Array>): AsyncIterable<readonly unknown[]> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of body) {
    const text = rest + decoder.decode(chunk, { stream: true })
    const end = text.lastIndexOf('\n')
    rest = text.slice(end + 1)
    if (rest.length > MAX_LINE) throw new SyntaxError('a line of the response is too long')
    if (end >= 0) yield parseLines(text.slice(0, end))
  }
  if (rest.trim() !== '') yield [parseJson(rest)]
}

const parseLines = (text: string): readonly unknown[] =>
  text
    .split('\n')
    .filter((line) => line !== '')
    .map(parseJson)
