import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  isEarlierWrite,
  isOneOf,
  type PeerId,
  type Pin,
  type PinInfo,
  type StateReader,
  TrackerStatus,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { cannotStore } from '@cluster/peer-kit'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { IPFS_DOWN, type ReportRequest, reportIfSupported } from '@cluster/peer-kit/rpc'
import { CidSet } from '@cluster/pinset'
import { Deadline, timedOutAfter, unlessAborted, untilAborted } from '@cluster/runtime'
import { cidToBytes } from '@cluster/runtime/forms'
import { mapInParallel } from '@cluster/runtime/parallel'
import type { AdminStates } from '../membership/peers/index.ts'
import type { GoLag } from './go-lag.ts'
import { LOOKUP_CONCURRENCY } from './own-holdings.ts'
import { type Report, stateOfStatus } from './report.ts'

const IDLE_TIMEOUT_MS = 10_000
/**
 * A shorter timeout for a peer that was unreachable last time. Otherwise that peer would cause a long wait whenever the
 * members are asked about their replicas.
 */
const UNREACHABLE_TIMEOUT_MS = 2_000
/**
 * The timeout for a verified replica report, for which the peer first lists all pins in its IPFS node. With millions of
 * pins, that listing takes minutes.
 */
const VERIFY_TIMEOUT_MS = 600_000
/** How long a survey waits for an untrusted Go peer to list its pins. A later survey gets the result. */
const UNTRUSTED_LISTING_MS = 3_000

const IN_PROGRESS = TrackerStatus.pinQueued | TrackerStatus.pinning | TrackerStatus.pinError
const KNOWN = IN_PROGRESS | TrackerStatus.pinned

export interface CollectDeps {
  /** Requests a peer's replica report. Unlike `remote`, this also accepts the local peer's ID. */
  readonly replicaReport: RemotePeers['replicaReport']
  readonly remote: Pick<RemotePeers, 'status' | 'statusAll' | 'id' | 'releaseOf'>
  readonly state: Pick<StateReader, 'get'>
  readonly goLag: GoLag
  readonly adminStates: Pick<AdminStates, 'merge'>
  readonly policy: ConsensusPolicy
  readonly clock: Clock
}

export interface CollectOptions extends AbortOptions {
  readonly request: ReportRequest
  readonly wasUnreachable: boolean
  /** Whether a Go peer lists all its pins. */
  readonly listsGoPins: boolean
}

/** Requests a member's replica report and stores the result in `report`. A failure is stored in `report.error`. */
export async function collect(deps: CollectDeps, report: Report, asked: CollectOptions): Promise<void> {
  // An untrusted peer could keep sending for ever, and so hold up every survey.
  using limit = report.isUntrusted ? timeout(deps.clock, IDLE_TIMEOUT_MS, asked) : undefined
  const options = limit === undefined ? asked : { ...asked, signal: limit.signal }
  try {
    await readReport(deps, report, options)
    if (!report.isReachable) await readStatuses(deps, report, options)
  } catch (err) {
    asked.signal?.throwIfAborted()
    report.isStarting = isOneOf(err, ['STARTING', 'CATCHING_UP'])
    report.isReachable ||= report.isStarting
    report.isRefused = deps.policy.isRefusal(err)
    report.error = errorText(err)
  }
}

async function readReport({ replicaReport, adminStates, clock }: CollectDeps, report: Report, options: CollectOptions) {
  const { request, wasUnreachable } = options
  using idle = idleTimeout(clock, request.isVerified, options)
  using first = timeout(clock, wasUnreachable ? UNREACHABLE_TIMEOUT_MS : IDLE_TIMEOUT_MS, idle)
  const { signal } = first
  const stop = AbortSignal.any([signal, idle.signal])
  const chunks = reportIfSupported(() => replicaReport(report.peer, request, { signal: stop }))
  for await (const chunk of untilAborted(chunks, stop)) {
    first.end()
    idle.restart()
    report.isReachable = true
    if (chunk.type === 'head') {
      if (report.isUntrusted) continue
      report.role = chunk.role
      adminStates.merge(chunk.notes)
    } else if (chunk.type === 'deviations') {
      // This throws for a malformed CID, which would otherwise fail the whole survey.
      if (report.isUntrusted) for (const [cid] of chunk.pins) cidToBytes(cid)
      for (const [cid, deviation] of chunk.pins) report.add(cid, deviation)
    } else {
      report.error = chunk.error
      report.isStarting = !report.confirms && !report.lacksIpfs
      report.isBehind = chunk.isBehind
      report.ipfsId = chunk.ipfsId
    }
  }
}

/**
 * The fallback for a Go peer, which lacks `ReplicaReport`. Reads the statuses of the peer's unfinished pins, which
 * it serves from memory, and asks about those whose last write it may have missed. With `listsGoPins`, a replica counts
 * only if the peer explicitly lists the pin as pinned.
 */
async function readStatuses(deps: CollectDeps, report: Report, options: CollectOptions) {
  const { state, remote, goLag, clock } = deps
  const { peer } = report
  // A peer that was away may have lost its pinset.
  if (options.wasUnreachable) goLag.forget(peer)
  report.isReachable = true
  report.kind = 'unknown'
  await identify(deps, report, options)
  const unknown = options.listsGoPins ? new Set<CidText>() : await lagOf(deps, report, options)
  using idle = idleTimeout(clock, options.listsGoPins, options)
  const { signal } = idle
  const pinned = new CidSet()
  const record = async (info: PinInfo, isListed: boolean) => {
    idle.restart()
    const pin = await state.get(info.cid)
    if (pin === undefined) return
    const replica = stateOfStatus(info, pin)
    if (replica === 'pinned') pinned.add(info.cid)
    else report.add(info.cid, replica === 'failed' || cannotStore(replica) ? replica : 'unchecked')
    // Go also answers with an error for a pin that IPFS has lost, which it does not list as unfinished.
    if (isListed ? knows(info, pin) : replica === 'pinned') unknown?.delete(info.cid)
  }
  const filter = options.listsGoPins ? KNOWN | TrackerStatus.unexpectedlyUnpinned : IN_PROGRESS
  for await (const infos of untilAborted(remote.statusAll(peer, filter, { signal }), signal))
    for (const info of infos) await record(info, true)
  if (options.listsGoPins) report.hasPinned = ({ cid }) => pinned.has(cid)
  report.isBehind = unknown === undefined
  const unlisted = [...(unknown ?? [])].filter((cid) => report.deviationOf(cid) === undefined)
  const ask = async (cid: CidText) => record(await unlessAborted(remote.status(peer, cid, { signal }), signal), false)
  if (unlisted.length > goLag.askedMax) for (const cid of unlisted) report.add(cid, 'unchecked')
  else await mapInParallel(unlisted, LOOKUP_CONCURRENCY, ask)
  report.error = ''
}

/** Throws unless the peer runs Go and has IPFS. */
async function identify({ remote, clock }: CollectDeps, report: Report, options: AbortOptions): Promise<void> {
  using first = timeout(clock, IDLE_TIMEOUT_MS, options)
  const { ipfs } = await unlessAborted(remote.id(report.peer, { signal: first.signal }), first.signal)
  if (ipfs.error !== '') throw new Error(IPFS_DOWN + ipfs.error)
  report.ipfsId = ipfs.id
  if ((await unlessAborted(remote.releaseOf(report.peer, first), first.signal)) !== 'go')
    throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'PinTracker.ReplicaReport' })
  report.kind = 'go'
}

/** The result of `GoLag.of`, or undefined while an untrusted peer is still listing its pins. */
async function lagOf(deps: CollectDeps, { peer, isUntrusted }: Report, { signal }: AbortOptions) {
  const lag = deps.goLag.of(peer, () => listKnown(deps, peer))
  using limit = isUntrusted ? timeout(deps.clock, UNTRUSTED_LISTING_MS, signal ? { signal } : {}) : undefined
  try {
    return await unlessAborted(lag, limit?.signal ?? signal)
  } catch (err) {
    if (!limit?.signal.aborted) throw err
    return undefined
  }
}

async function listKnown({ state, remote, clock }: CollectDeps, peer: PeerId): Promise<CidSet> {
  using idle = timeout(clock, VERIFY_TIMEOUT_MS, {})
  const { signal } = idle
  const known = new CidSet()
  for await (const infos of untilAborted(remote.statusAll(peer, KNOWN, { signal }), signal)) {
    for (const info of infos) {
      const pin = await state.get(info.cid)
      if (pin !== undefined && knows(info, pin)) known.add(pin.cid)
    }
    idle.restart()
  }
  return known
}

/** Whether a status is about the last write of a pin. The `timestamp` of an unfinished pin is that of its last attempt. */
const knows = ({ status, timestamp, created }: PinInfo, pin: Pin): boolean =>
  (status & KNOWN) !== 0 && !isEarlierWrite(status === TrackerStatus.pinned ? timestamp : created, pin.timestamp)

const timeout = (clock: Clock, ms: number, { signal }: AbortOptions): Deadline =>
  new Deadline(clock, ms, { signal, expired: () => timedOutAfter(ms) })

const idleTimeout = (clock: Clock, listsPins: boolean, options: AbortOptions): Deadline =>
  timeout(clock, listsPins ? VERIFY_TIMEOUT_MS : IDLE_TIMEOUT_MS, options)
