import type { RemotePeers } from '@cluster/core'
import {
  type Clock,
  ClusterError,
  errorText,
  isClusterError,
  type Logger,
  type MultiaddrText,
  type PeerId,
  type PeerInfo,
} from '@cluster/interface'
import { type AddressBook, parsePeerAddress, usableFrom } from '@cluster/peerstore'
import { RAFT_PROTOCOL } from '@cluster/raft'
import { pause } from '@cluster/runtime'
import type { Network } from './network.ts'

export const RETRY_MS = 500
/** Milliseconds between two checks whether the cluster still lists a peer that has joined. */
const LISTED_MS = 2_000
/** Milliseconds for one answer. `PeerAdd` can take long if a follower passes it on while the peerset is changing. */
const ANSWER_MS = 30_000

/** The calls that are needed to join. */
export type JoinRemote = Pick<RemotePeers, 'id' | 'clusterId' | 'peerAdd' | 'rmPeer'>

export interface AskDeps {
  self: PeerId
  network: { readonly book: Pick<AddressBook, 'addressesOf'> }
  remote: JoinRemote
  clock: Clock
  logger: Logger
}

export interface JoinDeps extends AskDeps {
  network: Network
}

/** A member of the cluster to join, which has answered. */
export interface Target {
  readonly peer: PeerId
  readonly address: MultiaddrText
  readonly info: Pick<PeerInfo, 'clusterPeers'>
  /** The id of its cluster. Go peers have none. */
  readonly clusterId: string | undefined
  /** All peers that were ever listed as members of its cluster. */
  readonly cluster: Set<PeerId>
}

/** Removes the address of this peer, since all peers may be started with the same list. */
export const othersAmong = (addresses: readonly MultiaddrText[], self: PeerId): readonly MultiaddrText[] =>
  addresses.filter((address) => parsePeerAddress(address).peer !== self)

/**
 * Asks the peers at these addresses one after the other until one answers. This changes nothing on any peer. Throws
 * PEER_UNREACHABLE with the last error of each address if none has answered within `timeoutMs`. 0 means no limit.
 */
export async function contactTarget(
  deps: JoinDeps,
  addresses: readonly MultiaddrText[],
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<Target> {
  const { network, remote, clock, logger } = deps
  const started = clock.monotonic()
  // The addresses are kept in memory even if the file cannot be written.
  const learn = (found: readonly MultiaddrText[]) =>
    network.book.learn(found).catch((err: unknown) => logger.error(errorText(err)))
  await learn(addresses)
  for (let round = 0; ; round++) {
    const failures: { address: string; error: string }[] = []
    for (const address of addresses) {
      const { peer } = parsePeerAddress(address)
      try {
        const info = await remote.id(peer, { signal: AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]) })
        await expectRaft(network, peer, signal)
        const clusterId = await clusterIdOf(remote, peer, signal)
        const { remoteAddr } = await network.connections.connect(peer, { signal })
        await learn(usableFrom(info.clusterPeersAddresses.filter(hasPeer), remoteAddr.toString()))
        return { peer, address, info, clusterId, cluster: new Set([peer, ...info.clusterPeers]) }
      } catch (err) {
        signal.throwIfAborted()
        failures.push({ address, error: causeOf(err, address) })
      }
    }
    if (timeoutMs > 0 && clock.monotonic() - started >= timeoutMs) throw unreachable(failures)
    if (round === 0) logger.warn(`bootstrap: ${failureText(failures)}; trying again`)
    await pause(clock, RETRY_MS, signal)
  }
}

/** Throws if the peer does not support raft. A crdt peer would accept this one, but never send it a log. */
async function expectRaft({ connections }: Network, peer: PeerId, signal: AbortSignal): Promise<void> {
  const opening = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)])
  const stream = await connections.openStream(peer, RAFT_PROTOCOL, { signal: opening })
  await stream.close()
}

/** Asks a peer for the id of its cluster. Go peers have no such id. */
export async function clusterIdOf(
  remote: Pick<JoinRemote, 'clusterId'>,
  peer: PeerId,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    return await remote.clusterId(peer, { signal: AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]) })
  } catch (err) {
    // These errors mean that the peer does not have this method.
    if (isClusterError(err, 'RPC_NOT_AUTHORIZED') || isClusterError(err, 'RPC_FAILED')) return undefined
    throw err
  }
}

const failureText = (failures: readonly { address: string; error: string }[]): string =>
  failures.map(({ address, error }) => `${address}: ${error}`).join('; ')

const unreachable = (attempts: { address: string; error: string }[]): ClusterError =>
  new ClusterError('PEER_UNREACHABLE', { peer: 'a member of the cluster to join', attempts })

/** The error for this address. */
function causeOf(err: unknown, address: MultiaddrText): string {
  if (!isClusterError(err, 'PEER_UNREACHABLE')) return errorText(err)
  const own = err.data.attempts.find((attempt) => attempt.address === address) ?? err.data.attempts[0]
  return own?.error ?? errorText(err)
}

/**
 * Asks the members of the cluster one after the other to add this peer, until one has done so. A member may refuse at
 * first, because there is no majority yet, or because the peerset is just changing. If the log says meanwhile that this
 * peer is a member, this is not enough: it may be about an earlier membership. Throws JOIN_REFUSED.
 */
export async function askToJoin(
  { self, network, remote, clock, logger }: AskDeps,
  target: Target,
  signal: AbortSignal,
): Promise<void> {
  const others = target.info.clusterPeers.filter((peer) => peer !== self && peer !== target.peer)
  const askable = [
    { peer: target.peer, address: target.address },
    ...others.map((peer) => ({ peer, address: network.book.addressesOf(peer)[0] ?? `/p2p/${peer}` })),
  ]
  const said = new Set<string>()
  for (let turn = 0; ; turn++) {
    const { peer, address } = askable[turn % askable.length] ?? target
    try {
      logger.info(`Bootstrapping to ${address}`)
      const asking = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)])
      await remote.peerAdd(peer, self, { signal: asking })
      logger.info(`${self}: joined ${peer}'s cluster`)
      return
    } catch (err) {
      signal.throwIfAborted()
      if (isClusterError(err, 'RPC_NOT_AUTHORIZED') || isClusterError(err, 'WRONG_CLUSTER'))
        throw new ClusterError('JOIN_REFUSED', { address, why: errorText(err) }, { cause: err })
      const failure = `bootstrap to ${address} failed: ${errorText(err)}`
      if (!said.has(failure)) logger.warn(`${failure}; trying again`)
      said.add(failure)
      await pause(clock, RETRY_MS, signal)
    }
  }
}

/**
 * Whether this peer was removed from its cluster while it was off. One member does not list it, but its log may just be
 * old. So a majority must agree: what a majority has in its logs is committed.
 */
export async function wasRemoved(
  { self, remote, clock, logger }: JoinDeps,
  cluster: ReadonlySet<PeerId>,
  signal: AbortSignal,
): Promise<boolean> {
  for (let round = 0; ; round++) {
    const asking = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)])
    const answers = await Promise.allSettled([...cluster].map((peer) => remote.id(peer, { signal: asking })))
    signal.throwIfAborted()
    const lists = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value.clusterPeers] : []))
    const without = lists.filter((peers) => peers.length > 0 && !peers.includes(self))
    if (without.length > cluster.size / 2) return true
    if (lists.some((peers) => peers.includes(self))) return false
    if (round === 0) logger.warn('waiting for a majority of the cluster to say whether this peer was removed from it')
    await pause(clock, RETRY_MS, signal)
  }
}

/**
 * Waits until the log of this peer says that it is a member. Throws JOIN_REFUSED if the target does not list it any
 * more. Then the peer was removed again before it got the log, and no leader would ever tell it. This is not checked
 * while `isAsking`.
 */
export async function expectMembership(
  { self, remote, clock }: JoinDeps,
  { peer, address, cluster }: Target,
  {
    isMember,
    isAsking = () => false,
    signal,
  }: { isMember: () => boolean; isAsking?: () => boolean; signal: AbortSignal },
): Promise<void> {
  for (let absences = 0; !isMember(); ) {
    await pause(clock, LISTED_MS, signal)
    const asking = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)])
    // Without an answer, nothing is known. The next round asks again.
    const info = await remote.id(peer, { signal: asking }).catch(() => undefined)
    for (const id of info?.clusterPeers ?? []) cluster.add(id)
    const isAbsent = info !== undefined && info.clusterPeers.length > 0 && !info.clusterPeers.includes(self)
    absences = isAbsent && !isAsking() ? absences + 1 : 0
    // A single answer may come from a follower whose log is old.
    if (absences > 1 && !isMember())
      throw new ClusterError('JOIN_REFUSED', { address, why: 'it does not list this peer any more' })
  }
}

/**
 * Whether two clusters are the same by their ids, as far as these are known. The same peers may have another cluster
 * now, because they have founded a new one, or because some of them were recovered.
 */
export const isNamesake = (known: string | undefined, told: string | undefined): boolean =>
  known === undefined || told === undefined || known === told

const hasPeer = (address: MultiaddrText): boolean => address.includes('/p2p/')
