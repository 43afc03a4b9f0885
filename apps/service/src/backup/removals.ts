/** Tells a pin, a version or an object that was removed on purpose from one that is lost. */

import { type RequestRecord, scanHistory } from '@cluster/accounts'
import type { Line } from '@cluster/core'
import type { CidText, Clock, ClusterApi, ConsensusSession } from '@cluster/interface'

export interface RemovalDeps {
  readonly cluster: Required<Pick<ClusterApi, 'history'>>
  readonly session: Pick<ConsensusSession, 'accountLog'>
  readonly clock: Clock
}

/** The pause between two readings of the history grows with its size, so that their cost stays constant. */
const PAUSE_MS = 1_000
const PAUSE_MS_PER_ENTRY = 10

/** A version that was renamed has another ID, but keeps its time. */
const keyOf = ({ account, cid, createdAt }: RequestRecord): string => `${account} ${cid} ${createdAt}`

export class Removals {
  readonly #deps: RemovalDeps
  /** The latest timestamp that each unpinned CID has had. */
  #pins = new Map<CidText, bigint>()
  #requests = new Set<string>()
  #staleAt = Number.NEGATIVE_INFINITY

  constructor(deps: RemovalDeps) {
    this.#deps = deps
  }

  /** For a line that the state lacks. The removal of an earlier write of a pin does not count. */
  async includes(line: Line, signal: AbortSignal): Promise<boolean> {
    if (this.#deps.clock.monotonic() >= this.#staleAt) await this.#read(signal)
    if ('request' in line) return this.#requests.has(keyOf(line.request))
    return 'pin' in line && (this.#pins.get(line.pin.cid) ?? -1n) >= (line.pin.timestamp ?? 0n)
  }

  async #read(signal: AbortSignal): Promise<void> {
    const { cluster, session, clock } = this.#deps
    const [pins, requests] = [new Map<CidText, bigint>(), new Set<string>()]
    let count = 0
    for await (const entries of cluster.history({ signal })) {
      count += entries.length
      for (const { change, pin } of entries) {
        const { cid, timestamp = 0n } = pin
        if (change === 'unpin' && timestamp > (pins.get(cid) ?? -1n)) pins.set(cid, timestamp)
      }
    }
    // The history of the administrators lacks what the accounts have removed themselves.
    for await (const entries of session.accountLog ? scanHistory(session.accountLog.rows, {}, { signal }) : []) {
      count += entries.length
      for (const { former } of entries) if (former.request !== undefined) requests.add(keyOf(former.request))
    }
    this.#pins = pins
    this.#requests = requests
    this.#staleAt = clock.monotonic() + PAUSE_MS + count * PAUSE_MS_PER_ENTRY
  }
}
