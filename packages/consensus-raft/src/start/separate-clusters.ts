import {
  type Alert,
  ClusterError,
  isClusterError,
  type PeerId,
  type PinsetDifference,
  type Startable,
} from '@cluster/interface'
import type { LogStatus } from '@cluster/raft'
import { alertOf, callAll, type Loop, Workers } from '@cluster/runtime'
import type { StartDeps } from './deps.ts'
import { membersOf } from './named-peers.ts'

const INTERVAL_MS = 15_000
/** A finding ends when the other peer has been silent for this long. */
const TTL_MS = 4 * INTERVAL_MS
/** Any peer with the cluster secret can send a status. */
const FOUND_MAX = 100

type Deps = Pick<StartDeps, 'self' | 'namedPeers' | 'logStatuses' | 'workers' | 'clock' | 'logger'>

/**
 * Reports a peer that runs another cluster, although one of the two names the other. The peer that has the name asks
 * for the other's log status, and so sends its own. Both sides therefore notice, and both stay in service.
 */
export class SeparateClusters implements Startable {
  readonly #deps: Deps
  readonly #own: () => LogStatus
  readonly #loop: Loop
  readonly #found = new Map<PeerId, { readonly alert: Alert; readonly heardAt: number }>()
  #unsubscribe = () => {}

  /** `inPeerstore` are the peers that were in the peerstore file, but are not members. */
  constructor(deps: Deps, own: () => LogStatus, inPeerstore: readonly PeerId[]) {
    this.#deps = deps
    this.#own = own
    const named = [...new Set([...(deps.namedPeers ?? []), ...inPeerstore])]
    const run = (signal: AbortSignal) => this.#ask(named, signal)
    const { workers = new Workers(deps) } = deps
    this.#loop = workers.add({
      name: 'looking for separate clusters',
      logger: deps.logger,
      intervalMs: INTERVAL_MS,
      run,
    })
  }

  /** The two logs have nothing in common, so they differ from the start. */
  addTo<Status extends { readonly differsFrom?: readonly PinsetDifference[] }>(status: Status): Status {
    if (this.#found.size === 0) return status
    const found = [...this.#found.keys()].map((peer) => ({ peer, index: 0 }))
    return {
      ...status,
      differsFrom: [...(status.differsFrom ?? []).filter(({ peer }) => !this.#found.has(peer)), ...found],
    }
  }

  get alerts(): readonly Alert[] {
    return [...this.#found.values()].map(({ alert }) => alert)
  }

  start(): Promise<void> {
    // Only a peer that runs raft says whether it has a leader. Any other may be about to give up its log, and join.
    this.#unsubscribe = this.#deps.logStatuses.onStatus((from, theirs) =>
      theirs.hasLeader === undefined ? undefined : this.#check(from, theirs),
    )
    return this.#loop.start()
  }

  stop(): Promise<void> {
    this.#unsubscribe()
    return this.#loop.stop()
  }

  async #ask(named: readonly PeerId[], signal: AbortSignal): Promise<undefined> {
    const { self, logStatuses, clock } = this.#deps
    const own = this.#ownStatus()
    if (own?.log !== 'member') return
    const members = new Set([self, ...membersOf(own)])
    for (const [peer, { heardAt }] of this.#found)
      if (members.has(peer) || clock.monotonic() - heardAt > TTL_MS) this.#found.delete(peer)
    const others = named.filter((peer) => !members.has(peer))
    // A peer that does not answer is asked again in the next round.
    for await (const answer of callAll(others, (peer, call) => logStatuses.ask(peer, call.signal), { clock, signal }))
      if ('value' in answer && !answer.value.supportsLogStatus) this.#check(answer.peer, answer.value.status)
  }

  #check(peer: PeerId, theirs: LogStatus): void {
    const { self, clock, logger } = this.#deps
    const own = this.#ownStatus()
    if (own === undefined || !areSeparate({ id: self, ...own }, { id: peer, ...theirs })) {
      this.#found.delete(peer)
      return
    }
    const known = this.#found.get(peer)
    if (known === undefined && this.#found.size >= FOUND_MAX) return
    const alert = known?.alert ?? alertOf({ name: 'two_histories', peer, value: 'runs a separate cluster' }, clock)
    this.#found.set(peer, { alert, heardAt: clock.monotonic() })
    if (known !== undefined) return
    const { message, fix } = new ClusterError('PINSETS_DIFFER', { peer: self, other: peer, index: 0 })
    logger.error(`${message}. Fix: ${fix}`)
  }

  /** Undefined once raft has failed. */
  #ownStatus(): LogStatus | undefined {
    try {
      return this.#own()
    } catch (err) {
      if (isClusterError(err)) return undefined
      throw err
    }
  }
}

/** If either peer lists the other, they have a common past, which the comparison of pinsets covers. */
function areSeparate(a: LogStatus & { id: PeerId }, b: LogStatus & { id: PeerId }): boolean {
  const [ofA, ofB] = [membersOf(a), membersOf(b)]
  if (a.log !== 'member' || b.log !== 'member' || ofA.includes(b.id) || ofB.includes(a.id)) return false
  // Go peers report no cluster ID.
  return a.group === undefined || b.group === undefined ? !ofA.some((id) => ofB.includes(id)) : a.group !== b.group
}
