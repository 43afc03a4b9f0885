import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import type { Peer } from '@cluster/e2e/peer.ts'

/** Environment that enables memory measurement in a TypeScript peer. */
export const MEASURABLE = { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --inspect=127.0.0.1:0` }

/** Memory usage in megabytes. */
export interface Memory {
  /** Heap and buffer memory still in use after a full garbage collection. */
  readonly live: number
  /** The resident set size. */
  readonly resident: number
}

/**
 * Measures a running peer's memory through Node's inspector. RSS alone is a poor signal: it grows for a minute or more
 * until garbage collection reaches a steady state, and it does not shrink.
 */
export class MemoryMeter implements Disposable {
  readonly #peer: Peer
  readonly #socket: WebSocket
  readonly #waiting = new Map<number, PromiseWithResolvers<Record<string, number>>>()
  #lastId = 0

  private constructor(peer: Peer, socket: WebSocket) {
    this.#peer = peer
    this.#socket = socket
    socket.addEventListener('message', ({ data }) => {
      const { id, result, error } = JSON.parse(String(data))
      const waiting = this.#waiting.get(id)
      this.#waiting.delete(id)
      if (error) waiting?.reject(new Error(error.message))
      else waiting?.resolve(result)
    })
    socket.addEventListener('close', () => {
      for (const { reject } of this.#waiting.values()) reject(new Error(`${peer.name} has exited`))
    })
  }

  static async of(peer: Peer): Promise<MemoryMeter> {
    const url = /Debugger listening on (ws:\S+)/.exec(peer.log)?.[1]
    if (url === undefined) throw new Error(`${peer.name} was not started with MEASURABLE`)
    const socket = new WebSocket(url)
    await once(socket, 'open')
    return new MemoryMeter(peer, socket)
  }

  async measure(): Promise<Memory> {
    await this.#call('HeapProfiler.collectGarbage')
    const { usedSize = 0, embedderHeapUsedSize = 0, backingStorageSize = 0 } = await this.#call('Runtime.getHeapUsage')
    const status = await readFile(`/proc/${this.#peer.pid}/status`, 'utf8')
    return {
      live: (usedSize + embedderHeapUsedSize + backingStorageSize) / 1024 ** 2,
      resident: Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1024,
    }
  }

  [Symbol.dispose](): void {
    this.#socket.close()
  }

  #call(method: string): Promise<Record<string, number>> {
    const id = ++this.#lastId
    const response = Promise.withResolvers<Record<string, number>>()
    this.#waiting.set(id, response)
    this.#socket.send(JSON.stringify({ id, method }))
    return response.promise
  }
}
