import { Deadline, unlessAborted } from '@cluster/runtime'
import type { Job } from './job.ts'

/** Proxies close a response that is silent for a minute, and completing or fetching a large DAG takes longer. */
const KEEP_ALIVE_MS = 10_000

/** Sends empty results while `work` runs. Only the clients of incremental uploads expect them. */
export async function withKeepAlive<T>(work: Promise<T>, { deps, outputs, incremental }: Job): Promise<T> {
  if (incremental === undefined) return work
  for (;;) {
    using interval = new Deadline(deps.clock, KEEP_ALIVE_MS)
    try {
      return await unlessAborted(work, interval.signal)
    } catch (err) {
      if (err !== interval.signal.reason) throw err
    }
    await outputs.push({ name: '', cid: undefined, bytes: undefined, size: undefined, allocations: undefined })
  }
}
