import type { NodeId, RaftTransport } from '@cluster/raft'

/** Holds back raft messages until the gate is opened. Closing the gate disconnects this peer from raft permanently. */
export class TransportGate {
  /** Pass this to the raft node instead of the original transport. */
  readonly transport: RaftTransport
  readonly #inner: RaftTransport
  readonly #decided = Promise.withResolvers<void>()
  #state: 'held' | 'open' | 'closed' = 'held'
  #distrusts: (peer: NodeId) => boolean = () => false
  #stopping: Promise<void> | undefined

  constructor(inner: RaftTransport) {
    this.#inner = inner
    const later = async <T>(run: () => T | Promise<T>): Promise<T | undefined> => {
      await this.#decided.promise
      return this.#state === 'open' ? run() : undefined
    }
    this.transport = {
      onRequest: (handler) =>
        inner.onRequest((request, payload) => {
          const handle = () => (this.#distrusts(request.from) ? Promise.resolve(undefined) : handler(request, payload))
          return this.#state === 'open' ? handle() : later(handle)
        }),
      onResponse: (listener) => inner.onResponse(listener),
      onUnreachable: (listener) => inner.onUnreachable(listener),
      onDisconnected: (listener) => inner.onDisconnected(listener),
      start: () => inner.start(),
      send: (request) => (this.#state === 'open' ? inner.send(request) : void later(() => inner.send(request))),
      sendSnapshot: (request, source, options) => {
        // Raft sends a snapshot only to a peer that has replied, so by now the gate has been opened or closed. If it is
        // closed, pass an aborted signal. The inner transport then sends nothing and only closes `source`.
        const signal = this.#state === 'open' ? options?.signal : AbortSignal.abort()
        inner.sendSnapshot(request, source, signal && { signal })
      },
      stop: () => this.close(),
    }
  }

  /**
   * Lets raft messages through, including those that were held back, except for the requests of a peer while `distrusts`
   * returns true for it. Does nothing after `close`.
   */
  open(distrusts: (peer: NodeId) => boolean): void {
    this.#distrusts = distrusts
    if (this.#state === 'held') this.#state = 'open'
    this.#decided.resolve()
  }

  /** Disconnects raft permanently, and aborts any snapshot transfer in progress. */
  close(): Promise<void> {
    this.#state = 'closed'
    this.#decided.resolve()
    this.#stopping ??= this.#inner.stop()
    return this.#stopping
  }
}
