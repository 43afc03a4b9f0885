import {
  type AbortOptions,
  type CidText,
  type Clock,
  errorText,
  type PeerId,
  type PinInfo,
  replicaOf,
  STATUS_NAMES,
  TrackerStatus,
  type UnixNanos,
} from '@cluster/interface'
import { callAll, REPLICA_TIMEOUTS, type Reply, replicaPolls } from '@cluster/runtime'
import type { Probe } from './probe.ts'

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

export async function awaitPinned(
  probe: Pick<Probe, 'status'>,
  clock: Clock,
  { cid, since, peers, full = [], isEnough }: Wait,
  signal: AbortSignal,
): Promise<Waited> {
  const start = clock.monotonic()
  const statusOn = (peer: PeerId, to: AbortOptions) => probe.status(peer, cid, to)
  const pinned: PeerId[] = []
  const lacking = new Map(peers.map((peer) => [peer, 'it has not answered']))
  for await (const _ of replicaPolls(clock, signal)) {
    const waited = clock.monotonic() - start
    const awaited: PeerId[] = []
    for await (const reply of callAll([...lacking.keys()], statusOn, { signal, clock })) {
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
    if (awaited.length === 0 || !isEnough([...pinned, ...awaited])) break
  }
  return { pinned, lacking }
}

/** The status of a peer, and for how long it may show that before the wait gives up on it. */
function fetchOf(
  reply: Reply<PinInfo>,
  since: UnixNanos | undefined,
  isFull: boolean,
): 'pinned' | { text: string; timeoutMs: number } {
  if ('error' in reply) return { text: errorText(reply.error), timeoutMs: REPLICA_TIMEOUTS.unreachable }
  const { status, error } = reply.value
  const { state } = replicaOf(reply.peer, reply.value, since)
  if (state === 'pinned') return state
  const text = `${STATUS_NAMES[status]}${error && `: ${error}`}`
  if (state === 'unreachable') return { text: error || text, timeoutMs: 0 }
  if (isFull) return { text, timeoutMs: state === 'failed' ? 0 : REPLICA_TIMEOUTS.failed }
  return { text, timeoutMs: REPLICA_TIMEOUTS[status === TrackerStatus.remote ? 'failed' : state] }
}
