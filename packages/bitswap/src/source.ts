import type { BlockKey } from '@cluster/connector-kit'
import type { Clock } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Want } from './message.ts'
import type { Send } from './streams.ts'

/** Maximum wants per message. Helia keeps at most this many wants for each remote node. */
const WANTS_PER_MESSAGE = 1_024
/** If no block data has arrived from a remote node for this long, the node is considered to have stopped sending. */
const IDLE_MS = 1_000

interface SourceOptions {
  readonly id?: string
  readonly getsAllWants?: () => boolean
  /** Called when the node has sent a wanted block. */
  readonly onDelivered?: () => void
}

export interface Wanted {
  readonly key: BlockKey
  readonly cid: CID
}

/** A remote node as a source of blocks: tracks the wants sent to it and how fast it delivers. */
export class Source {
  /**
   * Whether the remote node had the block that was last requested from it. If so, it probably has the next block too.
   */
  isPromising = true
  readonly id: string
  readonly #options: SourceOptions
  readonly #send: Send
  readonly #clock: Clock
  readonly #unsent = new Map<BlockKey, Want>()
  /**
   * The blocks that were requested from the remote node. A cancellation is queued only for a block in this set. That
   * keeps the send queue bounded even if the remote node stops reading.
   */
  readonly #sent = new Set<BlockKey>()
  /** When each outstanding block was requested, oldest first. */
  readonly #expected = new Map<BlockKey, number>()
  #lastLatencyMs = 0
  #lastDataAt = Number.NEGATIVE_INFINITY
  #isFlushing = false

  constructor(send: Send, clock: Clock, options: SourceOptions = {}) {
    this.id = options.id ?? ''
    this.#options = options
    this.#send = send
    this.#clock = clock
  }

  /**
   * The estimated time that the remote node needs to deliver one more block. The estimate is 0 for a newly connected
   * node, so that every node gets tried.
   */
  get delayMs(): number {
    return Math.max(this.#lastLatencyMs, this.next === undefined ? 0 : this.waitedMs(this.next))
  }

  /** The oldest requested block that has not arrived yet. The remote node is expected to send this block first. */
  get next(): BlockKey | undefined {
    return this.#expected.keys().next().value
  }

  get getsAllWants(): boolean {
    return this.#options.getsAllWants?.() ?? true
  }

  get isSending(): boolean {
    return this.#clock.monotonic() - this.#lastDataAt < IDLE_MS
  }

  waitedMs(key: BlockKey): number {
    const now = this.#clock.monotonic()
    return now - (this.#expected.get(key) ?? now)
  }

  wasAsked(key: BlockKey): boolean {
    const queued = this.#unsent.get(key)
    return queued === undefined ? this.#sent.has(key) : queued.kind !== 'cancel'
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
    this.#lastLatencyMs = Math.max(this.#lastLatencyMs, this.waitedMs(key))
    this.#expected.delete(key)
    this.#unsent.delete(key)
    if (!this.#sent.has(key)) return
    this.#unsent.set(key, { cid, kind: 'cancel', sendDontHave: false })
    void this.#flush()
  }

  /** Call when block data arrives. */
  onData(): void {
    this.#lastDataAt = this.#clock.monotonic()
  }

  answered(key: BlockKey, has: boolean): void {
    this.isPromising = has
    if (!has) this.#expected.delete(key)
  }

  delivered(key: BlockKey): void {
    this.onData()
    this.#options.onDelivered?.()
    this.isPromising = true
    if (this.expects(key)) this.#lastLatencyMs = this.waitedMs(key)
    this.#expected.delete(key)
    this.#sent.delete(key)
  }

  async #flush(): Promise<void> {
    if (this.#isFlushing) return
    this.#isFlushing = true
    // Batch the wants from one event-loop iteration into one message.
    await yieldToEventLoop()
    while (this.#unsent.size > 0) {
      const next = [...this.#unsent.entries().take(WANTS_PER_MESSAGE)]
      for (const [key, { kind }] of next) {
        this.#unsent.delete(key)
        if (kind === 'cancel') this.#sent.delete(key)
        else this.#sent.add(key)
      }
      await this.#send({ wants: next.map(([, want]) => want) })
    }
    this.#isFlushing = false
  }
}
