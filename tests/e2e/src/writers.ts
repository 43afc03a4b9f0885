import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { within } from './checks.ts'
import type { Peer } from './peer.ts'

const PAUSE_MS = 250

/** Stores something that is made from `text`, which is new each time. It resolves once the peer has acknowledged it. */
export type Write = (peer: Peer, text: string) => Promise<void>

/** Clients that keep writing while peers restart. There is one for each kind of write, and it uses the peers in turn. */
export class Writers {
  readonly #peers: readonly Peer[]
  readonly #kinds: Readonly<Record<string, Write>>
  /** By kind and peer, the number of the last acknowledged write, and the last error. */
  readonly #acknowledged = new Map<string, number>()
  readonly #errors = new Map<string, unknown>()
  #count = 0

  constructor(peers: readonly Peer[], kinds: Readonly<Record<string, Write>>) {
    this.#peers = peers
    this.#kinds = kinds
  }

  /** Writes during `run`, and afterwards until every kind of write has succeeded through every peer. */
  async during(run: () => Promise<void>): Promise<void> {
    const done = new AbortController()
    const loops = Object.entries(this.#kinds).map(([kind, write]) => this.#loop(kind, write, done.signal))
    try {
      await run()
      await this.expectProgress()
    } finally {
      done.abort()
      await Promise.all(loops)
    }
  }

  /** Waits until each running peer has acknowledged a new write of every kind. */
  expectProgress(): Promise<void> {
    const before = this.#count
    const running = this.#peers.filter((peer) => peer.running)
    const keys = Object.keys(this.#kinds).flatMap((kind) => running.map(({ name }) => `${kind} through ${name}`))
    return within(90_000, this.#peers, async () => {
      const stalled = keys.filter((key) => (this.#acknowledged.get(key) ?? 0) <= before)
      expect(stalled.map((key) => `${key}: ${this.#errors.get(key)}`).join('\n')).toBe('')
    })
  }

  async #loop(kind: string, write: Write, signal: AbortSignal): Promise<void> {
    for (let turn = 0; !signal.aborted; turn++) {
      await sleep(PAUSE_MS)
      const peer = this.#peers[turn % this.#peers.length]
      if (!peer?.running) continue
      const [key, number] = [`${kind} through ${peer.name}`, ++this.#count]
      // A peer that is stopping or starting rejects the write, which is then not acknowledged.
      await write(peer, `${kind}-${number}`).then(
        () => this.#acknowledged.set(key, number),
        (err) => this.#errors.set(key, err),
      )
    }
  }
}
