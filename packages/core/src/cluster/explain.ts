import {
  type AbortOptions,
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
import { within } from '@cluster/runtime'
import type { LocalExplanation } from '../rpc/pin-explanation.ts'
import type { ClusterDeps } from './deps.ts'
import { askAll } from './fan-out.ts'
import { statusOnAll } from './status.ts'

/** Milliseconds to wait for IPFS. After that the explanation is sent without IPFS, before the asking peer gives up. */
const IPFS_LIMIT_MS = 10_000

type Cause = Pick<PeerExplanation, 'cause' | 'fix'>
type Status = Pick<PeerPinStatus, 'status' | 'error'>

const ALL_WELL: Cause = { cause: '', fix: '' }
const PINSETS_DIFFER: Cause = {
  cause: 'its pinset and that of the peer that was asked differ: one of them is behind',
  fix: 'wait a moment; with --consistent, the peer that is asked catches up first',
}
const PEER_LEFT: Cause = {
  cause: 'this peer is no member any more, and its pins were not given to others',
  fix: '`ipfs-cluster-ctl recover CID` gives it to others; with cluster.disable_repinning false that happens by itself',
}

/** Tells for each peer why a pin has its status there. If something is wrong, it names the most likely cause. */
export async function explainPin(deps: ClusterDeps, cid: CidText, options: AbortOptions = {}): Promise<PinExplanation> {
  const [pin, { peerMap }, explanations] = await Promise.all([
    deps.state.get(cid),
    statusOnAll(deps, cid, options),
    wordsOf(deps, cid, options),
  ])
  const members = new Set(deps.consensus.peers())
  const peers = [...peerMap].map(([peer, status]) => {
    const local = explanations.get(peer)
    const differs = local !== undefined && local.cause === '' && local.inPinset !== (pin !== undefined)
    const known = differs ? PINSETS_DIFFER : (local ?? causeOf(deps, status, undefined))
    const { cause, fix } = members.has(peer) ? known : PEER_LEFT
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
      cause,
      fix,
    }
  })
  return { cid, pin, peers }
}

/** Explains the status of a pin on this peer. */
export async function explainHere(
  deps: ClusterDeps,
  cid: CidText,
  options: AbortOptions = {},
): Promise<LocalExplanation> {
  const { state, clock } = deps
  const pin = await state.get(cid)
  const patiently = <T>(ask: (to: AbortOptions) => Promise<T>): Promise<T> => within(clock, IPFS_LIMIT_MS, options, ask)
  const unknown = (err: unknown): Status => ({ status: TrackerStatus.clusterError, error: errorText(err) })
  const [ipfs, status, tracker] = await Promise.all([
    patiently((to) => heldAs(deps, cid, pin, to)).catch(errorText),
    patiently<Status>((to) => deps.tracker.status(cid, to)).catch(unknown),
    deps.tracker.explain(cid),
  ])
  options.signal?.throwIfAborted()
  return { inPinset: pin !== undefined, ipfs, tracker, ...causeOf(deps, status, tracker) }
}

/** IPFS is asked for one kind of pin at a time. */
async function heldAs(
  { ipfs }: ClusterDeps,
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

/** Asks each peer to explain its status of the pin. Peers that do not answer are left out. */
async function wordsOf(
  deps: ClusterDeps,
  cid: CidText,
  options: AbortOptions,
): Promise<ReadonlyMap<PeerId, LocalExplanation>> {
  const { self, remote, clock, settings, consensus } = deps
  const peers = settings.followerMode ? [self] : consensus.peers()
  const ask = (peer: PeerId, to: AbortOptions) =>
    peer === self ? explainHere(deps, cid, to) : remote.explain(peer, cid, to)
  const explanations = new Map<PeerId, LocalExplanation>()
  // Go peers never answer this call. Of a peer without an answer, only the status is known.
  for await (const answer of askAll(peers, ask, { clock, ...options }))
    if ('value' in answer) explanations.set(answer.peer, answer.value)
  return explanations
}

function allocationOf({ allocator, monitor, consensus }: ClusterDeps, pin: Pin, peer: PeerId): string {
  if (pin.type === PinType.meta) return 'a meta pin is in the pinset only: its shards are pinned'
  if (isEverywhere(pin)) return 'its replication factor is -1: every peer pins it'
  if (pin.allocations.includes(peer))
    return consensus.peers().includes(peer) ? 'it was chosen' : 'it was chosen, but is no member any more'
  const missing = allocator.metricNames.filter((name) => !monitor.latest(name).some((metric) => metric.peer === peer))
  const chosen = `${pin.allocations.length === 1 ? 'another peer was' : 'other peers were'} chosen (min ${pin.replicationFactorMin}, max ${pin.replicationFactorMax})`
  return missing.length === 0 ? chosen : `${chosen}; it publishes no valid ${missing.join(', ')} and cannot be chosen`
}

function causeOf(deps: ClusterDeps, { status, error }: Status, tracked: TrackerExplanation | undefined): Cause {
  if (tracked !== undefined) {
    const waiting = waitingFor(deps, tracked, status)
    if (waiting !== undefined) return waiting
  }
  switch (status) {
    case TrackerStatus.unexpectedlyUnpinned:
      return {
        cause: 'IPFS does not hold it any more',
        fix: 'it is pinned again by the next recover; `recover CID` does it now',
      }
    case TrackerStatus.clusterError:
      return { cause: error, fix: 'see that the peer runs and that its IPFS answers' }
    case TrackerStatus.pinError:
    case TrackerStatus.unpinError:
      return { cause: error, fix: 'it is tried again by itself; `recover CID` does it now' }
    case TrackerStatus.pinning:
    case TrackerStatus.pinQueued:
    case TrackerStatus.unpinQueued:
    case TrackerStatus.unpinning:
      return { cause: 'work on it is under way', fix: 'nothing: it goes on by itself' }
    default:
      return error === '' ? ALL_WELL : { cause: error, fix: ERRORS.COPIES_PENDING.fix }
  }
}

/** What the work on this peer waits for; undefined if the status says everything. */
function waitingFor(
  { clock, monitor, self }: ClusterDeps,
  { ipfsAway, paused, operation }: TrackerExplanation,
  status: TrackerStatus,
): Cause | undefined {
  if (operation === undefined) return undefined
  if (ipfsAway !== undefined)
    return { cause: `IPFS of this peer does not answer: ${ipfsAway.error}`, fix: ERRORS.IPFS_UNREACHABLE.fix }
  if (paused && status === TrackerStatus.pinQueued)
    return { cause: 'IPFS of this peer is collecting garbage', fix: 'nothing: it goes on when that is done' }
  // If IPFS does not tell the progress of a pin, it is unknown whether the pin waits for content.
  if (operation.stalled && operation.blocks !== undefined) {
    const seconds = Math.round((clock.now() - (operation.lastProgressAt ?? 0)) / 1000)
    const found = `${operation.blocks} blocks so far, none for ${seconds} s: nobody seems to have the content`
    const alone = monitor.latest('ping').filter(({ peer }) => peer !== self).length === 0
    return {
      cause: alone ? `${found}, and no other peer of the cluster is there` : found,
      fix: 'connect the IPFS daemon to a peer that has it, or name one with --origins',
    }
  }
  return byPhase(operation)
}

const WAITS_FOR = {
  local: 'a slot for local content',
  check: 'a check whether its content is local',
  member: 'a slot for content that a member holds',
  search: 'a search slot, since no member is known to hold its content',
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
    const place = position === 0 ? `it is the next one${kind}` : `it waits behind ${position} others${kind}`
    const before = attempts > 0 && lastError !== '' ? `, after it failed with: ${lastError}` : ''
    return {
      cause: `${place}${before}`,
      fix: 'wait, or raise pin_tracker.stateless.concurrent_pins',
    }
  }
  if (lastErrorCode !== undefined && (status === TrackerStatus.pinError || status === TrackerStatus.unpinError))
    return { cause: lastError, fix: ERRORS[lastErrorCode].fix }
  return undefined
}
