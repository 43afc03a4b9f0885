import {
  type Block,
  type Clock,
  ClusterError,
  errorText,
  isClusterError,
  type PeerId,
  type PeerSet,
  type Timer,
} from '@cluster/interface'
import { Channel, yieldToEventLoop } from '@cluster/runtime'
import type { FailureLog } from '../../rpc/failure-log.ts'

/** Buffer size per destination. A full buffer applies backpressure to the upload. */
const BUFFER_BYTES = 1024 * 1024
/** Added to the size of each block, so that the buffer also limits the number of small blocks. */
const BLOCK_OVERHEAD = 1024
/**
 * The number of recently sent blocks to remember. A block that equals one of them is not sent again, which helps with
 * long runs of zeros in files.
 */
const DEDUP_WINDOW = 2
/** Yield to the event loop this often, so that adding thousands of small files does not stall it. */
const YIELD_INTERVAL_MS = 2
/** A destination peer is dropped if it accepts no block for this long and thereby delays the other destinations. */
const STALL_TIMEOUT_MS = 30_000
const CHECK_MS = 5_000

const TAKE_BLOCKS = 'take the blocks of adds'

/** `onProgress` reports work on blocks that have already been taken from `blocks`. */
export type SendBlocks = (
  peer: PeerId,
  blocks: AsyncIterable<Block>,
  sending: { readonly signal: AbortSignal; onProgress(): void },
) => Promise<void>

interface Destination {
  peer: PeerId
  channel: Channel<Block>
  sent: Promise<void>
  failure: unknown
  /** Aborts the transfer. */
  control: AbortController
  /**
   * The number of blocks that the destination peer had consumed at the last stall check. `movedAt` is the time at which
   * that number last changed.
   */
  taken: number
  movedAt: number
}

export interface SpreadDeps {
  send: SendBlocks
  signal: AbortSignal
  clock: Clock
  failureLog: FailureLog
  peerSet: Pick<PeerSet, 'storagePeers'>
}

/**
 * Sends each block of an add to all destination peers concurrently. A destination is dropped if it fails or delays the
 * others. A dropped peer fetches the content later, when it pins the root. The add fails only if all destinations have
 * failed.
 */
export class BlockSpread {
  readonly #destinations: readonly Destination[]
  readonly #recent: string[] = []
  readonly #clock: Clock
  readonly #peerSet: SpreadDeps['peerSet']
  /** The destinations that the upload is currently waiting for. */
  readonly #awaited = new Set<Destination>()
  #timer: Timer
  #yieldedAt: number

  constructor(peers: readonly PeerId[], { send, signal, clock, failureLog, peerSet }: SpreadDeps) {
    this.#peerSet = peerSet
    this.#clock = clock
    this.#yieldedAt = clock.monotonic()
    this.#timer = this.#watch()
    this.#destinations = peers.map((peer) => {
      const channel = new Channel<Block>(BUFFER_BYTES, ({ data }) => data.length + BLOCK_OVERHEAD)
      const control = new AbortController()
      const start = { failure: undefined, sent: Promise.resolve(), taken: 0, movedAt: clock.monotonic() }
      const destination: Destination = { peer, channel, control, ...start }
      const onProgress = () => {
        destination.movedAt = clock.monotonic()
      }
      destination.sent = send(peer, channel, { signal: AbortSignal.any([signal, control.signal]), onProgress }).then(
        () => {
          failureLog.recovered(peer, TAKE_BLOCKS)
          channel.close()
        },
        (err: unknown) => {
          destination.failure = err ?? new Error('failed')
          if (!signal.aborted) failureLog.failed(peer, TAKE_BLOCKS, err)
          channel.close()
        },
      )
      return destination
    })
  }

  /** The destinations that have not been dropped. */
  get peers(): readonly PeerId[] {
    return this.#destinations.filter(({ failure }) => failure === undefined).map(({ peer }) => peer)
  }

  failureOf(peer: PeerId): unknown {
    return this.#destinations.find((destination) => destination.peer === peer)?.failure
  }

  /** Drops a destination that has stored all blocks, but has failed afterwards. */
  drop(peer: PeerId, why: unknown): void {
    for (const destination of this.#destinations) if (destination.peer === peer) destination.failure ??= why
  }

  async put(block: Block): Promise<void> {
    if (this.#recent.includes(block.cid)) return
    this.#recent.push(block.cid)
    if (this.#recent.length > DEDUP_WINDOW) this.#recent.shift()
    this.#checkAlive()
    if (this.#clock.monotonic() - this.#yieldedAt >= YIELD_INTERVAL_MS) {
      await yieldToEventLoop()
      this.#yieldedAt = this.#clock.monotonic()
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

  /**
   * Throws unless at least one destination that received all blocks is still a cluster member. Call this again after
   * the pin is committed, because a peer can be forcibly removed while the pin is being written.
   */
  checkMembers(): void {
    const members = this.#peerSet.storagePeers()
    for (const peer of this.peers)
      if (!members.includes(peer)) this.drop(peer, new Error(`${peer} has left the cluster`))
    this.#checkAlive()
  }

  /** Aborts all transfers without waiting. */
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

  /**
   * Checks periodically for stalled destinations. One shared timer is used, since a timer per block would be too
   * costly.
   */
  #watch(): Timer {
    return this.#clock.schedule(CHECK_MS, () => {
      this.#endStalled()
      this.#timer = this.#watch()
    })
  }

  #endStalled(): void {
    const now = this.#clock.monotonic()
    const alive = this.#destinations.filter(({ failure }) => failure === undefined)
    // Drop a stalled destination only if it delays others. If all are stalled, for example by garbage collection, none
    // is dropped.
    const holdsUpOthers = this.#awaited.size < alive.length
    for (const destination of alive) {
      const { channel, taken, movedAt, control } = destination
      if (!this.#awaited.has(destination) || channel.taken !== taken) {
        destination.taken = channel.taken
        destination.movedAt = now
      } else if (holdsUpOthers && now - movedAt >= STALL_TIMEOUT_MS) {
        control.abort(new Error(`the peer accepted no block for ${STALL_TIMEOUT_MS / 1000} s`))
      }
    }
  }

  #checkAlive(): void {
    const failures = this.#destinations.map(({ failure }) => failure)
    if (failures.some((failure) => failure === undefined)) return
    const reasons = new Set(failures.map((failure) => errorText(failure)))
    throw new ClusterError(
      failures.some((failure) => isClusterError(failure, 'PEER_FULL')) ? 'PEER_FULL' : 'IPFS_FAILED',
      { why: `failed to put block on all destinations: ${[...reasons].join('; ')}` },
      { cause: new AggregateError(failures) },
    )
  }
}
