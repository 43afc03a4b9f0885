import type { BlockRun, CidText, Clock } from '@cluster/interface'

/** The number of blocks that are read at a time, and the time after which a run ends. */
const RUN_READS = 8
const RUN_MS = 100

/** Reads a run with a function that returns one block, or undefined if there is no intact copy. */
export async function runByReading(
  read: (cid: CidText) => Promise<Uint8Array | undefined>,
  clock: Clock,
  cids: readonly CidText[],
  bytesMax: number,
): Promise<BlockRun> {
  const run: (Uint8Array | undefined)[] = []
  const endsAt = clock.monotonic() + RUN_MS
  let bytes = 0
  do {
    const next = cids.slice(run.length, run.length + RUN_READS)
    for (const data of await Promise.all(next.map(read))) {
      bytes += data?.length ?? 0
      if (run.length > 0 && bytes > bytesMax) return run
      run.push(data)
    }
  } while (run.length < cids.length && clock.monotonic() < endsAt)
  return run
}
