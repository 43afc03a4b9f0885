import { cidOf } from '../src/pins.ts'
import { type BenchCluster, untilCaughtUp } from './clusters.ts'
import { load } from './http-load.ts'

const HELD = 1_000
/** The CIDs are precomputed, because hashing on every request would make the load generator the bottleneck. */
const HELD_CIDS = Array.from({ length: HELD }, (_, n) => cidOf(`held ${n}`))

/**
 * For each kind of read, a function that returns the URL path of the nth request. Successive requests cycle through the
 * existing pins.
 */
export const READS = {
  'GET /id': () => '/id',
  'GET /allocations/CID': (n: number) => `/allocations/${HELD_CIDS[n % HELD]}`,
  'GET /pins/CID': (n: number) => `/pins/${HELD_CIDS[n % HELD]}`,
} satisfies Record<string, (n: number) => string>

/**
 * Creates the pins that the read benchmarks request. Also exercises all paths, so that the peers are warmed up for the
 * first measurement.
 */
export async function warmUp(cluster: BenchCluster): Promise<void> {
  console.error(`warming up the peers: ${cluster.name}`)
  const { restUrl: url } = await cluster.leader()
  const pathOf = (cid: string | undefined) => cluster.written.note(`/pins/${cid}`)
  await load({ url, method: 'POST', connections: 16, count: HELD, path: (n) => pathOf(HELD_CIDS[n % HELD]) })
  // V8 needs a few seconds to optimize hot code.
  await load({ url, method: 'POST', connections: 16, seconds: 6, path: (n) => pathOf(cidOf(`warm ${n}`)) })
  await untilCaughtUp(cluster)
  for (const path of Object.values(READS)) await load({ url, connections: 16, seconds: 4, path })
}
