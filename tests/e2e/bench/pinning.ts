import { parseArgs } from 'node:util'
import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { postAll } from './load.ts'
import { cpuMs, seconds, timed } from './process-stats.ts'
import { WrittenPins } from './read-pins.ts'

/**
 * Measures the time from pinning over REST until every pin is PINNED on all three peers, with zero-latency fake IPFS
 * daemons.
 * `node --conditions=@cluster/source tests/e2e/bench/pinning.ts [--pins N] [--concurrent N,N]`. Needs a build.
 */
const { values } = parseArgs({
  options: {
    pins: { type: 'string', default: '10000' },
    concurrent: { type: 'string', default: '10,100' },
  },
  strict: false,
})
const PINS = Number(values.pins)
const PEERS = 3
const CLIENTS = 64

async function statusesPinned(peer: Peer): Promise<number> {
  const response = await fetch(`${peer.restUrl}/pins`)
  const lines = (await response.text()).split('\n').filter((line) => line !== '')
  const isPinned = ({ status }: { status: string }) => status === 'pinned'
  return lines.filter((line) => {
    const infos = Object.values<{ status: string }>(JSON.parse(line).peer_map)
    return infos.length === PEERS && infos.every(isPinned)
  }).length
}

/** Lists the pins that are not yet pinned on every peer. */
async function unfinished(peer: Peer): Promise<string> {
  return (await fetch(`${peer.restUrl}/pins?filter=queued,pinning,error`)).text()
}

async function leaderOf(peers: readonly Peer[]): Promise<Peer> {
  const response = await fetch(`${peers[0]?.restUrl}/health/ready`)
  const { leader }: { leader?: string } = JSON.parse(await response.text())
  const found = peers.find(({ id }) => id === leader)
  if (found === undefined) throw new Error(`no peer ${leader}`)
  return found
}

/** Measures a baseline: the cost of the fake IPFS daemons, the load generator and HTTP, without a cluster. */
async function baseline(): Promise<void> {
  using fakes = await startFakeKubos(PEERS)
  const urls = fakes.apis.flatMap((api) => {
    const [, , host, , port] = api.split('/')
    const base = `http://${host}:${port}/api/v0/pin`
    return Array.from({ length: PINS }, (_, n) => `${base}/add?arg=${cidOf(`limit ${n}`)}&progress=true`)
  })
  const { ms } = await timed(() => postAll(urls, CLIENTS))
  console.log(`baseline: pin/add of ${PINS} CIDs on ${PEERS} fakes, nothing else: ${seconds(ms)}`)
}

async function run(concurrent: number): Promise<void> {
  using fakes = await startFakeKubos(PEERS)
  await using cluster = await TestCluster.create()
  for (const api of fakes.apis) {
    const peer = await cluster.addPeer({ ipfs: { kubo: api } })
    await peer.configure({ 'pin_tracker.stateless.concurrent_pins': concurrent })
  }
  await cluster.startFixed()
  const leader = await leaderOf(cluster.peers)
  const written = new WrittenPins()
  const urls = Array.from({ length: PINS }, (_, n) => written.note(`${leader.restUrl}/pins/${cidOf(`pin ${n}`)}`))
  const cpu = cluster.peers.map(cpuMs)
  const from = performance.now()
  await postAll(urls, CLIENTS)
  const acknowledged = performance.now() - from
  await eventually(async () => (await fakes.counts()).every((count) => count === PINS), { timeoutMs: 120_000 })
  await eventually(async () => (await unfinished(leader)) === '', { timeoutMs: 60_000 })
  const all = performance.now() - from
  const each = cluster.peers.map(
    (peer, at) => `${(((cpuMs(peer) - (cpu[at] ?? 0)) / PINS) * 1000).toFixed(0)}${peer === leader ? ' (leader)' : ''}`,
  )
  // Listing all statuses is slow, so do it after the measurement.
  const listed = await timed(() => statusesPinned(leader))
  if (listed.value !== PINS) throw new Error(`${listed.value} of ${PINS} are PINNED on ${PEERS} peers`)
  await written.check(cluster.peers)
  console.log(
    `${PINS} pins, ${PEERS} peers, concurrent_pins ${concurrent}: acknowledged after ${seconds(acknowledged)}, ` +
      `PINNED everywhere after ${seconds(all)}, and listed in ${seconds(listed.ms)}; CPU us per pin on each peer: ${each.join(', ')}`,
  )
}

await baseline()
for (const concurrent of String(values.concurrent).split(',')) await run(Number(concurrent))
