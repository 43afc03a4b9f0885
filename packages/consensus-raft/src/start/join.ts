import type { PeerNetwork } from '@cluster/interface'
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
import { parsePeerAddress, usableFrom } from '@cluster/peerstore'
import { type LogStatus, RAFT_PROTOCOL } from '@cluster/raft'
import { pause, within } from '@cluster/runtime'
import { clusterIdOf, isSameClusterId } from '../membership/cluster-id.ts'
import type { RaftRemote } from '../remote.ts'

export const RETRY_MS = 500
/**
 * How often a joining peer checks that the cluster still lists it as a member. The checks run while the peer waits for
 * the raft log.
 */
const MEMBERSHIP_POLL_MS = 2_000
/** Timeout per call. `PeerAdd` can be slow if a follower forwards it during a membership change. */
const RPC_TIMEOUT_MS = 30_000

/** The RPCs needed to join. */
export type JoinRemote = Pick<RaftRemote, 'id' | 'clusterId' | 'peerAdd' | 'rmPeer'>

export interface AskDeps {
  self: PeerId
  network: { readonly book: Pick<PeerNetwork['book'], 'addressesOf'> }
  remote: JoinRemote
  clock: Clock
  logger: Logger
}

export interface JoinDeps extends AskDeps {
  network: Pick<PeerNetwork, 'book' | 'connections'>
}

/** A peer that has responded to this peer, and through which this peer will join a cluster. */
export interface Target {
  readonly peer: PeerId
  readonly address: MultiaddrText
  readonly info: Pick<PeerInfo, 'clusterPeers'>
  /** The id of the cluster that `peer` belongs to. Undefined if `peer` is a Go peer. */
  readonly clusterId: string | undefined
  /** All peers that `peer` has so far reported as members of its cluster. */
  readonly cluster: Set<PeerId>
  /** The status of the log of `peer`, if it has reported one. */
  readonly status?: LogStatus | undefined
}

/** Removes this peer's own address from a `--bootstrap` list. Operators often give all peers the same list. */
export const othersAmong = (addresses: readonly MultiaddrText[], self: PeerId): readonly MultiaddrText[] =>
  addresses.filter((address) => parsePeerAddress(address).peer !== self)

/**
 * Contacts the peers at these addresses in turn until one responds. This changes nothing on the remote peers. Throws
 * PEER_UNREACHABLE if none responds within `timeoutMs` (0 means no timeout). The error lists the last failure for each
 * address. A peer whose cluster ID differs from `expected` counts as a failure.
 */
export async function contactTarget(
  deps: JoinDeps,
  addresses: readonly MultiaddrText[],
  { timeoutMs, expected, signal }: { timeoutMs: number; expected?: string | undefined; signal: AbortSignal },
): Promise<Target> {
  const { network, remote, clock, logger } = deps
  const started = clock.monotonic()
  // A failure to write the peerstore file is only logged, because the address book still keeps the addresses in memory.
  const learn = (found: readonly MultiaddrText[]) =>
    network.book.learn(found).catch((err: unknown) => logger.error(errorText(err)))
  await learn(addresses)
  for (let round = 0; ; round++) {
    const failures: { address: string; error: string }[] = []
    for (const address of addresses) {
      const { peer } = parsePeerAddress(address)
      try {
        const info = await within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.id(peer, call))
        // A Go peer in crdt mode would accept a join request, but would never send a raft log.
        const remoteAddress = await within(clock, RPC_TIMEOUT_MS, { signal }, (call) =>
          network.connections.probe(peer, RAFT_PROTOCOL, call),
        )
        const clusterId = await clusterIdOf(deps, peer, signal)
        if (!isSameClusterId(expected, clusterId))
          throw new Error(`it belongs to cluster ${clusterId}, but the join token was for cluster ${expected}`)
        await learn(usableFrom(info.clusterPeersAddresses.filter(hasPeer), remoteAddress))
        return { peer, address, info, clusterId, cluster: new Set([peer, ...info.clusterPeers]) }
      } catch (err) {
        signal.throwIfAborted()
        failures.push({ address, error: causeOf(err, address) })
      }
    }
    if (timeoutMs > 0 && clock.monotonic() - started >= timeoutMs) throw unreachable(failures)
    if (round === 0) logger.warn(`bootstrap: ${failureText(failures)}; retrying`)
    await pause(clock, RETRY_MS, signal)
  }
}

const failureText = (failures: readonly { address: string; error: string }[]): string =>
  failures.map(({ address, error }) => `${address}: ${error}`).join('; ')

const unreachable = (attempts: { address: string; error: string }[]): ClusterError =>
  new ClusterError('PEER_UNREACHABLE', { peer: 'a member of the cluster to join', attempts })

/** Extracts the error message for one address. */
function causeOf(err: unknown, address: MultiaddrText): string {
  if (!isClusterError(err, 'PEER_UNREACHABLE')) return errorText(err)
  const own = err.data.attempts.find((attempt) => attempt.address === address) ?? err.data.attempts[0]
  return own?.error ?? errorText(err)
}

/**
 * Asks the members of the cluster in turn to add this peer, until one call succeeds. Calls may fail while there is no
 * quorum or another membership change is in progress. This keeps asking even if the local log already lists this peer,
 * because that log entry may stem from an earlier membership. Throws JOIN_REFUSED.
 */
export async function askToJoin(
  { self, network, remote, clock, logger }: AskDeps,
  target: Target,
  signal: AbortSignal,
): Promise<void> {
  const others = target.info.clusterPeers.filter((peer) => peer !== self && peer !== target.peer)
  const candidates = [
    { peer: target.peer, address: target.address },
    ...others.map((peer) => ({ peer, address: network.book.addressesOf(peer)[0] ?? `/p2p/${peer}` })),
  ]
  const logged = new Set<string>()
  for (let attempt = 0; ; attempt++) {
    const { peer, address } = candidates[attempt % candidates.length] ?? target
    try {
      logger.info(`Bootstrapping to ${address}`)
      await within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.peerAdd(peer, self, call))
      logger.info(`${self}: joined ${peer}'s cluster`)
      return
    } catch (err) {
      signal.throwIfAborted()
      if (isClusterError(err, 'RPC_NOT_AUTHORIZED') || isClusterError(err, 'WRONG_CLUSTER'))
        throw new ClusterError('JOIN_REFUSED', { address, why: errorText(err) }, { cause: err })
      const failure = `bootstrap to ${address} failed: ${errorText(err)}`
      if (!logged.has(failure)) logger.warn(`${failure}; retrying`)
      logged.add(failure)
      await pause(clock, RETRY_MS, signal)
    }
  }
}

/**
 * Waits until this peer's own log lists it as a member. Meanwhile, polls the remote member through which this peer
 * joined. Throws JOIN_REFUSED if that member's peerset no longer includes this peer, unless `isJoining` returns true.
 * The poll is needed because this peer could be removed before it has received the log, and no leader would then notify
 * it.
 */
export async function expectMembership(
  { self, remote, clock }: JoinDeps,
  { peer, address, cluster }: Target,
  {
    isMember,
    isJoining = () => false,
    signal,
  }: { isMember: () => boolean; isJoining?: () => boolean; signal: AbortSignal },
): Promise<void> {
  for (let absences = 0; !isMember(); ) {
    await pause(clock, MEMBERSHIP_POLL_MS, signal)
    // Ignore a failed call, since it says nothing about this peer's membership. The next iteration retries.
    const info = await within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.id(peer, call)).catch(() => undefined)
    for (const id of info?.clusterPeers ?? []) cluster.add(id)
    const isAbsent = info !== undefined && info.clusterPeers.length > 0 && !info.clusterPeers.includes(self)
    absences = isAbsent && !isJoining() ? absences + 1 : 0
    // Give up only if this peer is missing from two consecutive replies, because a single reply may come from a
    // follower with a stale log.
    if (absences > 1 && !isMember())
      throw new ClusterError('JOIN_REFUSED', { address, why: 'that member no longer lists this peer in its peerset' })
  }
}

const hasPeer = (address: MultiaddrText): boolean => address.includes('/p2p/')
