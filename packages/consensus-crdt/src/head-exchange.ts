import type { MerkleCrdt } from '@cluster/crdt'
import { type AbortOptions, ClusterError, type PeerId } from '@cluster/interface'
import { ifSupported } from '@cluster/rpc'
import { callAll, type Loop, Workers } from '@cluster/runtime'
import * as z from 'zod'
import type { CrdtContext } from './context.ts'
import type { SyncState } from './sync-state.ts'

const POLL_MS = 1_000
const CALL_TIMEOUT_MS = 5_000
/** How long a peer that has been synced before waits while no trusted peer is reachable. */
const ALONE_MS = 30_000
/**
 * Go's peers cannot be asked for their heads, so a peer waits this long for their broadcast. They send one within 2.6
 * rebroadcast intervals, which are a minute by default.
 */
const silenceMs = (rebroadcastIntervalMs: number): number => 3 * Math.max(60_000, rebroadcastIntervalMs)

const HEADS_REQUEST = '{"crdt":"heads"}'
/** The most peers that a peer keeps of the lists of others. */
const LISTED_MAX = 4_096
const peerList = z.array(z.string().max(128)).optional()
/** A waiting peer also sends its `awaited` and `waiting` sets. */
const reply = z.object({
  topic: z.string(),
  heads: z.base64(),
  isWaiting: z.boolean(),
  awaited: peerList,
  waiting: peerList,
})

export interface HeadExchangeDeps extends Pick<CrdtContext, 'self' | 'handshake' | 'workers' | 'clock' | 'logger'> {
  readonly topic: string
  readonly replica: Pick<MerkleCrdt, 'announcement' | 'receive' | 'isSynced'>
  readonly sync: Pick<SyncState, 'isWaiting' | 'hasBeenSynced' | 'expectNoHeads'>
  /** The trusted peers that this peer was configured with, or has met in an earlier run. */
  readonly expected: readonly PeerId[]
  readonly connectedTrusted: () => readonly PeerId[]
  readonly wasSyncedBefore: boolean
  /** Whether this peer knows that the cluster is not new, although it has never been synced. */
  readonly hasFormerData: boolean
  readonly rebroadcastIntervalMs: number
}

/** Asks each trusted peer that connects for its heads, and decides when a starting peer has nothing to wait for. */
export class HeadExchange {
  readonly loop: Loop
  readonly #deps: HeadExchangeDeps
  /** What the connected peers have replied: the heads of a peer that is waiting too, or the kind of any other reply. */
  readonly #replies = new Map<PeerId, Uint8Array | 'heads' | 'unsupported' | 'foreign'>()
  /** This peer, those that it waits for, those that they wait for, and so on. */
  readonly #awaited: Set<PeerId>
  /** Those of them that are known to be waiting. A peer with former data counts only once some peer has a pinset. */
  readonly #waiting: Set<PeerId>
  #aloneSince: number
  #overhearingSince: number

  constructor(deps: HeadExchangeDeps) {
    const { clock, workers = new Workers(deps) } = deps
    this.#deps = deps
    this.#awaited = new Set([deps.self, ...deps.expected])
    this.#waiting = new Set(deps.hasFormerData && !deps.wasSyncedBefore ? [] : [deps.self])
    this.#aloneSince = this.#overhearingSince = clock.monotonic()
    this.loop = workers.add({
      name: 'asking for heads',
      logger: deps.logger,
      intervalMs: POLL_MS,
      run: (signal) => this.#poll(signal),
    })
    if (deps.expected.length === 0) deps.sync.expectNoHeads()
  }

  answer(message: string): string {
    const { topic, replica, sync } = this.#deps
    if (message !== HEADS_REQUEST)
      throw new ClusterError('BAD_REQUEST', { why: 'this peer uses the crdt consensus, not raft' })
    const { isWaiting } = sync
    // While a peer fetches its first nodes, its heads must not be taken for those of the cluster.
    if (isWaiting ? !replica.isSynced : !sync.hasBeenSynced) throw new ClusterError('STARTING', {})
    const heads = replica.announcement.toBase64()
    const lists = isWaiting && { awaited: [...this.#awaited], waiting: [...this.#waiting] }
    return JSON.stringify({ topic, heads, isWaiting, ...lists } satisfies z.input<typeof reply>)
  }

  async #poll(signal: AbortSignal): Promise<undefined> {
    const { connectedTrusted, handshake, sync, clock, logger } = this.#deps
    const connected = connectedTrusted()
    for (const peer of this.#replies.keys()) if (!connected.includes(peer)) this.#replies.delete(peer)
    const due = connected.filter((peer) => !this.#replies.has(peer) || (sync.isWaiting && this.#isWaiting(peer)))
    const ask = async (peer: PeerId, call: AbortOptions) => {
      const text = await ifSupported(handshake(peer, HEADS_REQUEST, call))
      // Go peers lack the handshake.
      if (text === undefined) this.#replies.set(peer, 'unsupported')
      else this.#take(peer, text)
    }
    for await (const result of callAll(due, ask, { clock, signal, limitMs: CALL_TIMEOUT_MS }))
      if ('error' in result) logger.debug('cannot ask a peer for its heads', { peer: result.peer, err: result.error })
    if (!sync.isWaiting) return
    if (this.#hasWaitedEnough()) sync.expectNoHeads()
    else if (this.#areAllWaiting()) this.#acceptHeadsOfWaiting()
  }

  #take(peer: PeerId, text: string): void {
    const { topic, replica, sync, wasSyncedBefore, logger } = this.#deps
    const theirs = reply.parse(JSON.parse(text))
    if (theirs.topic !== topic) {
      this.#replies.set(peer, 'foreign')
      logger.warn(
        `${peer} has another cluster_name: it shares no pins with this peer. Fix: use the same name on all peers`,
      )
      return
    }
    const { isWaiting, awaited = [], waiting = [peer] } = theirs
    const heads = Buffer.from(theirs.heads, 'base64')
    replica.receive(heads, { isWaiting })
    this.#replies.set(peer, isWaiting ? heads : 'heads')
    if (isWaiting) {
      addTo(this.#awaited, awaited)
      addTo(this.#waiting, wasSyncedBefore ? [peer, ...waiting] : waiting)
    } else if (heads.length === 0) sync.expectNoHeads()
  }

  #isWaiting(peer: PeerId): boolean {
    return this.#replies.get(peer) instanceof Uint8Array
  }

  /** The peers of a new cluster, or of one that restarts as a whole, would otherwise wait for each other. */
  #areAllWaiting(): boolean {
    const haveReplied = this.#deps.expected.every((peer) => this.#isWaiting(peer))
    return haveReplied && this.#awaited.isSubsetOf(this.#waiting)
  }

  #acceptHeadsOfWaiting(): void {
    // Concatenated broadcasts are one broadcast, whose heads must all be merged.
    const heads = Buffer.concat([...this.#replies.values()].filter((one) => one instanceof Uint8Array))
    if (heads.length === 0) this.#deps.sync.expectNoHeads()
    else this.#deps.replica.receive(heads)
  }

  #hasWaitedEnough(): boolean {
    const { wasSyncedBefore, rebroadcastIntervalMs, clock } = this.#deps
    const now = clock.monotonic()
    const replies = new Set(this.#replies.values())
    if (replies.has('heads') || replies.has('unsupported')) this.#aloneSince = now
    if (replies.has('heads') || !replies.has('unsupported')) this.#overhearingSince = now
    return (
      (wasSyncedBefore && now - this.#aloneSince >= ALONE_MS) ||
      now - this.#overhearingSince >= silenceMs(rebroadcastIntervalMs)
    )
  }
}

function addTo(set: Set<PeerId>, peers: readonly PeerId[]): void {
  for (const peer of peers) if (set.size < LISTED_MAX) set.add(peer)
}
