import {
  type AbortOptions,
  type CidText,
  ClusterError,
  errorText,
  type GlobalPinInfo,
  isEverywhere,
  type PeerId,
  type PeerPinStatus,
  type Pin,
  type PinInfo,
  PinType,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
import { partsOf } from './cluster-dag.ts'
import type { ClusterDeps } from './deps.ts'
import { askAll } from './fan-out.ts'
import { decodePing } from './identity.ts'
import { mergeStatuses, type StatusStream } from './status-merge.ts'
import { now } from './time.ts'

/** Milliseconds to wait for the next status of a peer. It may have to read a large pinset until it finds one. */
const STATUS_IDLE_MS = 30_000
/** The same for a recover. It only tells pins that it has queued again, which may be few of many. */
const RECOVER_IDLE_MS = 600_000

export type LocalOption = { local?: boolean } & AbortOptions

/** Which peers are asked about a CID. The status of the others follows from the pinset. */
type Asked = (pin: Pin | undefined, members: readonly PeerId[]) => readonly PeerId[]

interface Question extends AbortOptions {
  asked: Asked
  ask: (peer: PeerId, options: AbortOptions) => Promise<PinInfo>
}

const allocatedTo: Asked = (pin, members) => {
  if (pin === undefined) return []
  return isEverywhere(pin) ? members : pin.allocations
}

/** The status of one CID on all peers (docs/go/cluster.md#status). Peers that it is not allocated to are not asked. */
export async function statusOfCid(deps: ClusterDeps, cid: CidText, options: LocalOption = {}): Promise<GlobalPinInfo> {
  if (options.local) return globalOf([await deps.tracker.status(cid, options)])
  return gather(deps, cid, { ...options, asked: allocatedTo, ask: askStatus(deps, cid) })
}

/** The same, but all peers are asked: a peer without an allocation may still have the pin, and be about to drop it. */
export function statusOnAll(deps: ClusterDeps, cid: CidText, options: AbortOptions = {}): Promise<GlobalPinInfo> {
  const asked: Asked = (pin, members) => [...new Set([...members, ...allocatedTo(pin, members)])]
  return gather(deps, cid, { ...options, asked, ask: askStatus(deps, cid) })
}

const askStatus =
  ({ tracker, remote, self }: ClusterDeps, cid: CidText): Question['ask'] =>
  (peer, to) =>
    peer === self ? tracker.status(cid, to) : remote.status(peer, cid, to)

/** Lets peers try again what has failed or is missing. Returns the statuses after that. */
export async function recoverCid(deps: ClusterDeps, cid: CidText, options: LocalOption = {}): Promise<GlobalPinInfo> {
  const { tracker, remote, self } = deps
  if (options.local) return globalOf([await recoverLocal(deps, cid, options)])
  // If the CID is not in the pinset, an unpin may have failed. Only the peers know that, so all are asked.
  const asked: Asked = (pin, members) => (pin === undefined ? members : allocatedTo(pin, members))
  const ask = (peer: PeerId, to: AbortOptions) =>
    peer === self ? tracker.recover(cid, to) : remote.recover(peer, cid, to)
  return gather(deps, cid, { ...options, asked, ask })
}

/**
 * The same on this peer alone. With a meta pin its parts are recovered. A CID that is not in the pinset is an error, as
 * in Go, unless this peer still has to unpin it.
 */
export async function recoverLocal(deps: ClusterDeps, cid: CidText, options: AbortOptions = {}): Promise<PinInfo> {
  const { state, tracker } = deps
  const pin = await state.get(cid)
  if (pin?.type === PinType.meta)
    for (const part of await partsOf(deps, pin, options)) await tracker.recover(part, options)
  const info = await tracker.recover(cid, options)
  if (pin === undefined && info.status === TrackerStatus.unpinned) throw new ClusterError('PIN_NOT_FOUND', { cid })
  return info
}

async function gather(deps: ClusterDeps, cid: CidText, { asked, ask, ...options }: Question): Promise<GlobalPinInfo> {
  const { state, consensus, self, settings, clock } = deps
  const pin = await state.get(cid)
  const members = settings.followerMode ? [self] : consensus.peers()
  const peers = settings.followerMode ? members : asked(pin, members)
  const infos = members
    .filter((peer) => !peers.includes(peer))
    .map((peer) => statusFor(deps, peer, cid, pin, { status: statusElsewhere(pin) }))
  for await (const answer of askAll(peers, ask, { clock, ...options })) {
    if ('value' in answer) infos.push(answer.value)
    else infos.push(unreachable(deps, answer.peer, cid, pin, answer.error))
  }
  if (pin === undefined) return { ...globalOf(infos), cid, created: now(clock) }
  return { ...globalOf(infos), cid, name: pin.name }
}

/** The status on a peer that a pin is not allocated to. */
const statusElsewhere = (pin: Pin | undefined): TrackerStatus => {
  if (pin === undefined) return TrackerStatus.unpinned
  return pin.type === PinType.meta ? TrackerStatus.sharded : TrackerStatus.remote
}

/** The statuses of all pins on all peers. A peer that does not answer has `cluster_error` for its own pins. */
export function statusAll(
  deps: ClusterDeps,
  filter: StatusFilter,
  options: LocalOption = {},
): AsyncIterable<readonly GlobalPinInfo[]> {
  const { remote, tracker, self } = deps
  return gatherAll(deps, { ...options, filter, idleMs: STATUS_IDLE_MS }, (peer, to) =>
    peer === self ? tracker.statusAll(filter, to) : remote.statusAll(peer, filter, to),
  )
}

/** Lets all peers try again what has failed or is missing. Gives only the pins that were queued again. */
export async function* recoverAll(
  deps: ClusterDeps,
  options: LocalOption = {},
): AsyncIterable<readonly GlobalPinInfo[]> {
  const { remote, tracker, self } = deps
  yield* gatherAll(deps, { ...options, filter: 0, idleMs: RECOVER_IDLE_MS }, (peer, to) =>
    peer === self ? tracker.recoverAll(to) : remote.recoverAllLocal(peer, to),
  )
}

async function* gatherAll(
  deps: ClusterDeps,
  options: LocalOption & { filter: StatusFilter; idleMs: number },
  ask: StatusStream,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const { self, consensus, settings, state, clock, troubles } = deps
  const { filter } = options
  if (options.local || settings.followerMode) {
    for await (const infos of ask(self, options)) yield infos.map((info) => globalOf([info]))
    return
  }
  yield* mergeStatuses(consensus.peers(), ask, {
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
    onFailure: (peer, err) => troubles.met(peer, 'tell its statuses', err),
  })
}

const unreachable = (deps: ClusterDeps, peer: PeerId, cid: CidText, pin: Pin | undefined, err: unknown): PinInfo =>
  statusFor(deps, peer, cid, pin, { status: TrackerStatus.clusterError, error: errorText(err) })

/** A status that this peer tells for another one. Names and addresses are from its last ping. */
function statusFor(
  { monitor, clock }: ClusterDeps,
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
    peername: peerName,
    ipfsPeerId: ipfsId,
    ipfsPeerAddresses: ipfsAddresses,
    status,
    timestamp: now(clock),
    error,
    attemptCount: 0,
    priorityPin: false,
  }
}

/** Puts the statuses of one CID together. Name, allocations and so on are from the last peer that has answered. */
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
