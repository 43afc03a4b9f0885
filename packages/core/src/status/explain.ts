import {
  type AbortOptions,
  type Allocator,
  type CidText,
  ERRORS,
  errorText,
  IpfsPinStatus,
  isEverywhere,
  type OperationExplanation,
  type PeerExplanation,
  type PeerId,
  type PeerPinStatus,
  type Pin,
  type PinExplanation,
  PinType,
  type TrackerExplanation,
  TrackerStatus,
} from '@cluster/interface'
import type { LocalExplanation } from '@cluster/interface/api'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import type { ControlledTracker } from '@cluster/replica'
import { callAll, within } from '@cluster/runtime'
import { type ExplainHoldsDeps, explainHolds } from '../holds/index.ts'
import { type StatusQueryDeps, statusOnAll } from './status.ts'

export interface ExplainDeps extends StatusQueryDeps {
  readonly tracker: StatusQueryDeps['tracker'] & Pick<ControlledTracker, 'explain'>
  readonly remote: StatusQueryDeps['remote'] & Pick<RemotePeers, 'explain'>
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'pinLsCid'>
  readonly holds: ExplainHoldsDeps['holds']
  readonly allocator: Pick<Allocator, 'metricNames'>
}

/**
 * Timeout for querying IPFS. When it expires, the explanation is sent without the IPFS state, so that the reply arrives
 * before the calling peer times out.
 */
const IPFS_TIMEOUT_MS = 10_000

type Cause = Pick<PeerExplanation, 'cause' | 'fix'>
type Status = Pick<PeerPinStatus, 'status' | 'error'>

const NO_PROBLEM: Cause = { cause: '', fix: '' }
const PINSETS_DIFFER =
  'the pinset on this peer differs from that on the peer you queried: one of the two peers is behind'
const PEER_LEFT: Cause = {
  cause: 'this peer is no longer a member, and its pins were not reallocated',
  fix: '`ipfs-cluster-ctl recover CID` reallocates the pin; this is automatic if cluster.disable_repinning is false',
}

/** Explains a pin's status on each peer, naming the most likely cause if something is wrong. */
export async function explainPin(deps: ExplainDeps, cid: CidText, options: AbortOptions = {}): Promise<PinExplanation> {
  const [pin, { peerMap }, explanations] = await Promise.all([
    deps.state.get(cid),
    statusOnAll(deps, cid, options),
    explanationsOf(deps, cid, options),
  ])
  const { policy } = deps
  const peers = [...peerMap].map(([peer, status]) => {
    const local = explanations.get(peer)
    const differs = local !== undefined && local.cause === '' && local.inPinset !== (pin !== undefined)
    const known = differs
      ? { cause: PINSETS_DIFFER, fix: policy.fixForDifferingPinsets }
      : (local ?? causeOf(deps, status, undefined))
    const { cause, fix } = policy.membershipOf(peer) === 'non-member' ? PEER_LEFT : known
    return {
      peer,
      peername: status.peername,
      allocated:
        pin !== undefined && pin.type !== PinType.meta && (isEverywhere(pin) || pin.allocations.includes(peer)),
      allocation: pin === undefined ? 'it is not in the pinset' : allocationOf(deps, pin, peer),
      status: status.status,
      error: status.error,
      inPinset: local?.inPinset,
      ipfs: local?.ipfs,
      tracker: local?.tracker,
      ...(local?.holds && { holds: local.holds }),
      cause,
      fix,
    }
  })
  return { cid, pin, peers }
}

/** Explains the status of a pin on this peer. */
export async function explainHere(
  deps: ExplainDeps,
  cid: CidText,
  options: AbortOptions = {},
): Promise<LocalExplanation> {
  const { state, clock } = deps
  const pin = await state.get(cid)
  const withTimeout = <T>(call: (to: AbortOptions) => Promise<T>): Promise<T> =>
    within(clock, IPFS_TIMEOUT_MS, options, call)
  const unknown = (err: unknown): Status => ({ status: TrackerStatus.clusterError, error: errorText(err) })
  const [ipfs, status, tracker, holds] = await Promise.all([
    withTimeout((to) => heldAs(deps, cid, pin, to)).catch(errorText),
    withTimeout<Status>((to) => deps.tracker.status(cid, to)).catch(unknown),
    deps.tracker.explain(cid),
    withTimeout((to) => explainHolds(deps, cid, pin, to)).catch(() => undefined),
  ])
  options.signal?.throwIfAborted()
  return { inPinset: pin !== undefined, ipfs, tracker, ...(holds && { holds }), ...causeOf(deps, status, tracker) }
}

/** Returns how IPFS has pinned the CID. IPFS can only be queried for one pin type at a time. */
async function heldAs(
  { ipfs }: ExplainDeps,
  cid: CidText,
  pin: Pin | undefined,
  options: AbortOptions,
): Promise<string> {
  for (const maxDepth of new Set([pin?.maxDepth ?? -1, -1, 0])) {
    const held = await ipfs.pinLsCid({ cid, maxDepth }, options)
    if (held === IpfsPinStatus.recursive) return 'recursive'
    if (held === IpfsPinStatus.direct) return 'direct'
  }
  return 'unpinned'
}

/** Requests each peer's explanation of the pin's status. Peers that do not reply are omitted. */
async function explanationsOf(
  deps: ExplainDeps,
  cid: CidText,
  options: AbortOptions,
): Promise<ReadonlyMap<PeerId, LocalExplanation>> {
  const { self, remote, clock, policy, peerSet } = deps
  const peers = policy.showsOtherPeers ? peerSet.storagePeers() : [self]
  const call = (peer: PeerId, to: AbortOptions) =>
    peer === self ? explainHere(deps, cid, to) : remote.explain(peer, cid, to)
  const explanations = new Map<PeerId, LocalExplanation>()
  // Go peers do not support this call. For a peer without a reply, only the status is known.
  for await (const reply of callAll(peers, call, { clock, ...options }))
    if ('value' in reply) explanations.set(reply.peer, reply.value)
  return explanations
}

function allocationOf(deps: ExplainDeps, pin: Pin, peer: PeerId): string {
  const { allocator, monitor, peerSet, policy } = deps
  if (pin.type === PinType.meta) return 'a meta pin exists only in the pinset: its shards are pinned instead'
  if (isEverywhere(pin)) return 'its replication factor is -1: every peer pins it'
  if (pin.allocations.includes(peer))
    return peerSet.storagePeers().includes(peer)
      ? 'it was chosen'
      : `it was chosen, but is ${policy.membershipOf(peer) === 'unknown' ? 'offline' : 'no longer a member'}`
  const missing = allocator.metricNames.filter((name) => !monitor.latest(name).some((metric) => metric.peer === peer))
  const chosen = `${pin.allocations.length === 1 ? 'another peer was' : 'other peers were'} chosen (min ${pin.replicationFactorMin}, max ${pin.replicationFactorMax})`
  return missing.length === 0
    ? chosen
    : `${chosen}; this peer cannot be chosen because it publishes no valid ${missing.join(', ')} metric`
}

function causeOf(deps: ExplainDeps, { status, error }: Status, tracked: TrackerExplanation | undefined): Cause {
  if (tracked !== undefined) {
    const waiting = waitingFor(deps, tracked, status)
    if (waiting !== undefined) return waiting
  }
  switch (status) {
    case TrackerStatus.unexpectedlyUnpinned:
      return {
        cause: 'it is no longer pinned in IPFS',
        fix: 'wait for the next periodic recovery to pin it again, or run `recover CID` to pin it now',
      }
    case TrackerStatus.clusterError:
      return { cause: error, fix: 'check that the peer is running and its IPFS is reachable' }
    case TrackerStatus.pinError:
    case TrackerStatus.unpinError:
      return { cause: error, fix: 'wait for the automatic retry, or run `recover CID` to retry now' }
    case TrackerStatus.pinning:
    case TrackerStatus.pinQueued:
    case TrackerStatus.unpinQueued:
    case TrackerStatus.unpinning:
      return { cause: 'the CID is being pinned or unpinned', fix: 'no action needed' }
    default:
      return error === '' ? NO_PROBLEM : { cause: error, fix: ERRORS.COPIES_PENDING.fix }
  }
}

/**
 * Returns what the peer's pending pin or unpin operation is waiting for. Returns undefined if the pin's status already
 * gives the reason.
 */
function waitingFor(
  { clock, monitor, peerSet, self }: ExplainDeps,
  { ipfsAway, paused, operation }: TrackerExplanation,
  status: TrackerStatus,
): Cause | undefined {
  if (operation === undefined) return undefined
  if (ipfsAway !== undefined)
    return { cause: `IPFS on this peer is unreachable: ${ipfsAway.error}`, fix: ERRORS.IPFS_UNREACHABLE.fix }
  if (paused && status === TrackerStatus.pinQueued)
    return { cause: 'IPFS on this peer is collecting garbage', fix: 'no action needed: pinning resumes afterwards' }
  const stall = operation.stall ?? unexplainedStall(operation, clock.now())
  if (stall !== undefined) {
    const alone = peerSet.storagePeers().length > 1 && monitor.latest('ping').every(({ peer }) => peer === self)
    return alone ? { ...stall, cause: `${stall.cause}, and no other cluster peer is up` } : stall
  }
  return byPhase(operation)
}

/** Describes a stall for which IPFS gives no reason. Kubo does not report whether it has searched, or what it found. */
function unexplainedStall(operation: OperationExplanation, now: number): Cause | undefined {
  const { status, stalled, blocks, lastProgressAt = 0, lastErrorCode } = operation
  const isStuckRetry = status === TrackerStatus.pinning && lastErrorCode === 'IPFS_NO_PROGRESS' && blocks === 0
  // Without progress reports from IPFS, there is no way to tell whether the pin is waiting for content.
  if (blocks === undefined || !(stalled || isStuckRetry)) return undefined
  const seconds = Math.round((now - lastProgressAt) / 1000)
  return {
    cause: `${blocks} blocks so far, none for ${seconds} s: no reachable IPFS node seems to have the content`,
    fix: 'connect the IPFS daemon to an IPFS node that has the content, or name such a node with --origins',
  }
}

const WAITS_FOR = {
  local: 'a pinning slot for content that is already stored locally',
  check: 'a check of whether its content is already stored locally',
  member: 'a download slot for content that another cluster peer holds',
  search: 'a search slot: no cluster peer is known to hold the content',
} as const

function byPhase({
  slot,
  position,
  attempts,
  lastErrorCode,
  lastError,
  status,
}: OperationExplanation): Cause | undefined {
  if (position !== undefined) {
    const kind = slot === undefined ? '' : ` for ${WAITS_FOR[slot]}`
    const queued = position === 0 ? `it is next in the queue${kind}` : `it is queued behind ${position} others${kind}`
    const before = attempts > 0 && lastError !== '' ? `, after it failed with: ${lastError}` : ''
    return {
      cause: `${queued}${before}`,
      fix: 'wait, or raise pin_tracker.stateless.concurrent_pins',
    }
  }
  if (lastErrorCode !== undefined && (status === TrackerStatus.pinError || status === TrackerStatus.unpinError))
    return { cause: lastError, fix: ERRORS[lastErrorCode].fix }
  return undefined
}
