import type { MerkleCrdt } from '@cluster/crdt'
import { type AbortOptions, ClusterError, isOneOf, type PeerId } from '@cluster/interface'
import { callAll, Loop } from '@cluster/runtime'
import * as z from 'zod'
import type { CrdtContext } from './context.ts'
import type { SyncState } from './sync-state.ts'

const POLL_MS = 1_000
const CALL_TIMEOUT_MS = 5_000
/** How long a peer that has been synced before waits while no trusted peer is reachable. */
const ALONE_MS = 30_000
/** Go's peers can only be overheard. They announce their heads within 2.6 rebroadcast intervals, by default of a minute. */
const silenceMs = (rebroadcastIntervalMs: number): number => 3 * Math.max(60_000, rebroadcastIntervalMs)
/** The errors with which Go peers reject the request. */
const UNSUPPORTED = ['RPC_NOT_AUTHORIZED', 'RPC_FAILED'] as const

const HEADS_REQUEST = '{"crdt":"heads"}'
const reply = z.object({ topic: z.string(), heads: z.base64(), isWaiting: z.boolean() })

export interface HeadExchangeDeps extends Pick<CrdtContext, 'handshake' | 'clock' | 'logger'> {
  readonly topic: string
  readonly replica: Pick<MerkleCrdt, 'announcement' | 'receive'>
  readonly sync: Pick<SyncState, 'isWaiting' | 'isSynced' | 'expectNoHeads'>
  /** The trusted peers that this peer was configured with, or has met in an earlier run. */
  readonly expected: readonly PeerId[]
  readonly connectedTrusted: () => readonly PeerId[]
  readonly wasSyncedBefore: boolean
  readonly rebroadcastIntervalMs: number
}

/** Asks each trusted peer that connects for its heads, and decides when a starting peer has nothing to wait for. */
export class HeadExchange {
  readonly loop: Loop
  readonly #deps: HeadExchangeDeps
  /** What the connected peers have replied. `blank`: a peer without nodes that is waiting for others too. */
  readonly #replies = new Map<PeerId, 'heads' | 'blank' | 'unsupported' | 'foreign'>()
  #aloneSince: number
  #overhearingSince: number

  constructor(deps: HeadExchangeDeps) {
    const { clock, logger } = deps
    this.#deps = deps
    this.#aloneSince = this.#overhearingSince = clock.monotonic()
    this.loop = new Loop({
      name: 'asking for heads',
      intervalMs: POLL_MS,
      clock,
      logger,
      run: (signal) => this.#poll(signal),
    })
    if (deps.expected.length === 0) deps.sync.expectNoHeads()
  }

  answer(message: string): string {
    const { topic, replica, sync } = this.#deps
    if (message !== HEADS_REQUEST)
      throw new ClusterError('BAD_REQUEST', { why: 'this peer uses the crdt consensus, not raft' })
    const heads = Buffer.from(replica.announcement).toString('base64')
    // During its first sync, a peer has no heads to offer, which must not be taken for an empty cluster.
    if (heads === '' && !sync.isWaiting && !sync.isSynced) throw new ClusterError('STARTING', {})
    return JSON.stringify({ topic, heads, isWaiting: sync.isWaiting } satisfies z.input<typeof reply>)
  }

  async #poll(signal: AbortSignal): Promise<undefined> {
    const { connectedTrusted, handshake, sync, clock, logger } = this.#deps
    const connected = connectedTrusted()
    for (const peer of this.#replies.keys()) if (!connected.includes(peer)) this.#replies.delete(peer)
    const due = connected.filter(
      (peer) => !this.#replies.has(peer) || (sync.isWaiting && this.#replies.get(peer) === 'blank'),
    )
    const ask = async (peer: PeerId, call: AbortOptions) => {
      try {
        this.#take(peer, await handshake(peer, HEADS_REQUEST, call))
      } catch (err) {
        if (!isOneOf(err, UNSUPPORTED)) throw err
        this.#replies.set(peer, 'unsupported')
      }
    }
    for await (const result of callAll(due, ask, { clock, signal, limitMs: CALL_TIMEOUT_MS }))
      if ('error' in result) logger.debug('cannot ask a peer for its heads', { peer: result.peer, err: result.error })
    if (sync.isWaiting && this.#hasWaitedEnough()) sync.expectNoHeads()
  }

  #take(peer: PeerId, text: string): void {
    const { topic, replica, sync, logger } = this.#deps
    const theirs = reply.parse(JSON.parse(text))
    if (theirs.topic !== topic) {
      this.#replies.set(peer, 'foreign')
      logger.warn(
        `${peer} has another cluster_name: it shares no pins with this peer. Fix: use the same name on all peers`,
      )
      return
    }
    this.#replies.set(peer, theirs.heads === '' && theirs.isWaiting ? 'blank' : 'heads')
    replica.receive(Buffer.from(theirs.heads, 'base64'))
    if (theirs.heads === '' && !theirs.isWaiting) sync.expectNoHeads()
  }

  #hasWaitedEnough(): boolean {
    const { expected, wasSyncedBefore, rebroadcastIntervalMs, clock } = this.#deps
    const now = clock.monotonic()
    const replies = new Set(this.#replies.values())
    if (replies.has('heads') || replies.has('unsupported')) this.#aloneSince = now
    if (replies.has('heads') || !replies.has('unsupported')) this.#overhearingSince = now
    return (
      // The first peers of a new cluster would otherwise wait for each other.
      expected.every((peer) => this.#replies.get(peer) === 'blank') ||
      (wasSyncedBefore && now - this.#aloneSince >= ALONE_MS) ||
      now - this.#overhearingSince >= silenceMs(rebroadcastIntervalMs)
    )
  }
}
