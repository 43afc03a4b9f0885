import type { IncomingMessage } from 'node:http'

const HEAD_END = Buffer.from('\r\n\r\n')

/** Streams the bodies of a multipart request's parts. Each must be fully consumed before the next. */
export async function* partsOf(request: IncomingMessage): AsyncGenerator<AsyncIterable<Uint8Array>> {
  const boundary = /boundary="?([^";]+)/.exec(request.headers['content-type'] ?? '')?.[1]
  if (boundary === undefined) throw new Error('request Content-Type is not multipart/form-data')
  const delimiter = Buffer.from(`\r\n--${boundary}`)
  const chunks = request[Symbol.asyncIterator]()
  // The first delimiter starts the body and has no preceding line break, so supply one.
  let rest: Buffer = Buffer.from('\r\n')
  const readMore = async (): Promise<void> => {
    const { done, value } = await chunks.next()
    if (done) throw new Error('unexpected EOF')
    rest = Buffer.concat([rest, value])
  }
  async function* before(mark: Buffer): AsyncGenerator<Uint8Array> {
    for (;;) {
      const at = rest.indexOf(mark)
      const safe = at >= 0 ? at : Math.max(0, rest.length - mark.length)
      yield rest.subarray(0, safe)
      rest = rest.subarray(at >= 0 ? at + mark.length : safe)
      if (at >= 0) return
      await readMore()
    }
  }
  const skipPast = async (mark: Buffer): Promise<void> => {
    for await (const _ of before(mark));
  }
  await skipPast(delimiter)
  for (;;) {
    while (rest.length < 2) await readMore()
    if (rest.toString('latin1', 0, 2) === '--') break
    await skipPast(HEAD_END)
    yield before(delimiter)
  }
  while (!(await chunks.next()).done);
}
