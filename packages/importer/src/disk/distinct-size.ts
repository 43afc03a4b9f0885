import { closeSync, openSync, type PathLike, readSync } from 'node:fs'

/** A smaller upload is refused soon enough without a bound. */
const BOUND_FROM = 16 * 1024 * 1024
const PROBE_BYTES = 64
/** Times the square root of the number of chunks. The bound is then about 85% of content that does not repeat. */
const PROBES_FACTOR = 32
/** On a slow disk, there are fewer probes, which only lowers the bound. */
const PROBING_MS = 250

export interface SizedFile {
  readonly path: PathLike
  readonly size: number
}

/**
 * Returns a lower bound on the bytes of the distinct blocks of these files, without reading them in full.
 *
 * Two random chunks are equal with a probability of at least 1/D if there are D distinct ones. So the pairs in a sample,
 * divided by those that start alike, estimate no more than D. The margin is four standard deviations.
 */
export function distinctSizeOf(files: readonly SizedFile[], chunker: string): number | undefined {
  // Other chunkers also find content that repeats at another offset.
  const chunkBytes = Number(/^size-(\d+)$/.exec(chunker)?.[1] ?? 0)
  if (chunkBytes < PROBE_BYTES) return undefined
  let chunks = 0
  const spans = files
    .filter(({ size }) => size >= chunkBytes)
    .map(({ path, size }) => {
      const first = chunks
      chunks += Math.floor(size / chunkBytes)
      return { path, first }
    })
  if (chunks * chunkBytes < BOUND_FROM) return undefined
  const counts = new Map<string, number>()
  const until = performance.now() + PROBING_MS
  let pairs = 0
  let alike = 0
  for (let probes = 0; probes < PROBES_FACTOR * Math.sqrt(chunks) && performance.now() < until; probes++) {
    const chunk = Math.floor(Math.random() * chunks)
    const span = spans.findLast(({ first }) => first <= chunk)
    const start = span === undefined ? '' : probe(span.path, (chunk - span.first) * chunkBytes)
    const count = counts.get(start) ?? 0
    counts.set(start, count + 1)
    pairs += probes
    alike += count
  }
  return Math.min(Math.floor(pairs / (Math.sqrt(alike) + 2) ** 2), chunks) * chunkBytes
}

function probe(path: PathLike, position: number): string {
  const file = openSync(path, 'r')
  try {
    const bytes = Buffer.alloc(PROBE_BYTES)
    readSync(file, bytes, { position })
    return bytes.toString('latin1')
  } finally {
    closeSync(file)
  }
}
