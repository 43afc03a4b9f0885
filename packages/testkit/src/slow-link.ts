import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer, type Server, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

export interface SlowLinkOptions {
  /** Bandwidth limit per connection and direction. Default: unlimited. */
  bytesPerSecond?: number
  /** One-way latency, in addition to the delay caused by `bytesPerSecond`. Default: 0. */
  delayMs?: number
}

/**
 * The shortest time that the proxy sleeps to limit bandwidth. Shorter delays are added up first, because a timer per
 * chunk would make the link too slow.
 */
const SLICE_MS = 20

/** A TCP proxy to a loopback port that simulates limited bandwidth and latency. */
export class SlowLink implements AsyncDisposable {
  readonly #server: Server
  readonly #options: SlowLinkOptions
  readonly #sockets = new Set<Socket>()
  /** Total bytes transferred in both directions. */
  bytes = 0

  private constructor(server: Server, options: SlowLinkOptions) {
    this.#server = server
    this.#options = options
  }

  static async to(port: number, options: SlowLinkOptions): Promise<SlowLink> {
    // Keep the proxy transparent: each direction closes independently, and small writes are not delayed.
    const plain = { allowHalfOpen: true, noDelay: true }
    const server = createServer(plain)
    const link = new SlowLink(server, options)
    server.on('connection', (near) => {
      const far = createConnection({ ...plain, port, host: '127.0.0.1' })
      for (const socket of [near, far]) {
        link.#sockets.add(socket)
        // Ignore the event here, since `#forward` handles connection errors.
        socket.on('error', () => undefined)
        socket.on('close', () => link.#sockets.delete(socket))
      }
      link.#forward(near, far)
      link.#forward(far, near)
    })
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return link
  }

  /** The number of open connections. */
  get connections(): number {
    return Math.floor(this.#sockets.size / 2)
  }

  get port(): number {
    // `address()` never returns a string for a TCP server.
    return (this.#server.address() as AddressInfo).port
  }

  /** Forwards data from one socket to the other. A close or an error is forwarded with the same latency as the data. */
  async #forward(from: Socket, to: Socket): Promise<void> {
    const { delayMs = 0 } = this.#options
    try {
      await this.#forwardBytes(from, to)
      setTimeout(() => to.end(), delayMs)
    } catch {
      setTimeout(() => to.resetAndDestroy(), delayMs)
    }
  }

  async #forwardBytes(from: Socket, to: Socket): Promise<void> {
    const { bytesPerSecond = Number.POSITIVE_INFINITY, delayMs = 0 } = this.#options
    let freeAt = 0
    for await (const chunk of from.iterator({ destroyOnReturn: false })) {
      this.bytes += chunk.length
      freeAt = Math.max(freeAt, performance.now()) + (chunk.length / bytesPerSecond) * 1_000
      const waitMs = freeAt - performance.now()
      if (waitMs >= SLICE_MS) await sleep(waitMs)
      // Timers with equal delays fire in scheduling order, so the bytes stay in order.
      setTimeout(() => to.write(chunk), delayMs)
      if (to.writableNeedDrain) await once(to, 'drain')
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server, 'close')
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
    await closed
  }
}
