import type { RaftTransport } from '@cluster/raft'

/** Holds back the messages of raft until it is opened, and cuts raft off for good when it is closed. */
export class TransportGate {
  /** To be given to the raft node instead of the original transport. */
  readonly transport: RaftTransport
  readonly #inner: RaftTransport
  readonly #decided = Promise.withResolvers<void>()
  #state: 'held' | 'open' | 'closed' = 'held'
  #stopping: Promise<void> | undefined

  constructor(inner: RaftTransport) {
    this.#inner = inner
    const later = async <T>(run: () => T | Promise<T>): Promise<T | undefined> => {
      await this.#decided.promise
      return this.#state === 'open' ? run() : undefined
    }
    this.transport = {
      onRequest: (handler) =>
        inner.onRequest((request, payload) =>
          this.#state === 'open' ? handler(request, payload) : later(() => handler(request, payload)),
        ),
      onResponse: (listener) => inner.onResponse(listener),
      onUnreachable: (listener) => inner.onUnreachable(listener),
      onDisconnected: (listener) => inner.onDisconnected(listener),
      start: () => inner.start(),
      send: (request) => (this.#state === 'open' ? inner.send(request) : void later(() => inner.send(request))),
      sendSnapshot: (request, source, options) => {
        // Raft sends one only to a peer that has answered, so never while it is held. The transport closes `source`.
        const signal = this.#state === 'open' ? options?.signal : AbortSignal.abort()
        inner.sendSnapshot(request, source, signal && { signal })
      },
      stop: () => this.close(),
    }
  }

  /** Does nothing after `close`. */
  open(): void {
    if (this.#state === 'held') this.#state = 'open'
    this.#decided.resolve()
  }

  /** Also ends a snapshot that is being sent. */
  close(): Promise<void> {
    this.#state = 'closed'
    this.#decided.resolve()
    this.#stopping ??= this.#inner.stop()
    return this.#stopping
  }
}
