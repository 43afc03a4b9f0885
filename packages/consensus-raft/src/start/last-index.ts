import type { PeerId } from '@cluster/interface'
import type { RaftTransport } from '@cluster/raft'

/**
 * The request id of the first probe. Raft later uses the same transport and numbers its own requests from 1. Probe ids
 * are far higher, so that raft cannot confuse a late probe response with a response to one of its own requests.
 */
const FIRST_ID = 2 ** 40

/**
 * Finds out the last log index of a remote peer that does not support the log status RPC (`Consensus.Standing`). The
 * probe is a raft append request with term 0. A remote peer that has a peerset has a higher term, so it rejects the
 * request without side effects, and its rejection contains its last log index. Probes use the raft transport, so they
 * only work before the local raft node starts.
 */
export class LastIndexes {
  readonly #self: PeerId
  readonly #transport: RaftTransport
  readonly #waiting = new Map<number, (index: number | undefined) => void>()
  #lastId = FIRST_ID
  #isClosed = false

  constructor(self: PeerId, transport: RaftTransport) {
    this.#self = self
    this.#transport = transport
    transport.onResponse((response) =>
      this.#settle(response.id, response.type === 'append-response' ? response.lastIndex : undefined),
    )
    transport.onUnreachable((_, id) => this.#settle(id, undefined))
  }

  /**
   * Returns the last log index of `peer`, which must already have a peerset. Returns undefined if `peer` does not
   * respond, or if the local raft node has taken over the transport.
   */
  async ask(peer: PeerId): Promise<number | undefined> {
    if (this.#isClosed) return undefined
    const id = ++this.#lastId
    const result = new Promise<number | undefined>((resolve) => this.#waiting.set(id, resolve))
    const emptyAppend = { term: 0, prevIndex: 0, prevTerm: 0, entries: [], commit: 0 }
    this.#transport.send({ type: 'append', id, from: this.#self, to: peer, ...emptyAppend })
    return result
  }

  /** Stops probing. Call this before raft starts using the transport. */
  end(): void {
    this.#isClosed = true
    for (const id of this.#waiting.keys()) this.#settle(id, undefined)
  }

  #settle(id: number, index: number | undefined): void {
    this.#waiting.get(id)?.(index)
    this.#waiting.delete(id)
  }
}
