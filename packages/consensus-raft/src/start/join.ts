import type { PeerNetwork } from '@cluster/interface'
import {
  type Clock,
  ClusterError,
  ERRORS,
  errorText,
  isClusterError,
  isOneOf,
  type Logger,
  type MultiaddrText,
  type PeerId,
  type PeerInfo,
} from '@cluster/interface'
import { adviceFor, parsePeerAddress, usableFrom } from '@cluster/peerstore'
import { type LogStatus, RAFT_PROTOCOL } from '@cluster/raft'
import { pause, within } from '@cluster/runtime'
import { clusterIdOf } from '../fallbacks.ts'
import { isSameClusterId } from '../membership/cluster-id.ts'
import type { RaftRemote } from '../remote.ts'

export const RETRY_MS = 500
/**
 * How often a joining peer checks that the cluster still lists it as a member. The checks run while the peer waits for
 * the raft log.
 */
const MEMBERSHIP_POLL_MS = 2_000
/** Timeout per call. `PeerAdd` can be slow if a follower forwards it during a membership change. */
const RPC_TIMEOUT_MS = 30_000
/** `learnAddresses` is optional, so it must not delay the start for long. */
const ADDRESSES_TIMEOUT_MS = 5_000
/** The round in which a join without a timeout logs its advice, since no error will carry it. */
const ADVICE_ROUND = 30

const STARTING_FIX = 'start this peer again when a peer that it joins through is ready'
const NO_CLUSTER_FIX =
  `${STARTING_FIX}. If all peers have --bootstrap and there is no cluster yet, they wait for each other: on one of them ` +
  'only, delete the file raft.join next to the raft directory, and drop --bootstrap. Then start them all. New peers can ' +
  'instead all take both steps, if consensus.raft.init_peerset and the peerstore file of each list the addresses of all'
const OTHER_CLUSTER_FIX = 'to join the cluster that answers, run `init --force --join` with a new token from it'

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
  // The addresses that have answered STARTING in any round. Of peers that wait for each other, the last to give up
  // finds the others gone, although nothing is wrong with their addresses.
  const starting = new Set<MultiaddrText>()
  // A join token proves that a cluster exists.
  const startingFix = expected === undefined ? NO_CLUSTER_FIX : STARTING_FIX
  for (let round = 0; ; round++) {
    const failures: Failure[] = []
    for (const address of addresses) {
      const { peer } = parsePeerAddress(address)
      try {
        const info = await within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.id(peer, call))
        // A Go peer in crdt mode would accept a join request, but would never send a raft log.
        const remoteAddress = await within(clock, RPC_TIMEOUT_MS, { signal }, (call) =>
          network.connections.probe(peer, RAFT_PROTOCOL, call),
        )
        const clusterId = await clusterIdOf(deps, peer, signal)
        if (!isSameClusterId(expected, clusterId)) {
          const error = `it belongs to cluster ${clusterId}, but the join token was for cluster ${expected}`
          failures.push({ address, error, fix: OTHER_CLUSTER_FIX })
          continue
        }
        await learn(memberAddresses(info, remoteAddress))
        return { peer, address, info, clusterId, cluster: new Set([peer, ...info.clusterPeers]) }
      } catch (err) {
        signal.throwIfAborted()
        if (isClusterError(err, 'STARTING')) starting.add(address)
        // The error's own fix also covers the peer's other addresses, such as those of earlier attempts to join.
        const dial = network.connections.lastFailure(peer)?.find((attempt) => attempt.address === address)
        const fix = starting.has(address) ? startingFix : (dial?.fix ?? fixOf(err))
        failures.push({ address, error: causeOf(err, address), fix })
      }
    }
    if (timeoutMs > 0 && clock.monotonic() - started >= timeoutMs) throw unreachable(failures)
    logRound(logger, failures, { round, timeoutMs })
    await pause(clock, RETRY_MS, signal)
  }
}

/** Why this peer cannot join through one address, and what would change that. */
interface Failure {
  readonly address: MultiaddrText
  readonly error: string
  readonly fix: string
}

function logRound(
  logger: Logger,
  failures: readonly Failure[],
  { round, timeoutMs }: { round: number; timeoutMs: number },
): void {
  const text = `bootstrap: ${failures.map(({ address, error }) => `${address}: ${error}`).join('; ')}; retrying`
  if (round === 0) logger.warn(text)
  if (round === ADVICE_ROUND && timeoutMs === 0) logger.warn(`${text}. Fix: ${adviceFor(failures)}`)
}

function unreachable(failures: readonly Failure[]): ClusterError {
  const attempts = failures.map(({ address, error }) => ({ address, error }))
  const fix = adviceFor(failures)
  return new ClusterError('PEER_UNREACHABLE', { peer: 'a member of the cluster to join', attempts }, { fix })
}

function fixOf(err: unknown): string {
  if (isOneOf(err, ['STOPPED', 'RPC_LOST', 'RPC_FAILED', 'RPC_NOT_AUTHORIZED']))
    return 'see the log of that peer, which accepted the connection, or join through another member'
  return isClusterError(err) ? err.fix : ERRORS.PEER_UNREACHABLE.fix
}

/** Extracts the error message for one address. */
function causeOf(err: unknown, address: MultiaddrText): string {
  if (!isClusterError(err, 'PEER_UNREACHABLE')) return errorText(err)
  const own = err.data.attempts.find((attempt) => attempt.address === address) ?? err.data.attempts[0]
  return own?.error ?? errorText(err)
}

/**
 * Asks the members of the cluster in turn to add this peer, until one call succeeds. Calls may fail while there is no
 * quorum or another membership change is in progress. This keeps asking even if the local log already lists this peer,
 * because that log entry may stem from an earlier membership. `listed` returns the members of such a log, who are asked
 * too: the member that added this peer may have died before it replied. Throws JOIN_REFUSED.
 */
export async function askToJoin(
  { self, network, remote, clock, logger }: AskDeps,
  target: Target,
  signal: AbortSignal,
  listed: () => readonly PeerId[] = () => [],
): Promise<void> {
  const logged = new Set<string>()
  for (let attempt = 0; ; attempt++) {
    const candidates = [...new Set([target.peer, ...target.info.clusterPeers, ...listed()])].filter((id) => id !== self)
    const peer = candidates[attempt % candidates.length] ?? target.peer
    const address = peer === target.peer ? target.address : (network.book.addressesOf(peer)[0] ?? `/p2p/${peer}`)
    try {
      logger.info(`Bootstrapping to ${address}`)
      await within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.peerAdd(peer, self, call))
      logger.info(`${self}: joined ${peer}'s cluster`)
      return
    } catch (err) {
      signal.throwIfAborted()
      if (isClusterError(err, 'INVITATION_NEEDED'))
        throw new ClusterError('JOIN_REFUSED', { address, why: err.message }, { cause: err, fix: err.fix })
      if (isOneOf(err, ['RPC_NOT_AUTHORIZED', 'WRONG_CLUSTER', 'BACKUPS_EXPOSED', 'OLD_RELEASE']))
        throw new ClusterError('JOIN_REFUSED', { address, why: errorText(err) }, { cause: err })
      const failure = `bootstrap to ${address} failed: ${errorText(err)}`
      if (!logged.has(failure)) logger.warn(`${failure}; retrying`)
      logged.add(failure)
      await pause(clock, RETRY_MS, signal)
    }
  }
}

/**
 * Stores the addresses that `peer` has for the other members. Two peers that join at the same time were not members yet
 * when they first asked, and the log has no addresses: if `peer` were lost before they met, they would have no quorum.
 */
export async function learnAddresses(
  { network, remote, clock, logger }: JoinDeps,
  peer: PeerId,
  signal: AbortSignal,
): Promise<void> {
  try {
    await within(clock, ADDRESSES_TIMEOUT_MS, { signal }, async (call) => {
      const [info, remoteAddress] = await Promise.all([
        remote.id(peer, call),
        network.connections.probe(peer, RAFT_PROTOCOL, call),
      ])
      await network.book.learn(memberAddresses(info, remoteAddress))
    })
  } catch (err) {
    signal.throwIfAborted()
    logger.debug(`cannot get the addresses of the other members from ${peer}`, { err })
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
  for (let absences = 0; !isMember();) {
    await pause(clock, MEMBERSHIP_POLL_MS, signal)
    // Ignore a failed call, since it says nothing about this peer's membership. The next iteration retries.
    const info = await within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.id(peer, call)).catch(() => undefined)
    for (const id of info?.clusterPeers ?? []) cluster.add(id)
    const isAbsent = info !== undefined && info.clusterPeers.length > 0 && !info.clusterPeers.includes(self)
    absences = isAbsent && !isJoining() ? absences + 1 : 0
    // Give up only if this peer is missing from two consecutive replies, because a single reply may come from a
    // follower with a stale log.
    if (absences > 1 && !isMember())
      throw new ClusterError(
        'JOIN_REFUSED',
        { address, why: 'that member no longer lists this peer in its peerset' },
        { fix: 'unless this peer was removed on purpose, start it again with --join and a new token' },
      )
  }
}

const hasPeer = (address: MultiaddrText): boolean => address.includes('/p2p/')

const memberAddresses = (info: PeerInfo, remoteAddress: MultiaddrText): readonly MultiaddrText[] =>
  usableFrom(info.clusterPeersAddresses.filter(hasPeer), remoteAddress)
