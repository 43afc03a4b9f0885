import type { Clock } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockKey } from '../../dag/block-key.ts'
import type { Want } from './message.ts'
import type { Send } from './streams.ts'

/** Helia remembers no more wants of a node than these. */
const WANTS_PER_MESSAGE = 1_024
/** Milliseconds without a byte of a block after which a node does not count as sending. */
const SILENCE_MS = 1_000

export interface Wanted {
  readonly key: BlockKey
  readonly cid: CID
}

/** Another node as a source of blocks: what it was asked for, and how quickly it delivers. */
export class Source {
  /** Whether it had the last block for which it answered. Then it probably has the next one, too. */
  isPromising = true
  readonly #send: Send
  readonly #clock: Clock
  readonly #unsent = new Map<BlockKey, Want>()
  /** The wants that the node knows of. Only they are cancelled, so that nothing piles up if the node does not read. */
  readonly #told = new Set<BlockKey>()
  /** Since when each block is expected from the node, the oldest first. */
  readonly #expected = new Map<BlockKey, number>()
  #lastTookMs = 0
  #heardAt = Number.NEGATIVE_INFINITY
  #isFlushing = false

  constructor(send: Send, clock: Clock) {
    this.#send = send
    this.#clock = clock
  }

  /** How long a further block would probably take. It is 0 for a new node, so that each one is tried. */
  get delayMs(): number {
    return Math.max(this.#lastTookMs, this.next === undefined ? 0 : this.waitedMs(this.next))
  }

  /** The block that it was asked for first, and so will send first. */
  get next(): BlockKey | undefined {
    return this.#expected.keys().next().value
  }

  get isSending(): boolean {
    return this.#clock.monotonic() - this.#heardAt < SILENCE_MS
  }

  waitedMs(key: BlockKey): number {
    const now = this.#clock.monotonic()
    return now - (this.#expected.get(key) ?? now)
  }

  expects(key: BlockKey): boolean {
    return this.#expected.has(key)
  }

  ask({ key, cid }: Wanted, kind: 'block' | 'have'): void {
    if (kind === 'block' && !this.expects(key)) this.#expected.set(key, this.#clock.monotonic())
    this.#unsent.set(key, { cid, kind, sendDontHave: true })
    void this.#flush()
  }

  cancel({ key, cid }: Wanted): void {
    this.#lastTookMs = Math.max(this.#lastTookMs, this.waitedMs(key))
    this.#expected.delete(key)
    this.#unsent.delete(key)
    if (!this.#told.has(key)) return
    this.#unsent.set(key, { cid, kind: 'cancel', sendDontHave: false })
    void this.#flush()
  }

  /** Call this when bytes of a block have come. */
  heard(): void {
    this.#heardAt = this.#clock.monotonic()
  }

  answered(key: BlockKey, has: boolean): void {
    this.isPromising = has
    if (!has) this.#expected.delete(key)
  }

  delivered(key: BlockKey): void {
    this.heard()
    this.isPromising = true
    if (this.expects(key)) this.#lastTookMs = this.waitedMs(key)
    this.#expected.delete(key)
    this.#told.delete(key)
  }

  async #flush(): Promise<void> {
    if (this.#isFlushing) return
    this.#isFlushing = true
    // The wants of one turn of the event loop share a message.
    await yieldToEventLoop()
    while (this.#unsent.size > 0) {
      const next = [...this.#unsent.entries().take(WANTS_PER_MESSAGE)]
      for (const [key, { kind }] of next) {
        this.#unsent.delete(key)
        if (kind === 'cancel') this.#told.delete(key)
        else this.#told.add(key)
      }
      await this.#send({ wants: next.map(([, want]) => want) })
    }
    this.#isFlushing = false
  }
}
