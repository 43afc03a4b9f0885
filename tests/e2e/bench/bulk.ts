import { ok } from 'node:assert'
import { pinOf } from '@cluster/interface'
import { createClient } from '@cluster/rest-api/client'
import { eventually } from '@cluster/testkit'
import { cidOf } from '../src/pins.ts'
import { type BenchCluster, untilIdle } from './clusters.ts'
import { load } from './http-load.ts'
import { timed } from './process-stats.ts'

/** The length of the stream for each of the `--seconds`. */
const PINS_PER_SECOND = 20_000
const CONNECTIONS = [16, 64, 256]

/** `write` returns the number of pins that it has written. */
async function ratesOf(cluster: BenchCluster, write: () => Promise<number>): Promise<BulkRates> {
  const fewest = async () => Math.min(...(await cluster.kubos.counts()))
  const before = await fewest()
  const { ms, value: pins } = await timed(write)
  const rest = await timed(() =>
    eventually(async () => ok((await fewest()) >= before + pins, 'pins are missing in IPFS'), { timeoutMs: 600_000 }),
  )
  await untilIdle(cluster)
  return { acknowledged: pins / (ms / 1_000), pinned: pins / ((ms + rest.ms) / 1_000) }
}

/** Prepares a stream of pins through `POST /bulk`. */
function inBulk(cluster: BenchCluster, url: string, round: number, pins: number): () => Promise<number> {
  const cids = Array.from({ length: pins }, (_, n) => cidOf(`bulk ${round} ${n}`))
  for (const cid of cids) cluster.written.note(`/pins/${cid}`)
  const changes = cids.values().map((cid) => ({ type: 'pin' as const, pin: pinOf(cid) }))
  return async () => {
    for await (const { cid, error } of createClient({ host: url }).bulk(changes))
      if (error !== '') throw new Error(`${cid}: ${error}`)
    return pins
  }
}

/** The best rates of single requests, with any number of clients. */
async function singly(cluster: BenchCluster, url: string, round: number, seconds: number): Promise<BulkRates> {
  const best = { acknowledged: 0, pinned: 0 }
  for (const connections of CONNECTIONS) {
    const path = (n: number) => cluster.written.note(`/pins/${cidOf(`single ${connections} ${round} ${n}`)}`)
    const rates = await ratesOf(
      cluster,
      async () => (await load({ url, method: 'POST', connections, seconds, path })).count,
    )
    for (const key of ['acknowledged', 'pinned'] as const) best[key] = Math.max(best[key], rates[key])
  }
  return best
}

/** Pins per second until the leader has acknowledged them, and until every IPFS node has them. */
export type BulkRates = Record<'acknowledged' | 'pinned', number>

/** Writes pins in the fastest way that the implementation has. */
export async function bulkRates(cluster: BenchCluster, round: number, seconds: number): Promise<BulkRates> {
  const { restUrl: url } = await cluster.leader()
  if (cluster.name === 'go') return singly(cluster, url, round, seconds)
  return ratesOf(cluster, inBulk(cluster, url, round, Math.ceil(seconds * PINS_PER_SECOND)))
}
