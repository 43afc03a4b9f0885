/** Maximum line length in characters. Neither a cluster peer nor IPFS sends a longer line. */
const LINE_MAX = 16 * 1024 * 1024

/**
 * Parses a response in newline-delimited JSON. Values that arrived together are yielded as one batch. Throws
 * SyntaxError, or what `parse` throws. For what users write, see `ObjectReader`.
 */
export async function* jsonLines(
  body: AsyncIterable<Uint8Array>,
  parse: (line: string) => unknown,
): AsyncGenerator<readonly unknown[]> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of body) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop() ?? ''
    if (rest.length > LINE_MAX) throw new SyntaxError('a line of the response is too long')
    if (lines.length > 0) yield lines.filter((line) => line.trim() !== '').map((line) => parse(line))
  }
  rest += decoder.decode()
  if (rest.trim() !== '') yield [parse(rest)]
}
