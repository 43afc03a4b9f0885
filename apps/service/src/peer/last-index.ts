import type { PeerId } from '@cluster/interface'
import type { RaftTransport } from '@cluster/raft'

/**
 * Raft numbers its requests from 1. Starting far above that keeps a late response from being mistaken for a response to
 * raft.
 */
const FIRST_ID = 2 ** 40

/**
 * Probes the last log index of a peer that does not support `Consensus.Standing`, by sending it a raft append with term
 * 0. Any peer with a peerset has a higher term, so it rejects the append without side effects, and its response
 * contains the last index. The probe borrows the transport before raft starts using it.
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
   * Only for peers that have a peerset. Returns undefined if there is no response or raft already uses the transport.
   */
  async ask(peer: PeerId): Promise<number | undefined> {
    if (this.#isClosed) return undefined
    const id = ++this.#lastId
    const result = new Promise<number | undefined>((resolve) => this.#waiting.set(id, resolve))
    const emptyAppend = { term: 0, prevIndex: 0, prevTerm: 0, entries: [], commit: 0 }
    this.#transport.send({ type: 'append', id, from: this.#self, to: peer, ...emptyAppend })
    return result
  }

  /** Call this before raft starts using the transport. */
  end(): void {
    this.#isClosed = true
    for (const id of this.#waiting.keys()) this.#settle(id, undefined)
  }

  #settle(id: number, index: number | undefined): void {
    this.#waiting.get(id)?.(index)
    this.#waiting.delete(id)
  }
}
