import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Entry, FileStorage, silentLogger } from '@cluster/raft'
import { checkRecords } from '@cluster/testkit'
import { count, ratio, table } from './report.ts'

const ENTRY_BYTES = 300

const entriesFrom = (first: number, length: number): Entry[] =>
  Array.from({ length }, (_, i) => ({ index: first + i, term: 1, type: 0, data: Buffer.alloc(ENTRY_BYTES, i) }))

/** Throws unless the log consists of `steps` batches from `entriesFrom`. */
const checkEntries = (entries: readonly Entry[], steps: number, batch: number): Promise<void> =>
  checkRecords(
    'the log',
    { count: steps * batch, at: (n) => Buffer.alloc(ENTRY_BYTES, n % batch) },
    entries.values().map(({ index, data }) => [index - 1, Buffer.from(data)] as const),
  )

async function withStorage<T>(
  folder: string,
  use: (reopen: () => FileStorage, folder: string) => Promise<T>,
): Promise<T> {
  const own = await mkdtemp(join(folder, 'storage-'))
  try {
    return await use(() => new FileStorage({ folder: own, nodeId: 'a', logger: silentLogger }), own)
  } finally {
    await rm(own, { recursive: true, force: true })
  }
}

/** Measures durable writes and entries per second, by batch size. */
export async function appendBench(folder: string, limit: number, seconds: number): Promise<string> {
  const rows = [['entries/write', 'writes/s', 'vs. baseline', 'entries/s']]
  for (const batch of [1, 16, 256]) {
    const rate = await withStorage(folder, async (reopen) => {
      const storage = reopen()
      await storage.open()
      const start = performance.now()
      let steps = 0
      while (performance.now() - start < seconds * 1_000) {
        const entries = entriesFrom(steps * batch + 1, batch)
        await storage.write({ truncateFrom: undefined, entries, hardState: undefined })
        steps++
      }
      const result = (steps * 1_000) / (performance.now() - start)
      await storage.close()
      const again = reopen()
      const { entries } = await again.open()
      await again.close()
      await checkEntries(entries, steps, batch)
      return result
    })
    rows.push([String(batch), count(rate), ratio(rate, limit), count(rate * batch)])
  }
  return table(rows)
}

/** Reads and discards all files in a directory tree: the baseline for startup time. */
async function readAll(folder: string): Promise<void> {
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) await readFile(join(entry.parentPath, entry.name))
}

/** Measures how fast a log is read and verified at startup. */
export async function restartBench(folder: string, megabytes: number): Promise<string> {
  return withStorage(folder, async (reopen, own) => {
    const storage = reopen()
    await storage.open()
    const batch = 3_000
    const steps = Math.ceil((megabytes * 2 ** 20) / (batch * ENTRY_BYTES))
    for (let step = 0; step < steps; step++) {
      const entries = entriesFrom(step * batch + 1, batch)
      await storage.write({ truncateFrom: undefined, entries, hardState: undefined })
    }
    await storage.close()
    const again = reopen()
    const start = performance.now()
    const { entries } = await again.open()
    const seconds = (performance.now() - start) / 1_000
    await again.close()
    const from = performance.now()
    await readAll(own)
    const reading = (performance.now() - from) / 1_000
    await checkEntries(entries, steps, batch)
    return (
      `${megabytes} MB, ${count(entries.length)} entries in ${seconds.toFixed(2)} s: ${count(megabytes / seconds)} MB/s, ` +
      `${ratio(reading, seconds)} the speed of reading the files`
    )
  })
}
