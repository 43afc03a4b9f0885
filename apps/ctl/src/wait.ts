import {
  type CidText,
  type GlobalPinInfo,
  isEverywhere,
  type Pin,
  type PinRequest,
  type Replication,
  replicaOf,
  replicasIn,
  replicationOf,
  TrackerStatus,
} from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { Deadline, systemClock } from '@cluster/runtime'
import { ClientError, EXIT } from './client-error.ts'
import { escapeForTerminal } from './format/escape.ts'

const POLL_MS = 250
/** Most waits are short, so the pause between two polls is a fraction of the time that has been waited. */
const POLL_MIN_MS = 15
const POLL_SHARE = 1 / 8
/**
 * How long a command without `--wait` waits for the peers to finish pinning or unpinning before it prints the status.
 */
const SETTLE_MS = 1_000
const SETTLE_POLL_MS = 50
/** Minimum timeout per request, so that a request made just before the deadline can still complete. */
const MIN_REQUEST_MS = 1_000

/** A time source in milliseconds. Tests replace it with a fake. */
export interface Stopwatch {
  elapsed(): number
  pause(ms: number): Promise<void>
}

export const realStopwatch: Stopwatch = {
  elapsed: () => performance.now(),
  pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
}

export interface WaitOptions {
  cid: CidText
  /** An account has a separate status for each mode. */
  mode?: Pin['mode']
  target: 'pinned' | 'unpinned'
  /** How many peers must have the status, if not those that the pin requires. A negative number means all. */
  limit?: number
  /** The pin's minimum replication factor, for a peer that does not say whether the pin is replicated. */
  minimum: number
  /** Milliseconds. 0 means no limit. */
  timeoutMs: number
  /** Called after each request. */
  onProgress?: (reached: number, wanted: number, fault?: string) => void
}

type Status = Pick<RestClient, 'status'>

const FAILED: ReadonlySet<TrackerStatus> = new Set([
  TrackerStatus.undefined,
  TrackerStatus.clusterError,
  TrackerStatus.pinError,
  TrackerStatus.unpinError,
])

/**
 * Waits until a pin is replicated, or unpinned. Throws ClientError if errors on its peers prevent that, or on timeout.
 */
export const waitForStatus = (client: Status, options: WaitOptions, watch = realStopwatch): Promise<GlobalPinInfo> =>
  poll(options.timeoutMs, watch, async (signal) => {
    const info = await client.status(options.cid, { signal, mode: options.mode })
    const progress = options.target === 'pinned' ? pinProgress(info, options) : unpinProgress(info, options)
    if (progress.confirmed < progress.required)
      return void options.onProgress?.(progress.confirmed, progress.required, progress.fault)
    return info
  })

/** Waits until a pin request, or whichever `find` returns in its place, is pinned. Throws ClientError if it fails, or on timeout. */
export const waitForRequest = (
  client: Pick<RestClient, 'request' | 'status'>,
  { id }: Pick<PinRequest, 'id'>,
  timeoutMs: number,
  find = (signal: AbortSignal | undefined): Promise<PinRequest> => client.request(id, { signal }),
): Promise<PinRequest> =>
  poll(timeoutMs, realStopwatch, async (signal) => {
    const request = await find(signal)
    if (request.status === 'failed') throw waitError('pinned', request.error ?? '')
    if (request.status !== 'pinned') return undefined
    // The request is pinned, whether or not the skipped peers can be looked up.
    const info = await client.status(request.cid, { signal }).catch(() => undefined)
    if (info !== undefined) noteSkipped(info)
    return request
  })

/** The request to wait for after an upload with `keep`. A custom `ClusterApi` may have ignored that option. */
export function versionIdOf({ version }: { readonly version?: string }): string {
  if (version !== undefined) return version
  throw new ClientError('uploading', 'the peer has made no version. Fix: select another peer with --host')
}

/** Names the peers that a successful wait has left out. */
export function noteSkipped(info: GlobalPinInfo): void {
  const { unreachable } = info.replication ?? replicationOf(-1, replicasIn(info))
  if (unreachable.length > 0)
    process.stderr.write(`warning: did not wait for unreachable peers: ${escapeForTerminal(unreachable.join(', '))}\n`)
}

const UNDER_WAY = TrackerStatus.pinQueued | TrackerStatus.pinning | TrackerStatus.unpinQueued | TrackerStatus.unpinning

/**
 * The number of peers that are pinning or unpinning a CID, or are about to. A peer whose IPFS is down keeps the pin
 * queued, and does not count if the pin is replicated without it.
 */
export function busyPeers({ peerMap, replication }: GlobalPinInfo): number {
  const busy = [...peerMap].filter(([, { status }]) => status & UNDER_WAY)
  if (replication?.status !== 'pinned') return busy.length
  return busy.filter(([peer, reported]) => replicaOf(peer, reported).state !== 'unreachable').length
}

/** Whether a retry has failed. A peer that is unreachable does not count if the pin is replicated without it. */
export function hasFailed({ peerMap, replication }: GlobalPinInfo): boolean {
  const isError = (status: TrackerStatus) =>
    status === TrackerStatus.clusterError
      ? replication?.status !== 'pinned'
      : FAILED.has(status) || status === TrackerStatus.unexpectedlyUnpinned
  return replication?.fault !== undefined || peerMap.values().some(({ status }) => isError(status))
}

/** Waits until no peer is busy with a CID, whatever the outcome. Throws ClientError on timeout. */
export const waitForOutcome = (
  client: Status,
  { cid, local, timeoutMs }: Pick<WaitOptions, 'cid' | 'timeoutMs'> & { local: boolean },
  onProgress: (busy: number) => void,
): Promise<GlobalPinInfo> =>
  poll(timeoutMs, realStopwatch, async (signal) => {
    const info = await client.status(cid, { signal, local })
    if (busyPeers(info) === 0) return info
    onProgress(busyPeers(info))
    return undefined
  })

export const timedOut = (): ClientError =>
  new ClientError('waiting for pin status', 'context deadline exceeded', EXIT.waitTimeout)

/** Calls `check` until it has a result. A `timeoutMs` of 0 means no limit. */
export async function poll<T>(
  timeoutMs: number,
  watch: Stopwatch,
  check: (signal: AbortSignal | undefined) => Promise<T | undefined>,
): Promise<T> {
  const start = watch.elapsed()
  const end = timeoutMs > 0 ? start + timeoutMs : Number.POSITIVE_INFINITY
  for (;;) {
    // The contacted peer may hang, so each request has a timeout.
    using limit = new Deadline(systemClock, timeoutMs > 0 ? Math.max(end - watch.elapsed(), MIN_REQUEST_MS) : 0)
    const result = await check(limit.signal).catch((err: unknown) => {
      throw limit.hasPassed && !(err instanceof ClientError) ? timedOut() : err
    })
    if (result !== undefined) return result
    const left = end - watch.elapsed()
    if (left <= 0) throw timedOut()
    await watch.pause(
      Math.min(Math.max(Math.round((watch.elapsed() - start) * POLL_SHARE), POLL_MIN_MS), POLL_MS, left),
    )
  }
}

/** The first line of the message is the one that Go's ctl prints. */
const waitError = (target: WaitOptions['target'], cause: string): ClientError =>
  new ClientError(
    'waiting for pin status',
    `error has occurred while attempting to reach status: ${target}${cause === '' ? '' : `\nCause: ${escapeForTerminal(cause)}`}`,
  )

type Progress = Pick<Replication, 'confirmed' | 'required' | 'fault'>

function pinProgress(info: GlobalPinInfo, { limit = 0, minimum }: WaitOptions): Progress {
  const replicas = replicasIn(info)
  const wanted = limit < 0 ? replicas.length : limit || (isEverywhere(info) ? -1 : minimum)
  // Go peers give no verdict. Nor does an account get one, which sees the cluster as one peer. A verdict that requires
  // less than the minimum is about an older pin of the CID.
  const { replication: verdict } = info
  const isUsable = limit === 0 && verdict !== undefined && verdict.required >= minimum
  const replication = isUsable ? verdict : replicationOf(Math.min(wanted, info.peerMap.size), replicas)
  const { status, confirmed, required, fault } = replication
  // A pin that is queued during an outage of IPFS starts as soon as that ends, which may have happened already.
  const mayResume = status !== 'failed' && info.peerMap.values().some((peer) => peer.status === TrackerStatus.pinQueued)
  if (fault === undefined || mayResume) return replication
  const fix =
    replication.unreachable.length > 0
      ? '. Fix: start the unreachable peers and their IPFS, or remove those that are gone with "peers rm"'
      : ''
  if (status !== 'failed') throw waitError('pinned', `only ${confirmed} of ${required} replicas exist: ${fault}${fix}`)
  const [only, ...others] = info.peerMap.values()
  throw waitError('pinned', (others.length === 0 && only?.error) || fault)
}

function unpinProgress({ peerMap }: GlobalPinInfo, { limit = 0 }: WaitOptions): Progress {
  const peers = [...peerMap.values()]
  const failed = peers.find(({ status }) => FAILED.has(status))
  if (failed !== undefined) throw waitError('unpinned', failed.error)
  const confirmed = peers.filter(({ status }) => status === TrackerStatus.unpinned).length
  return { confirmed, required: limit > 0 ? Math.min(limit, peers.length) : peers.length }
}

/**
 * Maps each target status (`pinned` or `unpinned`) to the statuses which mean that a peer has finished working on the
 * request, successfully or not.
 */
const SETTLED: Readonly<Record<WaitOptions['target'], ReadonlySet<TrackerStatus>>> = {
  pinned: new Set([...FAILED, TrackerStatus.pinned, TrackerStatus.remote, TrackerStatus.sharded]),
  unpinned: new Set([...FAILED, TrackerStatus.unpinned]),
}

/**
 * Returns the status once all peers have finished working on the pin, or after one second at most. The wait is needed
 * because the contacted peer may apply the change slightly later than the leader. Until then, it reports the old
 * status.
 */
export async function settledStatus(
  client: Status,
  { cid, mode, target }: Pick<WaitOptions, 'cid' | 'mode' | 'target'>,
  watch = realStopwatch,
): Promise<GlobalPinInfo> {
  const end = watch.elapsed() + SETTLE_MS
  for (;;) {
    const info = await client.status(cid, { mode })
    const isSettled = info.peerMap.values().every(({ status }) => SETTLED[target].has(status))
    if (isSettled || watch.elapsed() >= end) return info
    await watch.pause(SETTLE_POLL_MS)
  }
}
