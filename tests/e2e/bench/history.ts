import { parseArgs } from 'node:util'
import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { cidOf } from '../src/pins.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { postAll } from './load.ts'
import { timed } from './process-stats.ts'
import { WrittenPins } from './read-pins.ts'

/**
 * Compares the pin throughput of two three-peer clusters, one running another build of the service. The load alternates
 * in short rounds, so that changes in machine speed affect both equally.
 * `pnpm bench history --against SERVICE [--pins N] [--rounds N]`, with N pins per round. Needs a build.
 */
const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    pins: { type: 'string', default: '2000' },
    rounds: { type: 'string', default: '30' },
  },
})
if (values.against === undefined) throw new Error('--against needs the path of another ipfs-cluster-service')
const PINS = Number(values.pins)
const CLIENTS = 64

await using running = new AsyncDisposableStack()

/** For each cluster, reads back its pins. */
const checks: (() => Promise<void>)[] = []

/** Starts a cluster and returns a function that times one round of pins, in milliseconds. */
async function startCluster(service: string | undefined): Promise<(round: number, name: string) => Promise<number>> {
  const fakes = running.use(await startFakeKubos(3))
  const cluster = running.use(await TestCluster.create())
  for (const api of fakes.apis)
    await cluster.addPeer({ ipfs: { kubo: api }, ...(service && { programs: { service, ctl: '' } }) })
  await cluster.startFixed()
  const { leader } = JSON.parse(await (await fetch(`${cluster.peers[0]?.restUrl}/health/ready`)).text())
  const url = cluster.peers.find(({ id }) => id === leader)?.restUrl
  const written = new WrittenPins()
  checks.push(() => written.check(cluster.peers))
  return async (round, name) => {
    const urls = Array.from({ length: PINS }, (_, n) =>
      written.note(`${url}/pins/${cidOf(`pin ${round} ${n}`)}?name=${name}`),
    )
    const { ms } = await timed(() => postAll(urls, CLIENTS))
    await eventually(async () => (await (await fetch(`${url}/pins?filter=queued,pinning`)).text()) === '', {
      timeoutMs: 120_000,
    })
    return ms
  }
}

const rounds = Number(values.rounds)
const clusters = [await startCluster(undefined), await startCluster(values.against)]
// The first pass creates the pins. The second pass overwrites each pin with a new name.
for (const name of ['new', 'overwritten']) {
  const ratios: number[] = []
  for (let round = 0; round < rounds; round++) {
    const times = new Map<unknown, number>()
    for (const pinRound of round % 2 === 0 ? clusters : clusters.toReversed())
      times.set(pinRound, await pinRound(round, name))
    const [ours = Number.NaN, theirs = Number.NaN] = clusters.map((cluster) => times.get(cluster))
    ratios.push(theirs / ours)
  }
  for (const check of checks) await check()
  ratios.sort((a, b) => a - b)
  const [low, median, high] = [0.25, 0.5, 0.75].map((share) => ratios[Math.floor(share * rounds)]?.toFixed(2))
  console.log(`${name} pins: median throughput ratio ${median}, quartiles ${low} and ${high}`)
}
