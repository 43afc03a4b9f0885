import type { AddSource } from '@cluster/interface'

/** About what an entry adds to a plain upload, besides its name and its content. */
const ENTRY_BYTES = 128
/** Keeping a tiny piece takes far more memory than its bytes. */
const PIECE_BYTES_MIN = 16

/** Sources as one flat sequence: each file that is not `stored` is followed by its bytes, and then by `end`. */
type Piece = AddSource | Uint8Array | 'end'
type Next = () => Promise<IteratorResult<Piece, void>>

export interface ReadAheadOptions {
  readonly bytes: number
  readonly ms: number
  readonly signal: AbortSignal | undefined
}

export interface ReadAhead {
  /** Whether the input has ended within the limits. */
  readonly hasEnded: boolean
  /** The whole input. */
  readonly sources: AsyncIterable<AddSource>
  /** Closes the input without waiting for it, since it may hang. */
  close(): void
}

/** A `stored` entry makes any upload large, because only an incremental one can leave it unread. */
const weightOf = (source: AddSource): number =>
  source.type !== 'symlink' && source.stored ? Number.POSITIVE_INFINITY : ENTRY_BYTES + source.path.length

async function* piecesOf(sources: AsyncIterable<AddSource> | Iterable<AddSource>): AsyncGenerator<Piece, void> {
  for await (const source of sources) {
    yield source
    if (source.type !== 'file' || source.stored) continue
    yield* source.content
    yield 'end'
  }
}

async function* contentOf(next: Next): AsyncIterable<Uint8Array> {
  for (let { value } = await next(); ArrayBuffer.isView(value); { value } = await next()) yield value
}

async function* sourcesOf(next: Next): AsyncIterable<AddSource> {
  for (let { value } = await next(); value !== undefined; { value } = await next()) {
    // These belong to a file that the reader has not finished.
    if (value === 'end' || ArrayBuffer.isView(value)) continue
    yield value.type === 'file' && !value.stored ? { ...value, content: contentOf(next) } : value
  }
}

/**
 * Reads the start of an upload, to learn whether it is small. Stops at either limit, and when the signal aborts. Throws the
 * error of a source.
 */
export async function readAhead(
  sources: AsyncIterable<AddSource> | Iterable<AddSource>,
  { bytes, ms, signal }: ReadAheadOptions,
): Promise<ReadAhead> {
  const pieces = piecesOf(sources)
  const read: ReturnType<Next>[] = []
  const limit = Promise.withResolvers<undefined>()
  const stop = () => limit.resolve(undefined)
  const timer = setTimeout(stop, ms)
  signal?.addEventListener('abort', stop)
  let hasEnded = false
  try {
    for (let left = bytes; left > 0 && !hasEnded && !signal?.aborted;) {
      const pending = pieces.next()
      read.push(pending)
      const result = await Promise.race([limit.promise, pending])
      if (result === undefined) break
      const { value } = result
      if (value === undefined) hasEnded = true
      else if (ArrayBuffer.isView(value)) {
        left -= Math.max(value.length, PIECE_BYTES_MIN)
        // The source may reuse its buffer for the next piece.
        if (left > 0) read[read.length - 1] = Promise.resolve({ value: Buffer.from(value) })
      } else if (value !== 'end') left -= weightOf(value)
    }
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', stop)
  }
  read.reverse()
  let isClosed = false
  return {
    hasEnded,
    // A closed input must not look complete, or the peer would pin a part of it.
    sources: sourcesOf(() =>
      isClosed ? Promise.reject(new Error('the upload has ended')) : (read.pop() ?? pieces.next()),
    ),
    close() {
      isClosed = true
      pieces.return().catch(() => undefined)
    },
  }
}
