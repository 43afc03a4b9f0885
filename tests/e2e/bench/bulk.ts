import { pinOf } from '@cluster/interface'
import { createClient } from '@cluster/rest-api/client'
import { eventually } from '@cluster/testkit'
import { cidOf } from '../src/pins.ts'
import { type BenchCluster, untilCaughtUp, untilIdle } from './clusters.ts'
import { load } from './http-load.ts'
import { timed } from './process-stats.ts'

/** The length of the stream for each of the `--seconds`. */
const PINS_PER_SECOND = 20_000
const CONNECTIONS = [16, 64, 256]

/** Pins per second through `POST /bulk`, from the first line sent to the last result. */
async function inBulk(url: string, round: number, pins: number): Promise<number> {
  const cids = Array.from({ length: pins }, (_, n) => cidOf(`bulk ${round} ${n}`))
  const changes = cids.values().map((cid) => ({ type: 'pin' as const, pin: pinOf(cid) }))
  const { ms } = await timed(async () => {
    for await (const { cid, error } of createClient({ host: url }).bulk(changes))
      if (error !== '') throw new Error(`${cid}: ${error}`)
  })
  return pins / (ms / 1_000)
}

/** The best rate of single requests, with any number of clients. */
async function singly(cluster: BenchCluster, url: string, round: number, seconds: number): Promise<number> {
  let best = 0
  for (const connections of CONNECTIONS) {
    const path = (n: number) => `/pins/${cidOf(`single ${connections} ${round} ${n}`)}`
    best = Math.max(best, (await load({ url, method: 'POST', connections, seconds, path })).perSecond)
    await untilCaughtUp(cluster)
  }
  return best
}

/** Pins acknowledged per second by the leader, in the fastest way that the implementation has. */
export async function bulkRate(cluster: BenchCluster, round: number, seconds: number): Promise<number> {
  const { restUrl: url } = await cluster.leader()
  if (cluster.name === 'go') return singly(cluster, url, round, seconds)
  const pins = Math.ceil(seconds * PINS_PER_SECOND)
  const before = Math.max(...(await cluster.kubos.counts()))
  const rate = await inBulk(url, round, pins)
  // The trackers can be far behind the acknowledgements.
  const hasAll = async () => Math.min(...(await cluster.kubos.counts())) >= before + pins
  await eventually(hasAll, { timeoutMs: 600_000, intervalMs: 200 })
  await untilIdle(cluster)
  return rate
}
