import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'

/** A pin for which Kubo may fetch content. */
const FETCHING = /^POST \/api\/v0\/pin\/(add|update)\?(?!\S*offline=true)/m

/**
 * Stands between a peer and the RPC of its Kubo. While it is closed, pins that need content from another node wait. All
 * else passes, also uploads and their pins.
 */
export class FetchGate implements AsyncDisposable {
  /** How many requests it has held up. */
  held = 0
  #opened: PromiseWithResolvers<void> | undefined
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer({ noDelay: true }, (socket) => this.#pass(socket))
  readonly #port: number

  private constructor(port: number) {
    this.#port = port
  }

  /** `api` is a multiaddress on loopback. */
  static async before(api: string): Promise<FetchGate> {
    const gate = new FetchGate(Number(api.split('/')[4]))
    await once(gate.#server.listen(0, '127.0.0.1'), 'listening')
    return gate
  }

  get api(): string {
    // For a TCP server, `address()` never returns a text.
    return `/ip4/127.0.0.1/tcp/${(this.#server.address() as AddressInfo).port}`
  }

  close(): void {
    this.#opened ??= Promise.withResolvers()
  }

  open(): void {
    this.#opened?.resolve()
    this.#opened = undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    await once(this.#server.close(), 'close')
  }

  #pass(client: Socket): void {
    const kubo = connect({ port: this.#port, host: '127.0.0.1', noDelay: true })
    this.#sockets.add(client).add(kubo)
    // Each side learns of the other's failure by the end of its own connection.
    const end = () => {
      for (const socket of [client, kubo]) this.#sockets.delete(socket.destroy())
    }
    pipeline(client, (chunks) => this.#hold(chunks), kubo, end)
    pipeline(kubo, client, end)
  }

  async *#hold(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const chunk of chunks) {
      if (this.#opened !== undefined && FETCHING.test(chunk.toString('latin1'))) {
        this.held++
        await this.#opened.promise
      }
      yield chunk
    }
  }
}
