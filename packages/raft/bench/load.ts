import { monitorEventLoopDelay } from 'node:perf_hooks'
import type { RaftNode } from '@cluster/raft'
import { count, ms, quantile, ratio } from './report.ts'

export interface Load {
  readonly proposers: number
  readonly commits: number
  /** The number of proposals that succeeded. */
  readonly acknowledged: number
  /** The median latency, in milliseconds. */
  readonly p50: number
  readonly p99: number
  readonly loopP99: number
  readonly reads: number
}

export const PROPOSERS = [1, 16, 64, 256]
export const COMMAND = Buffer.alloc(300, 7)

/** Sampling interval of the event-loop delay monitor. Node includes it in the reported delay. */
const RESOLUTION_MS = 1

/**
 * Measures the leader under closed-loop load, in which each client waits for one call before making the next. Proposals
 * are measured first, then reads.
 */
export async function measureLoad(leader: RaftNode, proposers: number, seconds: number): Promise<Load> {
  const latencies: number[] = []
  const delay = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  delay.enable()
  const commits = await callers(proposers, seconds, async () => {
    const start = performance.now()
    await leader.propose(COMMAND)
    latencies.push(performance.now() - start)
  })
  delay.disable()
  const reads = await callers(proposers, seconds / 2, () => leader.readIndex())
  latencies.sort((a, b) => a - b)
  const [p50, p99] = [quantile(latencies, 0.5), quantile(latencies, 0.99)]
  return {
    proposers,
    commits,
    acknowledged: latencies.length,
    p50,
    p99,
    loopP99: delay.percentile(99) / 1e6 - RESOLUTION_MS,
    reads,
  }
}

export const LOAD_HEAD = [
  'proposers',
  'commits/s',
  'vs. baseline',
  'p50',
  'vs. one fsync',
  'p99',
  'event loop p99',
  'reads/s',
  'vs. commits',
]

export const loadRow = ({ proposers, commits, p50, p99, loopP99, reads }: Load, limit: number): string[] => [
  String(proposers),
  count(commits),
  ratio(commits, limit),
  ms(p50),
  ratio(p50, 1_000 / limit),
  ms(p99),
  ms(loopP99),
  count(reads),
  ratio(reads, commits),
]

/** Calls per second achieved by `parallel` concurrent callers. */
async function callers(parallel: number, seconds: number, call: () => Promise<unknown>): Promise<number> {
  const start = performance.now()
  let done = 0
  const caller = async () => {
    while (performance.now() - start < seconds * 1_000) {
      await call()
      done++
    }
  }
  await Promise.all(Array.from({ length: parallel }, caller))
  return (done * 1_000) / (performance.now() - start)
}
