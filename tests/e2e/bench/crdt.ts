import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { CTL, SERVICE } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import { untilIdle } from './clusters.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { goPrograms } from './go-peers.ts'
import { load } from './http-load.ts'
import { seconds, timed } from './process-stats.ts'
import { WrittenPins } from './read-pins.ts'

/**
 * Measures crdt mode: write throughput, and the first sync of a new peer. Includes Go if GO_CLUSTER_SERVICE points to
 * its `ipfs-cluster-service`. Needs a build. `pnpm bench crdt [--pins N] [--rounds N] [--only writes,sync]`.
 */
const { values } = parseArgs({
  options: {
    pins: { type: 'string', default: '20000' },
    rounds: { type: 'string', default: '3' },
    only: { type: 'string', default: 'writes,sync' },
  },
})
const PINS = Number(values.pins)
const CLIENTS = 64
const WRITE_SECONDS = 2
const SYNC_TIMEOUT_MS = 1_800_000
const POLL_MS = 100

interface Implementation {
  readonly name: string
  readonly service: string
}
const OURS: Implementation = { name: 'ours', service: SERVICE }
const GO_SERVICE = goPrograms()?.service
const ALL = [OURS, ...(GO_SERVICE === undefined ? [] : [{ name: 'Go', service: GO_SERVICE }])]

/** Peers of either implementation, each with a mock IPFS daemon of its own. */
class CrdtCluster implements AsyncDisposable {
  readonly written = new WrittenPins()
  readonly #resources = new AsyncDisposableStack()
  readonly #cluster: TestCluster

  constructor(cluster: TestCluster) {
    this.#cluster = this.#resources.use(cluster)
  }

  get peers(): readonly Peer[] {
    return this.#cluster.peers.filter(({ running }) => running)
  }

  async init({ service }: Implementation): Promise<Peer> {
    const [kubo = ''] = this.#resources.use(await startFakeKubos(1)).apis
    const [peer] = await this.#cluster.newPeers(1, { ipfs: { kubo }, programs: { service, ctl: CTL } })
    if (peer === undefined) throw new Error('no peer was created')
    // A Go peer announces its heads only periodically, and only to its mesh. That wait is not part of a sync.
    const env = { ...peer.initEnv, CLUSTER_CRDT_REBROADCASTINTERVAL: '500ms', CLUSTER_PUBSUB_FLOODPUBLISH: 'true' }
    const { code, stderr } = await peer.service(['init', '--consensus', 'crdt'], env)
    if (code !== 0) throw new Error(`init exited with code ${code}: ${stderr}`)
    await peer.writePeerstore(this.peers)
    return peer
  }

  async start(implementation: Implementation): Promise<Peer> {
    const peer = await this.init(implementation)
    peer.start()
    await eventually(() => {
      if (!peer.log.includes('IPFS Cluster is READY')) throw new Error(peer.tail())
    })
    return peer
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync()
  }
}

async function pinCount({ restUrl }: Peer): Promise<number> {
  return (await (await fetch(`${restUrl}/allocations`)).text()).split('\n').length - 1
}

/** Lists the pinset only once the oldest pin has arrived, since Go merges that last, and listing would slow it down. */
async function untilSynced(peer: Peer): Promise<void> {
  for (const end = performance.now() + SYNC_TIMEOUT_MS; performance.now() < end && peer.running; await sleep(POLL_MS)) {
    // The API refuses connections while the peer starts.
    const oldest = await fetch(`${peer.restUrl}/allocations/${cidOf('pin 0')}`).catch(() => undefined)
    if (oldest?.ok && (await pinCount(peer)) === PINS) return
  }
  throw new Error(`the peer has not synced\n${peer.tail()}`)
}

/** The time from the start of a new peer until it lists all pins. */
async function firstSync(writer: Implementation, connections: number, joiners: readonly Implementation[]) {
  await using cluster = new CrdtCluster(await TestCluster.create())
  const { restUrl: url } = await cluster.start(writer)
  await load({
    url,
    method: 'POST',
    connections,
    count: PINS,
    path: (n) => cluster.written.note(`/pins/${cidOf(`pin ${n}`)}`),
  })
  await untilIdle(cluster)
  for (const joiner of joiners) {
    const peer = await cluster.init(joiner)
    peer.start()
    const { ms } = await timed(() => untilSynced(peer))
    await cluster.written.check([peer])
    await peer.kill()
    console.log(`| ${writer.name} | ${connections} | ${joiner.name} | ${seconds(ms)} |`)
  }
}

async function writes(): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const clusters = new Map<string, CrdtCluster>()
  for (const implementation of ALL) {
    const cluster = stack.use(new CrdtCluster(await TestCluster.create()))
    for (let n = 0; n < 3; n++) await cluster.start(implementation)
    clusters.set(implementation.name, cluster)
  }
  console.log(`\n| three peers, ${CLIENTS} clients | round | pins/s | p99, ms |\n| --- | --- | --- | --- |`)
  // Round 0 is the warm-up.
  for (let round = 0; round <= Number(values.rounds); round++)
    for (const [name, cluster] of clusters) {
      await untilIdle(cluster)
      const [url = ''] = cluster.peers.map(({ restUrl }) => restUrl)
      const path = (n: number) => cluster.written.note(`/pins/${cidOf(`pin ${round} ${n}`)}`)
      const rate = await load({ url, method: 'POST', connections: CLIENTS, seconds: WRITE_SECONDS, path })
      if (round > 0) console.log(`| ${name} | ${round} | ${rate.perSecond.toFixed(0)} | ${rate.p99Ms.toFixed(0)} |`)
      await untilIdle(cluster)
    }
  for (const { written, peers } of clusters.values()) await written.check(peers)
}

const wanted = values.only.split(',')
if (wanted.includes('writes')) await writes()
if (wanted.includes('sync')) {
  console.log(`\n| ${PINS} pins written by | clients | new peer | first sync |\n| --- | --- | --- | --- |`)
  // Our peers put concurrent writes into one node, so a single client gives the longest history. Go makes a node per pin.
  await firstSync(OURS, 1, [OURS])
  for (const writer of ALL) await firstSync(writer, CLIENTS, ALL)
}
