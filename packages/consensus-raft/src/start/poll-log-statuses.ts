import type { Clock, PeerId, PeerNetwork, Timer } from '@cluster/interface'
import type { StartStep } from '@cluster/raft'
import type { LogStatuses } from '../membership/log-statuses.ts'

/** How often to check for peers that can be queried. New connections and replies trigger a check immediately. */
const POLL_MS = 200
/**
 * Delay before a peer that has replied is asked for its log status again. The delay can be long, because the status
 * only changes when that peer gets a raft log.
 */
const REQUERY_MS = 2_000

/**
 * The ways in which a peer without a log can start. Two `StartStep` types are excluded: `go-on` (resume), which needs a
 * log, and `ask`, which means that there is no decision yet.
 */
export type Decided = Exclude<StartStep, { type: 'ask' | 'go-on' }>

export interface PollDeps {
  readonly logStatuses: LogStatuses
  readonly network: Pick<PeerNetwork, 'connections'>
  readonly clock: Clock
  readonly signal: AbortSignal
}

/**
 * Polls other peers for their log status until `decide` returns a final decision. That includes the peers that have
 * replied, since they may elect a leader while the missing ones stay down. Rejects if the signal aborts.
 */
export async function pollUntilDecided(
  { logStatuses, network, clock, signal }: PollDeps,
  decide: () => StartStep,
): Promise<Decided> {
  const decided = Promise.withResolvers<Decided>()
  const stop = new AbortController()
  const done = AbortSignal.any([signal, stop.signal])
  /** Peers with a request in flight or in their retry delay. */
  const throttled = new Set<PeerId>()
  let timer: Timer | undefined
  const ask = async (peer: PeerId) => {
    throttled.add(peer)
    const delayMs = await logStatuses.ask(peer, done).then(
      () => REQUERY_MS,
      () => POLL_MS,
    )
    if (!done.aborted) clock.schedule(delayMs, () => throttled.delete(peer))
  }
  const check = () => {
    if (done.aborted) return
    const step = decide()
    if (step.type === 'go-on') return
    if (step.type !== 'ask') {
      decided.resolve(step)
      return
    }
    const peers = new Set([...step.whom, ...logStatuses.received.keys()])
    for (const peer of peers) if (!throttled.has(peer) && network.connections.isConnected(peer)) void ask(peer)
  }
  const repeat = () => {
    check()
    timer = clock.schedule(POLL_MS, repeat)
  }
  const onAbort = () => decided.reject(signal.reason)
  const unsubscribe = logStatuses.onStatus(check)
  const unsubscribeConnect = network.connections.onConnect(check)
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    signal.throwIfAborted()
    repeat()
    return await decided.promise
  } finally {
    stop.abort()
    timer?.cancel()
    unsubscribe()
    unsubscribeConnect()
    signal.removeEventListener('abort', onAbort)
  }
}
