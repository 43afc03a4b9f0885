import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { type Programs, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { type FakeKubos, startFakeKubos } from './fake-kubos.ts'
import { createGoPeers, type GoPeer, goPrograms } from './go-peers.ts'
import { cpuMs, type Measured } from './process-stats.ts'
import { WrittenPins } from './read-pins.ts'

const PEERS = 3
/**
 * Timeout for importing a pinset and then starting the peer. It is long enough for a million pins on a busy machine.
 */
const STATE_TIMEOUT_MS = 900_000

export interface BenchPeer extends Measured {
  readonly restUrl: string
}

/** Three peers of one implementation, with zero-latency fake IPFS daemons. */
export interface BenchCluster extends AsyncDisposable {
  readonly name: 'ours' | 'go' | 'earlier'
  readonly peers: readonly BenchPeer[]
  readonly kubos: FakeKubos
  readonly written: WrittenPins
  leader(): Promise<BenchPeer>
  /** The number of leadership changes that the peers have logged so far. */
  changesOfLeader(): number
}

export interface ClusterOptions {
  /**
   * A state file to import at startup. Its pins are allocated to peers outside the cluster, so they cause no IPFS work.
   */
  readonly state?: string
}

export async function startOurs({ state }: ClusterOptions = {}, earlier?: Programs): Promise<BenchCluster> {
  const kubos = await startFakeKubos(PEERS)
  const cluster = await TestCluster.create()
  for (const api of kubos.apis) await cluster.addPeer({ ipfs: { kubo: api }, programs: earlier })
  const { peers } = cluster
  if (state === undefined) await cluster.startFixed()
  else await startWith(state, peers)
  return {
    name: earlier === undefined ? 'ours' : 'earlier',
    peers,
    kubos,
    written: new WrittenPins(),
    leader: async () => {
      const response = await fetch(`${peers[0]?.restUrl}/health/ready`)
      const { leader }: { leader?: string } = JSON.parse(await response.text())
      return oneOf(peers.filter(({ id }) => id === leader))
    },
    changesOfLeader: () => peers.reduce((sum, { log }) => sum + [...log.matchAll(/\tnew leader/g)].length, 0),
    async [Symbol.asyncDispose]() {
      await cluster[Symbol.asyncDispose]()
      kubos[Symbol.dispose]()
    },
  }
}

/**
 * Imports the state file on the first peer, and joins the other peers to that peer. Importing on every peer would
 * create separate clusters.
 */
export async function startWith(file: string, [first, ...others]: readonly Peer[]): Promise<void> {
  if (first === undefined) return
  const { code, stderr } = await runCommand(first.programs.service, ['state', 'import', '-f', file], {
    env: first.env,
    timeoutMs: STATE_TIMEOUT_MS,
  })
  if (code !== 0) throw new Error(`state import exited with code ${code}: ${stderr}`)
  first.start()
  await first.ready(STATE_TIMEOUT_MS)
  for (const peer of others) {
    peer.start({ args: ['--bootstrap', first.address] })
    await peer.ready(STATE_TIMEOUT_MS)
  }
}

export async function startGo(program: string, { state }: ClusterOptions = {}): Promise<BenchCluster> {
  const kubos = await startFakeKubos(PEERS)
  const peers = await createGoPeers(program, kubos.apis)
  if (state !== undefined) for (const peer of peers) await peer.command(['state', 'import', '-f', state])
  await Promise.all(peers.map((peer) => peer.start(peers)))
  return {
    name: 'go',
    peers,
    kubos,
    written: new WrittenPins(),
    leader: () => eventually(() => oneOf(peers.filter(({ leads }) => leads))),
    changesOfLeader: () => peers.reduce((sum, { log }) => sum + electionsIn(log), 0),
    async [Symbol.asyncDispose]() {
      for (const peer of peers) await peer[Symbol.asyncDispose]()
      kubos[Symbol.dispose]()
    },
  }
}

const electionsIn = (log: GoPeer['log']): number => [...log.matchAll(/entering (leader|candidate) state/g)].length

/** Starts our cluster, and a Go cluster if its binary is available. */
export async function startBoth(options: ClusterOptions = {}): Promise<readonly BenchCluster[]> {
  const go = goPrograms()
  return [await startOurs(options), ...(go === undefined ? [] : [await startGo(go.service, options)])]
}

/** Throws unless all peers have the pins that were written to their cluster. */
export async function checkWritten(clusters: readonly BenchCluster[]): Promise<void> {
  for (const { written, peers } of clusters) await written.check(peers)
}

function oneOf<T>(found: readonly T[]): T {
  const [one] = found
  if (one === undefined) throw new Error('there is no leader')
  return one
}

/** Waits up to `seconds` until the peers are idle: under `percent` of a core per peer, averaged over a second. */
export async function untilIdle(
  { peers }: { readonly peers: readonly Measured[] },
  seconds = 120,
  percent = 5,
): Promise<void> {
  const busy = (): number => peers.reduce((sum, peer) => sum + cpuMs(peer), 0)
  for (let second = 0; second < seconds; second++) {
    const before = busy()
    await new Promise((resolve) => setTimeout(resolve, 1_000))
    if (busy() - before <= 10 * percent * peers.length) return
  }
  console.error(`the peers are still busy after ${seconds} s, which may distort the next measurement`)
}

/** Waits until the trackers have stopped pinning. Low CPU time alone does not show that: they may be waiting for IPFS. */
export async function untilCaughtUp(cluster: BenchCluster): Promise<void> {
  const pinned = async () => (await cluster.kubos.counts()).join()
  for (;;) {
    const before = await pinned()
    await untilIdle(cluster)
    if (before === (await pinned())) return
  }
}
