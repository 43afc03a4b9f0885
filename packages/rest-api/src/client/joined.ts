/** Smaller pieces than this are joined before they are sent. */
const WRITE_BYTES = 64 * 1024

/** Milliseconds that small pieces wait for more. The source may pause for any time. */
const WAIT_MS = 5

/** True if the next piece does not come within WAIT_MS. Never rejects. */
const isLate = (next: Promise<unknown>): Promise<boolean> =>
  new Promise((resolve) => {
    const timer = setTimeout(resolve, WAIT_MS, true)
    const inTime = () => {
      clearTimeout(timer)
      resolve(false)
    }
    next.then(inTime, inTime)
  })

/** Joins small pieces that come shortly after each other. They are copied: a source may use its buffer again. */
export async function* joined(pieces: AsyncGenerator<Uint8Array>): AsyncIterable<Uint8Array> {
  let room = new Uint8Array(WRITE_BYTES)
  let size = 0
  const take = () => {
    const all = room.subarray(0, size)
    room = new Uint8Array(WRITE_BYTES)
    size = 0
    return all
  }
  try {
    for (;;) {
      const next = pieces.next()
      if (size > 0 && (await isLate(next))) yield take()
      const { done, value: piece } = await next
      if (done) break
      if (size > 0 && size + piece.length > WRITE_BYTES) yield take()
      if (piece.length >= WRITE_BYTES) yield piece
      else {
        room.set(piece, size)
        size += piece.length
      }
    }
    if (size > 0) yield take()
  } finally {
    // This is not awaited, because the source may hang. Its errors do not matter any more.
    pieces.return(undefined).catch(() => undefined)
  }
}
