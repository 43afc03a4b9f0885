import {
  type AbortOptions,
  type CidText,
  errorText,
  type PeerId,
  type PinInfo,
  replicaOf,
  STATUS_NAMES,
  TrackerStatus,
  type UnixNanos,
} from '@cluster/interface'
import { callAll, pause, type Reply } from '@cluster/runtime'
import type { Job } from './job.ts'

/** How long the pin may take to reach a peer and leave its queue. Once it runs, the peer's `pin_timeout` applies. */
const START_TIMEOUT_MS = 300_000
/** A peer may still report the error of an earlier attempt until the new pin reaches it. */
const ERROR_TIMEOUT_MS = 10_000
const POLL_MIN_MS = 25
const POLL_MAX_MS = 1_000

export interface Wait {
  readonly cid: CidText
  /** When the pin was written, if a peer may still report an older one of the CID. */
  readonly since?: UnixNanos | undefined
  readonly peers: readonly PeerId[]
  /** Those of them that cannot fetch the content, and get only the time to confirm that they have it. */
  readonly full?: readonly PeerId[]
  /** Whether the pins of these peers would end the wait. */
  isEnough(pinned: readonly PeerId[]): boolean
}

export interface Waited {
  readonly pinned: readonly PeerId[]
  /** The last status of each of the other peers. */
  readonly lacking: ReadonlyMap<PeerId, string>
}

/** Resolves when enough of the peers have pinned a CID, or when too few of them are going to. */
export async function awaitPinned(
  { deps: { self, tracker, remote, clock }, signal }: Job,
  { cid, since, peers, full = [], isEnough }: Wait,
): Promise<Waited> {
  const start = clock.monotonic()
  const statusOn = (peer: PeerId, to: AbortOptions) =>
    peer === self ? tracker.status(cid, to) : remote.status(peer, cid, to)
  const pinned: PeerId[] = []
  const lacking = new Map(peers.map((peer) => [peer, 'it has not answered']))
  for (let interval = POLL_MIN_MS; ; interval = Math.min(2 * interval, POLL_MAX_MS)) {
    const waited = clock.monotonic() - start
    const awaited: PeerId[] = []
    const ask = callAll([...lacking.keys()], statusOn, { signal, clock })
    for await (const reply of ask) {
      const { peer } = reply
      const fetch = fetchOf(reply, since, full.includes(peer))
      if (fetch !== 'pinned') {
        lacking.set(peer, fetch.text)
        if (waited < fetch.timeoutMs) awaited.push(peer)
        continue
      }
      pinned.push(peer)
      lacking.delete(peer)
      if (isEnough(pinned)) return { pinned, lacking }
    }
    signal.throwIfAborted()
    if (awaited.length === 0 || !isEnough([...pinned, ...awaited])) return { pinned, lacking }
    await pause(clock, interval, signal)
  }
}

/** The status of a peer, and for how long it may show that before the wait gives up on it. */
function fetchOf(
  reply: Reply<PinInfo>,
  since: UnixNanos | undefined,
  isFull: boolean,
): 'pinned' | { text: string; timeoutMs: number } {
  if ('error' in reply) return { text: errorText(reply.error), timeoutMs: ERROR_TIMEOUT_MS }
  const { status, error } = reply.value
  const { state } = replicaOf(reply.peer, reply.value, since)
  if (state === 'pinned') return state
  const text = `${STATUS_NAMES[status]}${error && `: ${error}`}`
  if (state === 'unreachable') return { text: error || text, timeoutMs: 0 }
  if (isFull) return { text, timeoutMs: state === 'failed' ? 0 : ERROR_TIMEOUT_MS }
  if (state === 'pinning') return { text, timeoutMs: Number.POSITIVE_INFINITY }
  return {
    text,
    timeoutMs: state === 'queued' && status !== TrackerStatus.remote ? START_TIMEOUT_MS : ERROR_TIMEOUT_MS,
  }
}
