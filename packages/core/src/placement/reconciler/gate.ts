import type { AbortOptions, CidText, PeerId, Pin } from '@cluster/interface'
import { confirmedOf, type ObservedPin } from '../../holdings/observed.ts'
import type { Survey } from '../../holdings/survey.ts'
import type { MoveDeps } from '../deps.ts'
import { fetchersOf, hasSurplus, targetsOf, throttleOf } from './pending-copies.ts'
import { factorsOf, type Move } from './plan.ts'
import { Sizer } from './sizer.ts'

/** The bytes that may be on their way to one peer. The pin that fills the window may exceed it. */
const WINDOW_BYTES = 256_000_000
/** Small pins count as this large, so that a window holds at most 1,000 pins. */
const PIN_BYTES_MIN = WINDOW_BYTES / 1_000
/** The window of a peer that empties it between two passes grows, up to this factor. */
const SCALE_MAX = 64
/** A copy that has been stalled for this long frees its place in the window. A slow link has shorter gaps. */
const STALLED_MS = 30_000
/** The same for a copy whose peer does not say whether it is fetching, such as a Go peer. */
const UNCHECKED_MS = 600_000
/** The part of the limit that is saved up while nothing waits. */
const BURST_MS = 1_000

/** A write that makes peers fetch a pin from another member. */
export interface Copy {
  readonly pin: Pin
  readonly targets: readonly PeerId[]
  /** Whether the pin is below its minimum. A repair does not wait for other copies to leave the window. */
  readonly isRepair: boolean
}

const needsRepair = (observed: ObservedPin): boolean => confirmedOf(observed) < factorsOf(observed.pin).min

export const copyOf = (move: Move): Copy => ({
  pin: move.observed.pin,
  targets: targetsOf(move),
  isRepair: needsRepair(move.observed),
})

interface Running {
  readonly bytes: number
  readonly isRepair: boolean
  /** When the copy started or was last seen fetching, in monotonic milliseconds. */
  activeAt: number
}

interface Window {
  scale: number
  bytes: number
  repairBytes: number
  /** Whether a copy had to wait for this window in the current pass. */
  isFull: boolean
}

/**
 * Decides when background copies may start (docs/reference/peer-operations.md#the-limit). IPFS cannot throttle a transfer, so
 * the pause, the limit and the window all act on the writes that start one. The window keeps the queue of each peer
 * short, which is what lets a pause take effect.
 */
export class CopyGate {
  readonly #deps: MoveDeps
  readonly #sizer: Sizer
  readonly #running = new Map<CidText, Running>()
  readonly #windows = new Map<PeerId, Window>()
  /** Moves that this peer has not started, for example those of an earlier coordinator. */
  readonly #found: ObservedPin[] = []
  /** The number of peers that share the limit and the windows. */
  #movers = 1
  /** The bytes that the limit still allows. Negative after a large pin. */
  #credit = 0
  #refreshedAt = Number.NEGATIVE_INFINITY
  #heldBy: 'pause' | 'limit' | 'window' | undefined

  constructor(deps: MoveDeps) {
    this.#deps = deps
    this.#sizer = new Sizer(deps)
  }

  /** Whether a copy has had to wait in this pass. */
  get hasDeferred(): boolean {
    return this.#heldBy !== undefined
  }

  /** Whether another pass is due soon, to start or to complete a move. */
  get isBusy(): boolean {
    const isWaiting = this.hasDeferred && this.#heldBy !== 'pause'
    return isWaiting || this.#windows.values().some(({ bytes }) => bytes > 0)
  }

  /** Counts a pin from the next `refresh` on, if it is being moved. New pins take no place in a window. */
  notice(observed: ObservedPin): void {
    const { pin } = observed
    if (hasSurplus(pin) && !this.#running.has(pin.cid) && fetchersOf(observed).length > 0) this.#found.push(observed)
  }

  /** Starts a pass: finds out which copies are still running, and renews the limit. */
  async refresh(survey: Survey, movers: number, options: AbortOptions): Promise<void> {
    const { state, clock } = this.#deps
    const now = clock.monotonic()
    this.#movers = movers
    const found = this.#found.splice(0)
    const sizes = await this.#sizer.sizesOf(
      found.map(({ pin }) => pin),
      options,
    )
    for (const [i, observed] of found.entries()) {
      const bytes = sizes[i] ?? this.#sizer.mean
      this.#running.set(observed.pin.cid, { bytes, isRepair: needsRepair(observed), activeAt: now })
    }
    const pins = await Promise.all([...this.#running.keys()].map((cid) => state.get(cid)))
    this.#recount(await survey.observe(pins.filter((pin) => pin !== undefined)), now)
    this.#resizeWindows()
    const perMs = (throttleOf(this.#deps).limit ?? 0) / movers / 1_000
    const elapsedMs = Math.min(now - this.#refreshedAt, Number.MAX_SAFE_INTEGER)
    // Passes over a large pinset are far apart, and each may use the time since the last one.
    const burstMs = this.hasDeferred && this.#heldBy !== 'pause' ? Math.max(elapsedMs, BURST_MS) : BURST_MS
    this.#credit = perMs === 0 ? 0 : Math.min(this.#credit + perMs * elapsedMs, perMs * burstMs)
    this.#refreshedAt = now
    this.#heldBy = undefined
  }

  /** Whether a copy could start now. */
  isOpen({ targets, isRepair }: Copy): boolean {
    if (targets.length === 0) return true
    const { isPaused, limit } = throttleOf(this.#deps)
    if (isPaused || (limit !== undefined && this.#credit <= 0)) {
      this.#heldBy = isPaused ? 'pause' : 'limit'
      return false
    }
    for (const window of targets.map((peer) => this.#windowOf(peer))) {
      if ((isRepair ? window.repairBytes : window.bytes) < this.#sizeOf(window)) continue
      window.isFull = true
      this.#heldBy ??= 'window'
      return false
    }
    return true
  }

  /** Like `isOpen`, but also counts the copy as started. */
  admit(copy: Copy, size: number | undefined): boolean {
    if (!this.isOpen(copy)) return false
    this.start(copy, size)
    return true
  }

  /** Counts a copy as started, even if the gate is closed. */
  start({ pin, targets, isRepair }: Copy, size: number | undefined): void {
    if (targets.length === 0) return
    this.#sizer.record(size)
    const running = { bytes: size ?? this.#sizer.mean, isRepair, activeAt: this.#deps.clock.monotonic() }
    this.#running.set(pin.cid, running)
    for (const peer of targets) this.#count(peer, running)
    if (throttleOf(this.#deps).limit !== undefined) this.#credit -= running.bytes * targets.length
  }

  /** Call this if an admitted copy was not written. Otherwise a pin that is never written could use up the limit. */
  refund({ pin, targets }: Copy): void {
    if (throttleOf(this.#deps).limit !== undefined)
      this.#credit += (this.#running.get(pin.cid)?.bytes ?? 0) * targets.length
  }

  #recount(pins: readonly ObservedPin[], now: number): void {
    const before = new Map(this.#running)
    this.#running.clear()
    for (const window of this.#windows.values()) Object.assign(window, { bytes: 0, repairBytes: 0 })
    for (const observed of pins) {
      const running = before.get(observed.pin.cid)
      const fetchers = fetchersOf(observed)
      if (running === undefined || fetchers.length === 0) continue
      this.#running.set(observed.pin.cid, running)
      const states = fetchers.map((peer) => observed.replicas.get(peer))
      if (states.includes('fetching')) running.activeAt = now
      if (now - running.activeAt >= (states.includes('unchecked') ? UNCHECKED_MS : STALLED_MS)) continue
      for (const peer of fetchers) this.#count(peer, running)
    }
  }

  /** Makes each window as large as its peer needs to stay busy between two passes. */
  #resizeWindows(): void {
    for (const [peer, window] of this.#windows) {
      const used = window.bytes / this.#sizeOf(window)
      if (window.isFull && used < 0.5) window.scale = Math.min(2 * window.scale, SCALE_MAX)
      else if (!window.isFull || used > 0.9) window.scale = Math.max(window.scale / 2, 1)
      window.isFull = false
      if (window.bytes === 0 && window.scale === 1) this.#windows.delete(peer)
    }
  }

  #count(peer: PeerId, { bytes, isRepair }: Running): void {
    const window = this.#windowOf(peer)
    const counted = Math.max(bytes, PIN_BYTES_MIN)
    window.bytes += counted
    if (isRepair) window.repairBytes += counted
  }

  #sizeOf({ scale }: Window): number {
    return (scale * WINDOW_BYTES) / this.#movers
  }

  #windowOf(peer: PeerId): Window {
    return this.#windows.getOrInsert(peer, { scale: 1, bytes: 0, repairBytes: 0, isFull: false })
  }
}
