import {
  type Alert,
  type Clock,
  ClusterError,
  type Logger,
  type PeerId,
  type PinsetDifference,
  type Startable,
} from '@cluster/interface'
import type { PinsetPoint } from '../rpc/methods.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { PinState } from '../state/pin-state.ts'
import { alertOf } from './alerts.ts'
import { askAll } from './fan-out.ts'
import { Loop } from './loop.ts'

export interface PinsetComparisonParts {
  readonly self: PeerId
  readonly members: () => readonly PeerId[]
  readonly remote: Pick<RemotePeers, 'comparePinset'>
  readonly state: Pick<PinState, 'appliedIndex' | 'digestAt'>
  readonly clock: Clock
  readonly logger: Logger
}

const INTERVAL_MS = 60_000
/** A peer that is no member here, and has not asked for so long, is forgotten. */
const FORGOTTEN_MS = 3 * INTERVAL_MS
/** No more differences than this are remembered, since any peer with the secret can ask. */
const DIFFERENCES_MAX = 100

interface Found extends PinsetDifference {
  readonly alert: Alert
  /** When the other peer asked last. It does so as long as it counts this one as a member. Monotonic milliseconds. */
  readonly askedAt: number
}

/**
 * Notices two histories (docs/operations/two-histories.md). Peers with the same log have the same pins after each
 * entry. So each peer compares the digest of its pinset with that of all members, every minute. A peer also compares
 * when it is asked by a peer that it does not count as a member. So both sides notice it when each goes on without the
 * other.
 */
export class PinsetComparison implements Startable {
  readonly #parts: PinsetComparisonParts
  readonly #loop: Loop
  readonly #found = new Map<PeerId, Found>()

  constructor(parts: PinsetComparisonParts) {
    this.#parts = parts
    const { clock, logger } = parts
    const run = async (signal: AbortSignal) => void (await this.#askMembers(signal))
    this.#loop = new Loop({ name: 'comparing pinsets', intervalMs: INTERVAL_MS, clock, logger, run })
  }

  start(): Promise<void> {
    return this.#loop.start()
  }

  stop(): Promise<void> {
    return this.#loop.stop()
  }

  /** The peers that are known to have other pins than this one. */
  get differences(): readonly PinsetDifference[] {
    return [...this.#found.values()].map(({ peer, index }) => ({ peer, index }))
  }

  get alerts(): readonly Alert[] {
    return [...this.#found.values()].map(({ alert }) => alert)
  }

  /** Answers another peer with the digest after the same entry, or after the last one here if that is earlier. */
  answer(from: PeerId, theirs: PinsetPoint): PinsetPoint {
    this.#judge(from, theirs, this.#parts.clock.monotonic())
    return this.#pointAt(Math.min(theirs.index, this.#parts.state.appliedIndex()))
  }

  #pointAt(index: number): PinsetPoint {
    const digest = this.#parts.state.digestAt(index)
    return digest === undefined ? { index: 0, digest: '' } : { index, digest }
  }

  async #askMembers(signal: AbortSignal): Promise<void> {
    const { self, members, remote, state, clock } = this.#parts
    this.#forget()
    const ours = this.#pointAt(state.appliedIndex())
    if (ours.index === 0) return
    const ask = async (peer: PeerId, options: { signal: AbortSignal }) => {
      const theirs = await remote.comparePinset(peer, ours, options)
      // A peer that is behind cannot compare our latest digest. So it is told an earlier one.
      if (this.#judge(peer, theirs) && theirs.index < ours.index)
        await remote.comparePinset(peer, this.#pointAt(theirs.index), options)
    }
    const others = members().filter((peer) => peer !== self)
    for await (const _ of askAll(others, ask, { clock, signal })) {
      // A peer that has not answered is asked again the next time. Go peers never answer this.
    }
  }

  /** Whether the digest of another peer shows that it has other pins. */
  #judge(peer: PeerId, { index, digest }: PinsetPoint, askedAt?: number): boolean {
    const { self, state, clock, logger } = this.#parts
    const ours = index === 0 ? undefined : state.digestAt(index)
    if (ours === undefined) return false
    const known = this.#found.get(peer)
    if (ours === digest) {
      if (this.#found.delete(peer)) logger.info('the pinset of a peer is that of this one again', { peer, index })
      return false
    }
    if (known === undefined && this.#found.size >= DIFFERENCES_MAX) return true
    const alert =
      known?.alert ?? alertOf({ name: 'two_histories', peer, value: `other pins behind log entry ${index}` }, clock)
    this.#found.set(peer, { peer, index, alert, askedAt: askedAt ?? known?.askedAt ?? Number.NEGATIVE_INFINITY })
    if (known === undefined) {
      const { message, fix } = new ClusterError('PINSETS_DIFFER', { peer: self, other: peer, index })
      logger.error(`${message}. ${fix}`)
    }
    return true
  }

  #forget(): void {
    const { members, clock } = this.#parts
    const current = new Set(members())
    const since = clock.monotonic() - FORGOTTEN_MS
    for (const { peer, askedAt } of this.#found.values())
      if (!current.has(peer) && askedAt < since) this.#found.delete(peer)
  }
}
