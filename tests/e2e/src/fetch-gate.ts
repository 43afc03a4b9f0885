import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'

/** Matches pin requests that may make Kubo fetch content. */
const FETCHING = /^POST \/api\/v0\/pin\/(add|update)\?(?!\S*offline=true)/m

/**
 * A proxy between a peer and its Kubo's RPC API. While the gate is closed, the proxy holds back any pin request that
 * may make Kubo fetch content from other nodes. It forwards all other requests, including those that upload content and
 * pin it.
 */
export class FetchGate implements AsyncDisposable {
  /** The number of requests blocked so far. */
  held = 0
  #opened: PromiseWithResolvers<void> | undefined
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer({ noDelay: true }, (socket) => this.#pass(socket))
  readonly #port: number

  private constructor(port: number) {
    this.#port = port
  }

  /** Starts a gate in front of the Kubo RPC API at `api`, a loopback multiaddress. */
  static async before(api: string): Promise<FetchGate> {
    const gate = new FetchGate(Number(api.split('/')[4]))
    await once(gate.#server.listen(0, '127.0.0.1'), 'listening')
    return gate
  }

  get api(): string {
    // `address()` never returns a string for a TCP server.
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
    // If either side fails, close both connections.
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
