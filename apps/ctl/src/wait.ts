import {
  type CidText,
  distinctReplicas,
  type GlobalPinInfo,
  isEverywhere,
  type Pin,
  type PinRequest,
  TrackerStatus,
} from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { Deadline, systemClock } from '@cluster/runtime'
import { ClientError, EXIT } from './client-error.ts'
import { escapeForTerminal } from './format/escape.ts'

const POLL_MS = 250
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
  /** How many peers must have the status. 0 or less means all. */
  limit: number
  /** Milliseconds. 0 means no limit. */
  timeoutMs: number
  /** Whether a wait for all peers leaves out those that cannot be reached. */
  skipsUnreachable?: boolean
  /** Called after each request. */
  onProgress?: (reached: number, wanted: number) => void
}

type Status = Pick<RestClient, 'status'>

const FAILED: ReadonlySet<TrackerStatus> = new Set([
  TrackerStatus.undefined,
  TrackerStatus.clusterError,
  TrackerStatus.pinError,
  TrackerStatus.unpinError,
])

/**
 * Waits until enough peers have the status (docs/internals/go/cli.md#waiting-for-a-status). Throws ClientError if a peer reports
 * an error, or on timeout.
 */
export const waitForStatus = (client: Status, options: WaitOptions, watch = realStopwatch): Promise<GlobalPinInfo> =>
  poll(options.timeoutMs, watch, async (signal) => {
    const info = await client.status(options.cid, { signal, mode: options.mode })
    const { reached, wanted } = progressOf(info, options)
    if (reached >= wanted) return info
    options.onProgress?.(reached, wanted)
    return undefined
  })

/** Waits until a pin request is pinned. Throws ClientError if it fails, or on timeout. */
export const waitForRequest = (
  client: Pick<RestClient, 'request'>,
  { id }: PinRequest,
  timeoutMs: number,
): Promise<PinRequest> =>
  poll(timeoutMs, realStopwatch, async (signal) => {
    const request = await client.request(id, { signal })
    if (request.status === 'failed') throw waitError('pinned', request.error ?? '')
    return request.status === 'pinned' ? request : undefined
  })

const UNDER_WAY = TrackerStatus.pinQueued | TrackerStatus.pinning | TrackerStatus.unpinQueued | TrackerStatus.unpinning

/** The number of peers that are pinning or unpinning a CID, or are about to. */
export const busyPeers = ({ peerMap }: GlobalPinInfo): number =>
  [...peerMap.values()].filter(({ status }) => status & UNDER_WAY).length

export const hasFailed = ({ peerMap }: GlobalPinInfo): boolean =>
  peerMap.values().some(({ status }) => FAILED.has(status) || status === TrackerStatus.unexpectedlyUnpinned)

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

/** Calls `check` until it has a result. A `timeoutMs` of 0 means no limit. */
export async function poll<T>(
  timeoutMs: number,
  watch: Stopwatch,
  check: (signal: AbortSignal | undefined) => Promise<T | undefined>,
): Promise<T> {
  const end = timeoutMs > 0 ? watch.elapsed() + timeoutMs : Number.POSITIVE_INFINITY
  const timedOut = () => new ClientError('waiting for pin status', 'context deadline exceeded', EXIT.waitTimeout)
  for (;;) {
    // The contacted peer may hang, so each request has a timeout.
    using limit = new Deadline(systemClock, timeoutMs > 0 ? Math.max(end - watch.elapsed(), MIN_REQUEST_MS) : 0)
    const result = await check(limit.signal).catch((err: unknown) => {
      throw limit.hasPassed && !(err instanceof ClientError) ? timedOut() : err
    })
    if (result !== undefined) return result
    const left = end - watch.elapsed()
    if (left <= 0) throw timedOut()
    await watch.pause(Math.min(POLL_MS, left))
  }
}

/** The first line is Go's. */
const waitError = (target: WaitOptions['target'], cause: string): ClientError =>
  new ClientError(
    'waiting for pin status',
    `error has occurred while attempting to reach status: ${target}${cause === '' ? '' : `\nCause: ${escapeForTerminal(cause)}`}`,
  )

function progressOf(info: GlobalPinInfo, options: WaitOptions): { reached: number; wanted: number } {
  const { target, limit, skipsUnreachable } = options
  const reachable = new Map([...info.peerMap].filter(([, { status }]) => status !== TrackerStatus.clusterError))
  const peerMap = skipsUnreachable && limit <= 0 && reachable.size > 0 ? reachable : info.peerMap
  const statuses = [...peerMap.values()].map(({ status }) => status)
  const failed = peerMap.values().find(({ status }) => FAILED.has(status))
  if (failed !== undefined) throw waitError(target, failed.error)
  const atTarget = statuses.filter((status) => status === TrackerStatus[target]).length
  const wanted = Math.min(limit, statuses.length)
  if (limit > 0 && target === 'unpinned') return { reached: atTarget, wanted }
  if (limit > 0) {
    const holders = [...peerMap].filter(([, { status }]) => status === TrackerStatus.pinned)
    const counted = distinctReplicas(holders, ([, { ipfsPeerId }]) => ipfsPeerId)
    const isOver = statuses.every((status) => status === TrackerStatus.pinned || status === TrackerStatus.remote)
    const [sharer] = holders.find((holder) => !counted.includes(holder)) ?? []
    if (isOver && counted.length < wanted && sharer !== undefined)
      throw waitError(
        target,
        `only ${counted.length} of ${wanted} replicas exist: ${sharer} uses the same IPFS node as another peer. Give each peer its own node`,
      )
    return { reached: counted.length, wanted }
  }
  const remote = statuses.filter((status) => target === 'pinned' && status === TrackerStatus.remote).length
  return { reached: atTarget + remote, wanted: statuses.length }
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
    const isSettled = [...info.peerMap.values()].every(({ status }) => SETTLED[target].has(status))
    if (isSettled || watch.elapsed() >= end) return info
    await watch.pause(SETTLE_POLL_MS)
  }
}

/** How many peers must hold a pin before it counts as pinned. */
export const pinnedLimit = (pin: Pick<Pin, 'allocations' | 'replicationFactorMin'>): number =>
  isEverywhere(pin) ? 0 : pin.replicationFactorMin
