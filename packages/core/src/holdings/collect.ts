import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  errorText,
  isOneOf,
  type PinInfo,
  TrackerStatus,
} from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { cannotStore } from '@cluster/peer-kit'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { IPFS_DOWN, type ReportRequest, reportIfSupported } from '@cluster/peer-kit/rpc'
import { CidSet } from '@cluster/pinset'
import { Deadline, timedOutAfter, unlessAborted, untilAborted } from '@cluster/runtime'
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

const IN_PROGRESS = TrackerStatus.pinQueued | TrackerStatus.pinning | TrackerStatus.pinError

export interface CollectDeps {
  /** Requests a peer's replica report. Unlike `remote`, this also accepts the local peer's ID. */
  readonly replicaReport: RemotePeers['replicaReport']
  readonly remote: Pick<RemotePeers, 'status' | 'statusAll' | 'id' | 'releaseOf'>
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
    report.isReachable ||= isOneOf(err, ['STARTING', 'CATCHING_UP'])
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
      report.isBehind = chunk.isBehind
      report.ipfsId = chunk.ipfsId
    }
  }
}

/**
 * The fallback for a Go peer, which lacks `ReplicaReport`. Reads the statuses of the peer's unfinished pins, which
 * it serves from memory, and asks about those that it may not have learned of. With `listsGoPins`, a replica counts only
 * if the peer explicitly lists the pin as pinned.
 */
async function readStatuses({ remote, goLag, clock }: CollectDeps, report: Report, options: CollectOptions) {
  const { peer } = report
  // A peer that was away may have lost its pinset. A stranger is given no time for a listing.
  const lag = options.wasUnreachable && !report.isUntrusted ? undefined : goLag.of(peer)
  const lists = options.listsGoPins || (lag === undefined && !report.isUntrusted)
  report.isReachable = true
  report.kind = 'unknown'
  using idle = idleTimeout(clock, lists, options)
  using first = timeout(clock, IDLE_TIMEOUT_MS, idle)
  const { ipfs } = await unlessAborted(remote.id(peer, { signal: first.signal }), first.signal)
  if (ipfs.error !== '') throw new Error(IPFS_DOWN + ipfs.error)
  report.ipfsId = ipfs.id
  if ((await unlessAborted(remote.releaseOf(peer, first), first.signal)) !== 'go')
    throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'PinTracker.ReplicaReport' })
  report.kind = 'go'
  const { signal } = idle
  const filter = lists ? IN_PROGRESS | TrackerStatus.pinned | TrackerStatus.unexpectedlyUnpinned : IN_PROGRESS
  const pinned = new CidSet()
  const record = (info: PinInfo) => {
    const state = stateOfStatus(info)
    if (state === 'pinned') pinned.add(info.cid)
    else report.add(info.cid, state === 'failed' || cannotStore(state) ? state : 'unchecked')
    idle.restart()
  }
  for await (const infos of untilAborted(remote.statusAll(peer, filter, { signal }), signal)) infos.forEach(record)
  if (options.listsGoPins) report.hasPinned = ({ cid }) => pinned.has(cid)
  else {
    const isListed = (cid: CidText) => pinned.has(cid) || report.deviationOf(cid) !== undefined
    const unknown = lag ?? (await goLag.reset(peer, (cid) => !lists || isListed(cid), options))
    await mapInParallel([...unknown], LOOKUP_CONCURRENCY, async (cid) => {
      if (isListed(cid)) unknown.delete(cid)
      else if (lists) report.add(cid, 'unchecked')
      else record(await unlessAborted(remote.status(peer, cid, { signal }), signal))
      if (pinned.has(cid)) unknown.delete(cid)
    })
  }
  report.error = ''
}

const timeout = (clock: Clock, ms: number, { signal }: AbortOptions): Deadline =>
  new Deadline(clock, ms, { signal, expired: () => timedOutAfter(ms) })

const idleTimeout = (clock: Clock, listsPins: boolean, options: AbortOptions): Deadline =>
  timeout(clock, listsPins ? VERIFY_TIMEOUT_MS : IDLE_TIMEOUT_MS, options)
