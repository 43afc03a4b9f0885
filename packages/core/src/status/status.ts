import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  type GlobalPinInfo,
  isAllocatedTo,
  isEverywhere,
  type Monitor,
  type PeerId,
  type PeerPinStatus,
  type PeerSet,
  type Pin,
  type PinInfo,
  PinType,
  type StateReader,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { now, partsOf } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { FailureLog, LocalOption, RemotePeers } from '@cluster/peer-kit/rpc'
import { streamWhileResponsive } from '@cluster/peer-kit/rpc'
import { CidSet } from '@cluster/pinset'
import type { ControlledTracker } from '@cluster/replica'
import { callAll } from '@cluster/runtime'
import type { Holdings } from '../holdings/service.ts'
import { decodePing, type PeerNames } from '../membership/peers/index.ts'
import type { SlowPeers } from './slow-peers.ts'
import { mergeStatuses, type StatusStream } from './status-merge.ts'

export interface StatusQueryDeps {
  readonly self: PeerId
  readonly policy: ConsensusPolicy
  readonly state: StateReader
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly tracker: Pick<ControlledTracker, 'status' | 'statusAll' | 'recover' | 'recoverAll'>
  readonly remote: Pick<RemotePeers, 'statusAll' | 'recover' | 'recoverAllLocal' | 'version'>
  readonly holdings: Pick<Holdings, 'probe'>
  readonly ipfs: Pick<IpfsPort, 'blockGet'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly failureLog: FailureLog
  readonly slowPeers: SlowPeers
  readonly clock: Clock
}

/**
 * Idle timeout for the pin statuses of a peer that still responds to other calls, for example because only its IPFS node
 * hangs. A frozen peer times out earlier.
 */
const STATUS_IDLE_MS = 30_000
/**
 * Idle timeout for a peer's reply to a recover request. The reply lists only the pins that are being retried, so it can
 * be silent for a long time while a large pinset is scanned.
 */
const RECOVER_IDLE_MS = 600_000

/** Selects the peers to query about a CID. The status on all other peers is derived from the pinset. */
type SelectPeers = (pin: Pin | undefined, members: readonly PeerId[]) => readonly PeerId[]

interface Query extends AbortOptions {
  select: SelectPeers
  call: (peer: PeerId, options: AbortOptions) => Promise<PinInfo>
}

const allocatedTo: SelectPeers = (pin, members) => {
  if (pin === undefined) return []
  return isEverywhere(pin) ? members : pin.allocations
}

/** Returns the status of a CID on all peers (docs/internals/go/cluster.md#status). Only its allocated peers are queried. */
export async function statusOfCid(
  deps: StatusQueryDeps,
  cid: CidText,
  options: LocalOption = {},
): Promise<GlobalPinInfo> {
  if (options.local) return globalOf([await deps.tracker.status(cid, options)])
  const call: Query['call'] = (peer, to) =>
    deps.slowPeers.call(peer, to, (limited) => deps.holdings.probe.status(peer, cid, limited))
  return gather(deps, cid, { ...options, select: allocatedTo, call })
}

/**
 * Like `statusOfCid`, but queries all peers, because a peer that has lost its allocation may still hold the content.
 */
export function statusOnAll(deps: StatusQueryDeps, cid: CidText, options: AbortOptions = {}): Promise<GlobalPinInfo> {
  const select: SelectPeers = (pin, members) => [...new Set([...members, ...allocatedTo(pin, members)])]
  return gather(deps, cid, { ...options, select, call: (peer, to) => deps.holdings.probe.status(peer, cid, to) })
}

/** Makes peers retry a failed or missing pin, and returns the resulting statuses. */
export async function recoverCid(
  deps: StatusQueryDeps,
  cid: CidText,
  options: LocalOption = {},
): Promise<GlobalPinInfo> {
  const { tracker, remote, self } = deps
  if (options.local) return globalOf([await recoverLocal(deps, cid, options)])
  // If the CID is not in the pinset, an unpin may have failed on any peer, so query all of them.
  const select: SelectPeers = (pin, members) => (pin === undefined ? members : allocatedTo(pin, members))
  const call = (peer: PeerId, to: AbortOptions) =>
    peer === self ? tracker.recover(cid, to) : remote.recover(peer, cid, to)
  return gather(deps, cid, { ...options, select, call })
}

/**
 * Recovers a CID on this peer only, including the shards and cluster DAG of a meta pin. As in Go, a CID that is not in
 * the pinset is an error, unless this peer still has to unpin it.
 */
async function recoverLocal(deps: StatusQueryDeps, cid: CidText, options: AbortOptions = {}): Promise<PinInfo> {
  const { state, tracker } = deps
  const pin = await state.get(cid)
  if (pin?.type === PinType.meta)
    for (const part of await partsOf(deps, pin, options)) await tracker.recover(part, options)
  const info = await tracker.recover(cid, options)
  if (pin === undefined && info.status === TrackerStatus.unpinned) throw new ClusterError('PIN_NOT_FOUND', { cid })
  return info
}

async function gather(
  deps: StatusQueryDeps,
  cid: CidText,
  { select, call, ...options }: Query,
): Promise<GlobalPinInfo> {
  const { state, peerSet, self, policy, clock } = deps
  const pin = await state.get(cid)
  const members = policy.showsOtherPeers ? peerSet.storagePeers() : [self]
  const peers = policy.showsOtherPeers ? select(pin, members) : members
  const infos = members
    .filter((peer) => !peers.includes(peer))
    .map((peer) => statusFor(deps, peer, cid, pin, { status: statusElsewhere(pin) }))
  const startedAt = clock.monotonic()
  for await (const reply of callAll(peers, call, { clock, ...options })) {
    // As in Go, a peer that does not trust this one is left out.
    if ('error' in reply && policy.isRefusal(reply.error)) continue
    if ('error' in reply && !options.signal?.aborted) deps.slowPeers.failed(reply.peer, reply.error, startedAt)
    infos.push('value' in reply ? reply.value : unreachable(deps, reply.peer, cid, pin, reply.error))
  }
  if (pin === undefined) return { ...globalOf(infos), cid, created: now(clock) }
  return { ...globalOf(infos), cid, name: pin.name }
}

/** Returns the status to report for a peer to which the pin is not allocated. */
const statusElsewhere = (pin: Pin | undefined): TrackerStatus => {
  if (pin === undefined) return TrackerStatus.unpinned
  return pin.type === PinType.meta ? TrackerStatus.sharded : TrackerStatus.remote
}

/** Streams the statuses of all pins on all peers. An unreachable peer shows `cluster_error` for its allocated pins. */
export function statusAll(
  deps: StatusQueryDeps,
  filter: StatusFilter,
  options: LocalOption & { withReplication?: boolean } = {},
): AsyncIterable<readonly GlobalPinInfo[]> {
  const { remote, tracker, self } = deps
  // A list of errors is complete without any reply. Verdicts are not: they would deny that anything is stored.
  const needsOneList = options.withReplication === true || (filter & TrackerStatus.clusterError) === 0
  return gatherAll(deps, { ...options, filter, idleMs: STATUS_IDLE_MS, needsOneList }, (peer, to) =>
    peer === self ? tracker.statusAll(filter, to) : remote.statusAll(peer, filter, to),
  )
}

/** Makes all peers retry their failed or missing pins. Yields only the pins that were requeued. */
export async function* recoverAll(
  deps: StatusQueryDeps,
  options: LocalOption = {},
): AsyncIterable<readonly GlobalPinInfo[]> {
  const { remote, tracker, self } = deps
  yield* gatherAll(deps, { ...options, filter: 0, idleMs: RECOVER_IDLE_MS }, (peer, to) =>
    peer === self ? tracker.recoverAll(to) : remote.recoverAllLocal(peer, to),
  )
}

async function* gatherAll(
  deps: StatusQueryDeps,
  options: LocalOption & { filter: StatusFilter; idleMs: number; needsOneList?: boolean },
  call: StatusStream,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const { self, peerSet, policy, state, clock, failureLog } = deps
  const { filter } = options
  if (options.local || !policy.showsOtherPeers) {
    for await (const infos of call(self, options)) if (infos.length > 0) yield infos.map((info) => globalOf([info]))
    return
  }
  const failures = new Map<PeerId, unknown>()
  const probed: StatusStream = (peer, to) =>
    peer === self ? call(peer, to) : streamWhileResponsive(deps, peer, to, (watched) => call(peer, watched))
  const peers = peerSet.storagePeers()
  const merged = mergeStatuses(peers, probed, {
    ...options,
    clock,
    globalOf,
    failed: async (peer, cid, err) => {
      const pin = await state.get(cid)
      if (pin !== undefined && !isEverywhere(pin) && !pin.allocations.includes(peer)) {
        const remoteMatches = filter === 0 || (filter & TrackerStatus.remote) !== 0
        return remoteMatches ? statusFor(deps, peer, cid, pin, { status: TrackerStatus.remote }) : undefined
      }
      return unreachable(deps, peer, cid, pin, err)
    },
    onFailure: (peer, err) => {
      failures.set(peer, err)
      failureLog.failed(peer, 'report its statuses', err)
    },
  })
  yield* (filter & TrackerStatus.clusterError) === 0 ? merged : withUnlisted(deps, merged, failures, options)
  // If no peer has listed all its pins, a normal end would claim that there are no others.
  if (options.needsOneList && failures.size > 0 && failures.size === peers.length)
    throw failures.get(self) ?? [...failures.values()][0]
}

/**
 * Appends the pins of failed peers that no other peer has listed, because the filter excludes them there. Otherwise a
 * request for errors would find none while a peer is down.
 */
async function* withUnlisted(
  deps: StatusQueryDeps,
  merged: AsyncIterable<readonly GlobalPinInfo[]>,
  failures: ReadonlyMap<PeerId, unknown>,
  { signal }: AbortOptions,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const listed = new CidSet()
  using _ = { [Symbol.dispose]: () => listed.clear() }
  for await (const infos of merged) {
    for (const { cid } of infos) listed.add(cid)
    yield infos
  }
  if (failures.size === 0) return
  for await (const pins of deps.state.list(signal && { signal })) {
    const infos = pins.flatMap((pin) => {
      if (pin.type === PinType.meta || listed.has(pin.cid)) return []
      const failed = [...failures].filter(([peer]) => isAllocatedTo(pin, peer))
      return failed.length === 0
        ? []
        : globalOf(failed.map(([peer, err]) => unreachable(deps, peer, pin.cid, pin, err)))
    })
    if (infos.length > 0) yield infos
  }
}

const unreachable = (deps: StatusQueryDeps, peer: PeerId, cid: CidText, pin: Pin | undefined, err: unknown): PinInfo =>
  statusFor(deps, peer, cid, pin, { status: TrackerStatus.clusterError, error: errorText(err) })

/**
 * Builds a status for a peer that was not queried or did not reply. That peer's name and addresses come from its last
 * ping.
 */
function statusFor(
  { monitor, peerNames, clock }: StatusQueryDeps,
  peer: PeerId,
  cid: CidText,
  pin: Pin | undefined,
  { status, error = '' }: { status: TrackerStatus; error?: string },
): PinInfo {
  const { peerName, ipfsId, ipfsAddresses } = decodePing(monitor.latestOf('ping', peer)?.value)
  return {
    cid,
    name: pin?.name ?? '',
    peer,
    allocations: pin?.allocations ?? [],
    origins: pin?.origins ?? [],
    created: pin?.timestamp,
    metadata: pin?.metadata ?? {},
    peername: peerName || (peerNames.nameOf(peer) ?? ''),
    ipfsPeerId: ipfsId,
    ipfsPeerAddresses: ipfsAddresses,
    status,
    timestamp: now(clock),
    error,
    attemptCount: 0,
    priorityPin: false,
  }
}

/** Combines the per-peer statuses of a CID. The name, allocations and so on come from the last peer that replied. */
export function globalOf(infos: readonly PinInfo[]): GlobalPinInfo {
  const header = infos.findLast(({ status }) => status !== TrackerStatus.clusterError) ?? infos[0]
  return {
    cid: header?.cid ?? '',
    name: header?.name ?? '',
    allocations: header?.allocations ?? [],
    origins: header?.origins ?? [],
    created: header?.created,
    metadata: header?.metadata ?? {},
    peerMap: new Map(infos.map((info) => [info.peer, shortOf(info)])),
  }
}

const shortOf = (info: PinInfo): PeerPinStatus => ({
  peername: info.peername,
  ipfsPeerId: info.ipfsPeerId,
  ipfsPeerAddresses: info.ipfsPeerAddresses,
  status: info.status,
  timestamp: info.timestamp,
  error: info.error,
  attemptCount: info.attemptCount,
  priorityPin: info.priorityPin,
})
