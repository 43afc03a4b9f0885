import { eventually, Kubo } from '@cluster/testkit'
import { startFixed, TestCluster } from '../src/cluster.ts'
import type { Programs } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import type { BenchPeer } from './clusters.ts'
import { createGoPeers } from './go-peers.ts'
import type { Measured } from './process-stats.ts'
import { checkContent, fromKubo, fromPeer, type Original } from './read-content.ts'

export const PEERS = 3
const READY_MS = 120_000

/** One column of the comparison. */
export interface Side {
  readonly name: string
  readonly title: string
  readonly kind: 'go' | 'kubo' | 'embedded'
  readonly programs: Programs
}

interface Peers {
  /** The running peers. */
  readonly peers: readonly BenchPeer[]
  /** Starts the fourth peer, which is already initialized, and adds it to `peers`. */
  join(): Promise<void>
}

interface BenchKubo extends Measured {
  readonly url: string
}

/** Three raft peers with default settings and real IPFS nodes, and a fourth one that can join them. */
export interface ContentCluster extends Peers, AsyncDisposable {
  /** The Kubo of each peer, including the fourth. Empty with embedded nodes. */
  readonly kubos: readonly BenchKubo[]
}

/** `env` is for the daemons of this implementation. */
export async function startContentCluster(side: Side, env: Record<string, string>): Promise<ContentCluster> {
  await using starting = new AsyncDisposableStack()
  const kubos = side.kind === 'embedded' ? [] : await startKubos(starting)
  const { peers, join } = await (side.kind === 'go'
    ? startGoPeers(starting, side, kubos)
    : startOurPeers(starting, side, kubos, env))
  await untilPinged(peers)
  const running = starting.move()
  return { peers, join, kubos, [Symbol.asyncDispose]: () => running.disposeAsync() }
}

/** Go sends an upload only to the peers whose ping it has received. */
export async function untilPinged(peers: readonly BenchPeer[]): Promise<void> {
  for (const { restUrl } of peers) {
    const hasPings = async () => {
      const pings: unknown[] = JSON.parse(await (await fetch(`${restUrl}/monitor/metrics/ping`)).text())
      if (pings.length < PEERS) throw new Error(`${restUrl} has the pings of ${pings.length} of ${PEERS} peers`)
    }
    await eventually(hasPings, { timeoutMs: READY_MS, intervalMs: 200 })
  }
}

async function startKubos(stack: AsyncDisposableStack): Promise<Kubo[]> {
  const kubos: Kubo[] = []
  const addresses: string[] = []
  while (kubos.length <= PEERS) {
    const kubo = stack.use(await Kubo.start())
    if (addresses.length > 0) await kubo.ipfs('swarm', 'connect', ...addresses)
    addresses.push(...(await kubo.swarmAddresses()))
    kubos.push(kubo)
  }
  return kubos
}

async function startGoPeers(stack: AsyncDisposableStack, { programs }: Side, kubos: readonly Kubo[]): Promise<Peers> {
  const apis = kubos.map(({ api }) => api)
  const all = (await createGoPeers(programs.service, apis)).map((peer) => stack.use(peer))
  const [members, joining] = [all.slice(0, PEERS), all.slice(PEERS)]
  await Promise.all(members.map((peer) => peer.start(members)))
  const peers = [...members]
  const join = async () => {
    for (const peer of joining) await peer.join(members)
    peers.push(...joining)
  }
  return { peers, join }
}

async function startOurPeers(
  stack: AsyncDisposableStack,
  { programs }: Side,
  kubos: readonly Kubo[],
  env: Record<string, string>,
): Promise<Peers> {
  const cluster = stack.use(await TestCluster.create())
  for (let n = 0; n <= PEERS; n++) {
    const kubo = kubos[n]
    await cluster.addPeer({ programs, env, ipfs: kubo === undefined ? 'embedded' : { kubo: kubo.api } })
  }
  return startMembers(cluster.peers)
}

/** Starts the first three of the initialized peers. */
export async function startMembers<P extends Peer>(
  all: readonly P[],
): Promise<Pick<Peers, 'join'> & { readonly peers: P[] }> {
  const [members, joining] = [all.slice(0, PEERS), all.slice(PEERS)]
  await startFixed(members, READY_MS)
  const peers = [...members]
  const join = async () => {
    for (const peer of joining) {
      await peer.writePeerstore(members)
      peer.start({ args: ['--bootstrap', members[0]?.address ?? ''] })
      await peer.ready(READY_MS)
    }
    peers.push(...joining)
  }
  return { peers, join }
}

/** Parses a response of one JSON value per line. */
export async function jsonLines<T>(url: string, init?: RequestInit): Promise<T[]> {
  const response = await fetch(url, init)
  const text = await response.text()
  if (!response.ok) throw new Error(`${url}: ${response.status} ${text}`)
  return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
}

interface Status {
  readonly cid: string
  readonly peer_map: Record<string, { status: string; error: string }>
}

/**
 * Resolves when every peer reports that its IPFS node has the pins. An embedded node has no API of its own, so all
 * sides are asked through the peer. Polling asks for a single pin, since a listing would take CPU time from the work.
 */
export async function untilPinned({ peers }: ContentCluster, cids: readonly string[]): Promise<void> {
  for (const { restUrl } of peers) {
    const isPinned = async (cid: string) => {
      const [status] = await jsonLines<Status>(`${restUrl}/pins/${cid}?local=true`)
      const [local] = Object.values(status?.peer_map ?? {})
      // A joining Go peer sometimes cancels a pin, and would repeat it only after twelve minutes.
      if (local?.error === 'context canceled')
        await jsonLines(`${restUrl}/pins/${cid}/recover?local=true`, { method: 'POST' })
      if (local?.status !== 'pinned') throw new Error(`${cid} is ${local?.status} at ${restUrl} ${local?.error}`)
    }
    let missing = cids
    for (let last = missing.at(-1); last !== undefined; last = missing.at(-1)) {
      await eventually(isPinned.bind(undefined, last), { timeoutMs: 600_000, intervalMs: 50 })
      missing = missing.slice(0, -1)
      if (missing.length === 0) break
      const listed = await jsonLines<Status>(`${restUrl}/pins?local=true&filter=pinned`)
      const pinned = new Set(listed.map(({ cid }) => cid))
      missing = missing.filter((cid) => !pinned.has(cid))
    }
  }
}

/** What was added, by its CID. */
export type Added = ReadonlyMap<string, Original>

/** Throws unless each IPFS node returns the added bytes. An embedded node is asked through its peer. */
export async function readBack({ peers, kubos }: ContentCluster, added: Added): Promise<void> {
  for (const [n, peer] of peers.entries()) await checkContent(kubos[n] ? fromKubo(kubos[n]) : fromPeer(peer), added)
}

/** Throws unless each peer's Kubo confirms what `untilPinned` was told. */
export async function confirmInKubo({ peers, kubos }: ContentCluster, cids: readonly string[]): Promise<void> {
  const confirm = async ({ url }: BenchKubo) => {
    const listed = await jsonLines<{ Cid: string }>(`${url}/pin/ls?type=recursive&stream=true`, { method: 'POST' })
    const pinned = new Set(listed.map(({ Cid }) => Cid))
    const missing = cids.find((cid) => !pinned.has(cid))
    if (missing !== undefined) throw new Error(`a peer reported ${missing} as pinned, but its Kubo does not list it`)
  }
  await Promise.all(kubos.slice(0, peers.length).map(confirm))
}
