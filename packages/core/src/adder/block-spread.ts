import {
  type Block,
  type Clock,
  ClusterError,
  type Consensus,
  errorText,
  type PeerId,
  type Timer,
} from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import type { Troubles } from '../cluster/troubles.ts'
import { Channel } from './channel.ts'

/** So many bytes may wait for one destination. After that the upload waits for it. */
const BUFFER_BYTES = 1024 * 1024
/** Each block counts so many bytes more than its data, so that the number of small blocks is limited, too. */
const BLOCK_OVERHEAD = 1024
/** A block is not sent again if it is among so many before it. Many files have long runs of zeros. */
const REMEMBERED = 2
/** After so many milliseconds other work gets its turn, also while thousands of small files are added. */
const TURN_MS = 2
/** If a destination takes nothing for so many milliseconds, and others wait for it, it is left out. */
const HELD_UP_MS = 30_000
const CHECK_MS = 5_000

const TAKE_BLOCKS = 'take the blocks of adds'

export type SendBlocks = (peer: PeerId, blocks: AsyncIterable<Block>, signal: AbortSignal) => Promise<void>

interface Destination {
  peer: PeerId
  channel: Channel<Block>
  sent: Promise<void>
  failure: unknown
  /** Ends what is being sent. */
  control: AbortController
  /** How many blocks it had taken at the last check, and when that number changed last. */
  taken: number
  movedAt: number
}

export interface SpreadDeps {
  send: SendBlocks
  signal: AbortSignal
  clock: Clock
  troubles: Troubles
  consensus: Pick<Consensus, 'peers'>
}

/**
 * Sends each block to all destinations at the same time. A destination that fails, or holds up the others, is left out:
 * its IPFS fetches the content when it pins it. The add fails only if all destinations have failed.
 */
export class BlockSpread {
  readonly #destinations: readonly Destination[]
  readonly #recent: string[] = []
  readonly #clock: Clock
  readonly #consensus: SpreadDeps['consensus']
  /** The destinations for which the upload waits. */
  readonly #awaited = new Set<Destination>()
  #timer: Timer
  #count = 0
  #turnAt: number

  constructor(peers: readonly PeerId[], { send, signal, clock, troubles, consensus }: SpreadDeps) {
    this.#consensus = consensus
    this.#clock = clock
    this.#turnAt = clock.monotonic()
    this.#timer = this.#watch()
    this.#destinations = peers.map((peer) => {
      const channel = new Channel<Block>(BUFFER_BYTES, ({ data }) => data.length + BLOCK_OVERHEAD)
      const control = new AbortController()
      const start = { failure: undefined, sent: Promise.resolve(), taken: 0, movedAt: clock.monotonic() }
      const destination: Destination = { peer, channel, control, ...start }
      destination.sent = send(peer, channel, AbortSignal.any([signal, control.signal])).then(
        () => {
          troubles.over(peer, TAKE_BLOCKS)
          channel.close()
        },
        (err: unknown) => {
          destination.failure = err ?? new Error('failed')
          if (!signal.aborted) troubles.met(peer, TAKE_BLOCKS, err)
          channel.close()
        },
      )
      return destination
    })
  }

  async put(block: Block): Promise<void> {
    if (this.#recent.includes(block.cid)) return
    this.#recent.push(block.cid)
    if (this.#recent.length > REMEMBERED) this.#recent.shift()
    this.#checkAlive()
    this.#count++
    if (this.#clock.monotonic() - this.#turnAt >= TURN_MS) {
      await yieldToEventLoop()
      this.#turnAt = this.#clock.monotonic()
    }
    await this.#all(({ channel }) => channel.push(block))
  }

  /** Resolves when the destinations have stored everything. */
  async finish(): Promise<void> {
    for (const { channel } of this.#destinations) channel.close()
    await this.#all(({ sent }) => sent)
    this.#timer.cancel()
    this.checkMembers()
  }

  /** Throws unless a member has all blocks. Call it again after the pin: a forced removal does not wait for that. */
  checkMembers(): void {
    const members = this.#consensus.peers()
    for (const destination of this.#destinations)
      if (!members.includes(destination.peer))
        destination.failure ??= new Error(`${destination.peer} has left the cluster`)
    if (this.#count > 0) this.#checkAlive()
  }

  /** Ends everything without waiting. */
  abandon(why: unknown): void {
    this.#timer.cancel()
    for (const { channel } of this.#destinations) channel.close(why)
  }

  async #all(step: (destination: Destination) => Promise<void>): Promise<void> {
    await Promise.all(
      this.#destinations.map(async (destination) => {
        this.#awaited.add(destination)
        await step(destination)
        this.#awaited.delete(destination)
      }),
    )
  }

  /** Checks all destinations with one timer, since there may be very many blocks. */
  #watch(): Timer {
    return this.#clock.schedule(CHECK_MS, () => {
      this.#endStalled()
      this.#timer = this.#watch()
    })
  }

  #endStalled(): void {
    const now = this.#clock.monotonic()
    const alive = this.#destinations.filter(({ failure }) => failure === undefined)
    // If all destinations take nothing, none is left out. That is so while they collect garbage.
    const holdsUpOthers = this.#awaited.size < alive.length
    for (const destination of alive) {
      const { channel, taken, movedAt, control } = destination
      if (!this.#awaited.has(destination) || channel.taken !== taken) {
        destination.taken = channel.taken
        destination.movedAt = now
      } else if (holdsUpOthers && now - movedAt >= HELD_UP_MS) {
        control.abort(new Error(`it took no block for ${HELD_UP_MS / 1000} s`))
      }
    }
  }

  #checkAlive(): void {
    const failures = this.#destinations.map(({ failure }) => failure)
    if (failures.some((failure) => failure === undefined)) return
    const reasons = new Set(failures.map((failure) => errorText(failure)))
    throw new ClusterError(
      'IPFS_FAILED',
      { why: `failed to put block on all destinations: ${[...reasons].join('; ')}` },
      { cause: new AggregateError(failures) },
    )
  }
}
