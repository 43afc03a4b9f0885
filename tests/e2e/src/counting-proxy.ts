import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/** A TCP proxy in front of a loopback port, which counts the bytes that its clients send. */
export class CountingProxy implements AsyncDisposable {
  bytes = 0
  /** Once `bytes` reaches this number, nothing more is forwarded from the connection that has sent the last of them. */
  limit = Number.POSITIVE_INFINITY
  readonly #server = createServer()
  readonly #sockets = new Set<Socket>()

  static async to(port: number): Promise<CountingProxy> {
    const proxy = new CountingProxy()
    proxy.#server.on('connection', (client) => proxy.#forward(client, connect(port, '127.0.0.1')))
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening')
    return proxy
  }

  get host(): string {
    // The cast is safe: the server listens on a TCP port.
    return `/ip4/127.0.0.1/tcp/${(this.#server.address() as AddressInfo).port}`
  }

  #forward(client: Socket, server: Socket): void {
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#sockets.add(from)
      from.on('error', () => to.destroy()).pipe(to)
    }
    client.on('data', ({ length }) => {
      this.bytes += length
      if (this.bytes >= this.limit) client.unpipe(server)
    })
  }

  breakConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.breakConnections()
    await this.#server[Symbol.asyncDispose]()
  }
}
