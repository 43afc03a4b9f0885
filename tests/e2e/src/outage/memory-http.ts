import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import { Duplex } from 'node:stream'
import { vi } from 'vitest'

/** One end of a connection in memory, with the members of a socket that Node's HTTP client and server use. */
class End extends Duplex {
  readonly remoteAddress = '127.0.0.1'
  other: End | undefined

  override _read(): void {}

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    // The writer may reuse its buffer.
    const copy = Buffer.from(chunk)
    process.nextTick(() => {
      this.other?.push(copy)
      done()
    })
  }

  override _final(done: () => void): void {
    this.other?.push(null)
    done()
  }

  override _destroy(err: Error | null, done: (err: Error | null) => void): void {
    process.nextTick(() => this.other?.push(null))
    done(err)
  }

  readonly setNoDelay = (): this => this
  readonly setKeepAlive = (): this => this
  readonly setTimeout = (): this => this
  readonly ref = (): this => this
  readonly unref = (): this => this
}

/**
 * Hands every TCP connection of this process to the server with that port, without a socket. No data is then in the
 * kernel while virtual time advances.
 */
export class MemoryHttp implements Disposable {
  readonly #servers = new Map<number, (connection: Duplex) => void>()
  readonly #open = new Set<End>()
  readonly #spy = vi.spyOn(net, 'connect')

  constructor() {
    this.#spy.mockImplementation((options: unknown) => this.#connect(options as net.TcpNetConnectOpts))
    syncBuiltinESMExports()
  }

  /** Returns the URL of the server. */
  serve(accept: (connection: Duplex) => void): string {
    const port = this.#servers.size + 1
    this.#servers.set(port, accept)
    return `http://127.0.0.1:${port}`
  }

  closeConnections(): void {
    for (const end of this.#open) end.destroy()
  }

  [Symbol.dispose](): void {
    this.closeConnections()
    this.#spy.mockRestore()
    syncBuiltinESMExports()
  }

  #connect({ port }: net.TcpNetConnectOpts): net.Socket {
    const accept = this.#servers.get(port)
    if (accept === undefined) throw new Error(`no server of this test has the port ${port}`)
    const [client, server] = [new End({ allowHalfOpen: false }), new End({ allowHalfOpen: false })]
    client.other = server
    server.other = client
    this.#open.add(client.once('close', () => this.#open.delete(client)))
    accept(server)
    process.nextTick(() => client.emit('connect'))
    return client as Duplex as net.Socket
  }
}
