/** Chunks below this size are coalesced before they are sent. */
const WRITE_BYTES = 64 * 1024

/** How long to wait for another chunk before sending the buffered bytes. The source may stall indefinitely. */
const WAIT_MS = 5

/** Resolves to true if the next chunk does not arrive within WAIT_MS. Never rejects. */
const isLate = (next: Promise<unknown>): Promise<boolean> =>
  new Promise((resolve) => {
    const timer = setTimeout(resolve, WAIT_MS, true)
    const inTime = () => {
      clearTimeout(timer)
      resolve(false)
    }
    next.then(inTime, inTime)
  })

/**
 * Coalesces small chunks that arrive in quick succession. The chunks are copied, because the source may reuse its
 * buffer.
 */
export async function* coalesced(chunks: AsyncGenerator<Uint8Array>): AsyncIterable<Uint8Array> {
  let buffer = new Uint8Array(WRITE_BYTES)
  let size = 0
  const flush = () => {
    const all = buffer.subarray(0, size)
    buffer = new Uint8Array(WRITE_BYTES)
    size = 0
    return all
  }
  try {
    for (;;) {
      const next = chunks.next()
      if (size > 0 && (await isLate(next))) yield flush()
      const { done, value: chunk } = await next
      if (done) break
      if (size > 0 && size + chunk.length > WRITE_BYTES) yield flush()
      if (chunk.length >= WRITE_BYTES) yield chunk
      else {
        buffer.set(chunk, size)
        size += chunk.length
      }
    }
    if (size > 0) yield flush()
  } finally {
    // Close the source without awaiting it, because it may hang. An error while closing is ignored.
    chunks.return(undefined).catch(() => undefined)
  }
}
