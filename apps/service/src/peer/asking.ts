import type { Clock, PeerId, Timer } from '@cluster/interface'
import type { StartStep } from '@cluster/raft'
import type { LogStatuses } from './log-statuses.ts'
import type { Network } from './network.ts'

/** Milliseconds between two checks which peers can be asked. New connections and answers are noticed at once. */
const LOOK_MS = 200
/** Milliseconds until a peer that has answered is asked again. Its answer changes only if it gets a log. */
const AGAIN_MS = 2_000

/** The final decisions for a peer without a log. `go-on` is only for peers with a log, and `ask` is not final. */
export type Decided = Exclude<StartStep, { type: 'ask' | 'go-on' }>

export interface AskingDeps {
  readonly standings: LogStatuses
  readonly network: Pick<Network, 'host' | 'connections'>
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** Asks other peers about their logs until `decide` gives a final decision. Rejects with the reason of the signal. */
export async function askUntilDecided(
  { standings, network, clock, signal }: AskingDeps,
  decide: () => StartStep,
): Promise<Decided> {
  const decided = Promise.withResolvers<Decided>()
  const stop = new AbortController()
  const ended = AbortSignal.any([signal, stop.signal])
  /** The peers that are being asked, or were asked a moment ago. */
  const resting = new Set<PeerId>()
  let timer: Timer | undefined
  const ask = async (peer: PeerId) => {
    resting.add(peer)
    const restMs = await standings.ask(peer, ended).then(
      () => AGAIN_MS,
      () => LOOK_MS,
    )
    if (!ended.aborted) clock.schedule(restMs, () => resting.delete(peer))
  }
  const look = () => {
    if (ended.aborted) return
    const step = decide()
    if (step.type === 'go-on') return
    if (step.type !== 'ask') {
      decided.resolve(step)
      return
    }
    for (const peer of step.whom) if (!resting.has(peer) && network.connections.isConnected(peer)) void ask(peer)
  }
  const repeat = () => {
    look()
    timer = clock.schedule(LOOK_MS, repeat)
  }
  const onAbort = () => decided.reject(signal.reason)
  const forget = standings.onHeard(look)
  network.host.addEventListener('peer:connect', look)
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    signal.throwIfAborted()
    repeat()
    return await decided.promise
  } finally {
    stop.abort()
    timer?.cancel()
    forget()
    network.host.removeEventListener('peer:connect', look)
    signal.removeEventListener('abort', onAbort)
  }
}
