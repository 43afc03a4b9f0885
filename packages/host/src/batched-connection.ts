import type { AbortOptions, ConnectionProtector, Logger, MessageStream, MultiaddrConnection } from '@libp2p/interface'
import { AbstractMultiaddrConnection } from '@libp2p/utils'
import type { StreamCipher } from './xsalsa20.ts'

/**
 * The `connectionProtector` for a node outside a private network. It changes no byte, and only coalesces writes, as
 * `privateNetwork` does. Without it, each noise message takes four or five system calls, one for each of its parts.
 */
export const batchedWrites = (): (() => ConnectionProtector) => () => ({
  async protect(connection) {
    assertConnection(connection)
    return new BatchedConnection(connection, connection.log)
  },
})

export function assertConnection(stream: MessageStream): asserts stream is MultiaddrConnection {
  if (!('remoteAddr' in stream)) throw new TypeError('only a connection can be protected, not a stream')
}

interface Ciphers {
  readonly outgoing: StreamCipher
  readonly incoming: StreamCipher
}

/**
 * Runs a function with stack traces disabled, to save CPU time. libp2p-noise detects the end of each packet by throwing
 * and catching a RangeError. Capturing the stack of that error takes a tenth of the processing time of a small message.
 * As a side effect, other errors created inside `run` have no stack either. That rarely matters, because most protocol
 * handlers are called after `run` has returned.
 */
function withoutStacks(run: () => void): void {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    run()
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

/** Maximum bytes batched within one event-loop iteration. A full batch is sent immediately. */
const BATCH_BYTES = 256 * 1024
/**
 * Yield to the event loop after receiving this many bytes. Node otherwise reads 2 MiB in one go, which takes up to 10
 * ms to process.
 */
const YIELD_BYTES = 512 * 1024

/**
 * Coalesces all writes of one event-loop iteration into a single write at its end. A busy peer sends many small
 * messages per iteration, and each would otherwise cost a system call here and an event on the remote side. In a
 * private network, it also applies the ciphers.
 */
export class BatchedConnection extends AbstractMultiaddrConnection {
  readonly #inner: MultiaddrConnection
  readonly #ciphers: Ciphers | undefined
  #batch: Uint8Array[] = []
  #batchBytes = 0
  #receivedBytes = 0

  constructor(inner: MultiaddrConnection, logger: Logger, ciphers?: Ciphers) {
    super({ remoteAddr: inner.remoteAddr, direction: inner.direction, log: logger })
    this.#inner = inner
    this.#ciphers = ciphers
    inner.addEventListener('message', ({ data }) => {
      // Nothing else uses these bytes, so they can be decrypted in place.
      for (const part of data instanceof Uint8Array ? [data] : data) {
        ciphers?.incoming(part, part)
        withoutStacks(() => this.onData(part))
      }
      this.#receivedBytes += data.byteLength
      if (this.#receivedBytes >= YIELD_BYTES) this.#yieldToEventLoop()
    })
    inner.addEventListener('drain', () => this.onMuxerDrain())
    inner.addEventListener('close', ({ error, local }) => {
      if (error === undefined) this.onTransportClosed()
      else if (local === true) this.abort(error)
      else this.onRemoteReset()
    })
  }

  #yieldToEventLoop(): void {
    this.#receivedBytes = 0
    if (this.#inner.status !== 'open') return
    this.#inner.pause()
    setImmediate(() => {
      // Resume reading, unless the connection has closed or its reader has paused it in the meantime.
      if (this.#inner.status === 'open' && this.readStatus !== 'paused') this.#inner.resume()
    })
  }

  override sendData(data: Iterable<Uint8Array> & { readonly byteLength: number }) {
    if (this.#batchBytes === 0) setImmediate(() => this.#flush())
    this.#batch.push(...data)
    this.#batchBytes += data.byteLength
    if (this.#batchBytes >= BATCH_BYTES) this.#flush()
    return { sentBytes: data.byteLength, canSendMore: !this.#inner.writableNeedsDrain }
  }

  /** Sends the batched writes. It encrypts a copy, because the callers may still need their buffers. */
  #flush(): void {
    if (this.#batchBytes === 0 || this.#inner.status !== 'open') return
    const out = Buffer.concat(this.#batch, this.#batchBytes)
    this.#ciphers?.outgoing(out, out)
    this.#batch = []
    this.#batchBytes = 0
    this.#inner.send(out)
  }

  override async sendClose(options?: AbortOptions): Promise<void> {
    this.#flush()
    await this.#inner.close(options)
  }

  override sendReset(err: Error): void {
    this.#inner.abort(err)
  }

  override sendPause(): void {
    this.#inner.pause()
  }

  override sendResume(): void {
    this.#inner.resume()
  }
}
