import {
  type AbortOptions,
  type CidText,
  ClusterError,
  errorText,
  isClusterError,
  isOneOf,
  type PeerId,
  type Pin,
  type PinCallOptions,
  type PinLocalOptions,
} from '@cluster/interface'
import { isDagPb, sizeFromRoot } from '@cluster/peer-kit'
import type { GuardedIpfs, IpfsPort, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import { within } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import { formatBytes } from '@cluster/runtime/text'
import type { Garbage } from './garbage.ts'
import { estimateMissingBytes, type SamplerDeps } from './missing-bytes.ts'
import type { PinSizes } from './pin-sizes.ts'
import { RetrySlot } from './retry-slot.ts'
import type { RoomGauge } from './room-gauge.ts'

/**
 * If more than this many bytes are free, a pin's size is not checked until its download is running. A small pin
 * finishes before the check is due, which saves an IPFS request.
 */
const AMPLE_ROOM = 1_000_000_000
/**
 * Timeout for fetching a pin's root block in order to read its size. After the timeout, pinning starts without a known
 * size. Pinning may still find the block, because it waits longer (`pin_timeout`) and also dials the pin's origins.
 */
const ROOT_WAIT_MS = 1_000
const CHECK_INTERVAL_MS = 250
/** A pin that filled the disk is retried once the available space has grown by this factor. */
const MORE_ROOM = 1.1
/**
 * A pin that failed for lack of disk space is retried after this time even if no space was freed, because something
 * other than that pin may have filled the disk.
 */
const REMEMBER_MS = 6 * 3_600_000
/**
 * Delay before retrying a pin that has run out of disk space twice, even though its declared size is less than the
 * available space. The delay doubles with each further failure.
 */
const FIRST_BACKOFF_MS = 10 * 60_000
const REMEMBERED_MAX = 10_000

export interface SpaceGuardDeps extends SamplerDeps {
  self: PeerId
  ipfs: IpfsPort & IpfsRemoval
  gauge: Pick<RoomGauge, 'recent' | 'now' | 'last' | 'used' | 'capacity' | 'text'>
  garbage: Pick<Garbage, 'mayExist' | 'abandoned' | 'roomNeeded'>
  sizes: Pick<PinSizes, 'cached' | 'record'>
  /** Called the first time that there is not enough space for a pin. It is not called again when the pin is retried. */
  onNoSpace: (pin: Pin, why: string) => void
  /** Returns a suffix for out-of-space messages, with what else the operator should know to make room. */
  note: () => string
}

/** Why a pin was stopped. */
interface Stop {
  /** The available bytes required before the pin is retried. */
  readonly needs: number
  /** If `needs` is a new estimate of the missing bytes: how many bytes IPFS stored when it was made. */
  readonly used?: number | undefined
  readonly hasFilledDisk: boolean
  readonly why: string
}

interface Refusal extends Pick<Stop, 'needs' | 'used'> {
  readonly size: number | undefined
  /** How many times the pin has filled the disk. */
  readonly failures: number
  /** After this time (in monotonic milliseconds), the pin is retried even if fewer than `needs` bytes are available. */
  readonly until: number
}

/** The state of one pin's running download. */
interface Fetch {
  readonly pin: Pin
  readonly roomAtStart: number
  /** The pin has filled the disk before. */
  readonly isRetry: boolean
  size: number | undefined
  hasProgress: boolean
  /** Other pins ran concurrently, and may have used up the space. */
  isShared: boolean
}

/**
 * Stops everything that fetches blocks at the reserve. A pin that needs too much space fails with IPFS_NO_SPACE, either
 * before or during its download. A client's download fails with PEER_FULL.
 */
export class SpaceGuard {
  readonly #deps: SpaceGuardDeps
  readonly #refusals = lru<Refusal, CidText>(REMEMBERED_MAX, { onEvict: (_, cid) => this.#retrySlot.forget(cid) })
  readonly #running = new Set<Fetch>()
  readonly #retrySlot = new RetrySlot()

  constructor(deps: SpaceGuardDeps) {
    this.#deps = deps
  }

  /** Returns the view of IPFS that this guard protects. */
  ipfs(): GuardedIpfs & IpfsRemoval {
    const { ipfs, garbage } = this.#deps
    return {
      ...ipfs,
      isSpaceGuarded: true,
      unpin: (cid, options) => ipfs.unpin(cid, options).then(() => garbage.abandoned()),
      pin: (pin, options = {}) => (options.isOffline ? ipfs.pin(pin, options) : this.#pin(pin, options)),
      pinLocal: (cids, options = {}) => this.#pinLocal(cids, options),
    }
  }

  /** Fetches a block for a client's download. IPFS stores what it fetches, so a full peer serves only what it has. */
  async fetchBlock(cid: CidText, options: AbortOptions): Promise<Uint8Array> {
    const { self, ipfs, gauge, garbage, note } = this.#deps
    // Do not wait for a measurement, which can take seconds. Without a signal it cannot fail.
    void gauge.recent({})
    const isOffline = gauge.last <= 0
    try {
      const data = await ipfs.blockGet(cid, { ...options, isOffline })
      if (!isOffline) garbage.mayExist()
      return data
    } catch (cause) {
      if (!isNoSpaceError(cause) && !(isOffline && isClusterError(cause, 'CONTENT_NOT_HERE'))) throw cause
      garbage.roomNeeded()
      const why = `peer ${self} has no space for block ${cid}: ${gauge.text}${note()}. Fix: download through a peer that holds the pin`
      throw new ClusterError('PEER_FULL', { why }, { cause })
    }
  }

  /** Call this when a CID is unpinned. */
  forget(cid: CidText): void {
    this.#refusals.delete(cid)
    this.#retrySlot.forget(cid)
  }

  /**
   * Pins CIDs whose content should already be stored locally. If Kubo has only their root blocks, it downloads the rest
   * without any space check, until the tracker's timeout. This method therefore throws when disk space is low. The
   * tracker then pins each CID individually, with space checks.
   */
  async #pinLocal(cids: readonly CidText[], options: PinLocalOptions): Promise<void> {
    const { ipfs, gauge, garbage } = this.#deps
    if (cids.some((cid) => this.#refusals.has(cid)) || (await gauge.recent(options)) < AMPLE_ROOM)
      throw new ClusterError('CONTENT_NOT_HERE', { cid: cids.join(', ') })
    try {
      await ipfs.pinLocal(cids, options)
    } catch (err) {
      if (isNoSpaceError(err)) garbage.abandoned()
      throw err
    }
  }

  async #pin(pin: Pin, options: PinCallOptions): Promise<void> {
    const { gauge, clock } = this.#deps
    const refusal = this.#refusals.get(pin.cid)
    const needs = refusal !== undefined && clock.monotonic() < refusal.until ? refusal.needs : 1
    const refuse = (why: string) => this.#refuse(pin, { needs, hasFilledDisk: false, why }, options)
    let room = await gauge.recent(options)
    // Whatever IPFS has stored since the estimate may be part of this pin, such as another version of it.
    const isShort = () => room < Math.max(1, needs - Math.max(0, gauge.used - (refusal?.used ?? gauge.used)))
    if (isShort()) room = await gauge.now(options)
    if (isShort()) return refuse(shortage(needs, room))

    const isRetry = refusal !== undefined && refusal.failures > 0
    const fetch: Fetch = { pin, roomAtStart: room, isRetry, size: undefined, hasProgress: false, isShared: false }
    if (!isRetry) return this.#run(fetch, options)
    if (!(await this.#runExclusively(fetch, refusal, options)))
      await refuse('another pin that ran out of space is being retried first')
  }

  /**
   * Retries a pin that filled the disk, one such pin at a time. Returns false if another pin's retry takes precedence.
   */
  async #runExclusively(fetch: Fetch, { size, failures }: Refusal, options: PinCallOptions): Promise<boolean> {
    const { cid } = fetch.pin
    const preempted = new AbortController()
    const candidate = { cid, size, failures, preempt: () => preempted.abort() }
    if (!this.#retrySlot.take(candidate)) return false
    const signal = options.signal === undefined ? preempted.signal : AbortSignal.any([options.signal, preempted.signal])
    try {
      await this.#run(fetch, { ...options, signal })
    } catch (err) {
      this.#retrySlot.end(candidate, { hasFit: false })
      if (preempted.signal.aborted && !options.signal?.aborted) return false
      // The pin failed for a reason other than disk space, such as a missing provider. Forget that this pin once filled
      // the disk. Otherwise each of its retries would make other pins wait for their turn.
      if (!isClusterError(err, 'IPFS_NO_SPACE')) this.forget(cid)
      throw err
    }
    // The retry has succeeded, so allow all the waiting pins to run again. If they were still retried one at a time,
    // only one pin would complete per retry interval.
    for (const other of this.#retrySlot.end(candidate, { hasFit: true })) this.#refusals.delete(other)
    return true
  }

  async #run(fetch: Fetch, options: PinCallOptions): Promise<void> {
    this.#running.add(fetch)
    if (this.#running.size > 1) for (const each of this.#running) each.isShared = true
    try {
      await this.#fetch(fetch, options)
      this.#refusals.delete(fetch.pin.cid)
    } finally {
      this.#running.delete(fetch)
    }
  }

  async #fetch(fetch: Fetch, options: PinCallOptions): Promise<void> {
    const { gauge } = this.#deps
    const { pin } = fetch
    let stop: Stop | undefined
    try {
      if (fetch.roomAtStart < AMPLE_ROOM) stop = await this.#checkSize(fetch, options)
      stop ??= await this.#download(fetch, options)
    } catch (err) {
      options.signal?.throwIfAborted()
      // Kubo does not always report the cause when it fails to store a block.
      const mayBeFull = isOneOf(err, ['IPFS_FAILED', 'IPFS_NO_PROGRESS', 'DISK_FAILED']) && fetch.hasProgress
      if (!isNoSpaceError(err) && !(mayBeFull && (await gauge.now(options)) <= 0)) throw err
      const why = isClusterError(err, 'IPFS_NO_SPACE') ? err.data.why : errorText(err)
      stop = { needs: needsAfterFilling(fetch), hasFilledDisk: true, why }
    }
    if (stop !== undefined) await this.#refuse(pin, stop, options)
  }

  /** Runs the pin, checking its size and the available space as it progresses. Returns the reason if it was stopped. */
  async #download(fetch: Fetch, options: PinCallOptions): Promise<Stop | undefined> {
    const { ipfs, garbage, clock } = this.#deps
    const control = new AbortController()
    const signal = options.signal === undefined ? control.signal : AbortSignal.any([options.signal, control.signal])
    let stop: Stop | undefined
    const throttled = (check: () => Promise<Stop | undefined>) => {
      let checkAt = clock.monotonic() + CHECK_INTERVAL_MS
      return async () => {
        if (clock.monotonic() < checkAt) return
        checkAt = Number.POSITIVE_INFINITY
        // Ignore a failed check: the pin request itself will report any problem with IPFS.
        const found = await check().catch(() => undefined)
        stop ??= found
        if (stop !== undefined) control.abort()
        else checkAt = clock.monotonic() + CHECK_INTERVAL_MS
      }
    }
    // The size check can wait seconds for blocks that only the pin's providers have, while the download goes on.
    const checkRoom = throttled(() => this.#checkRoom(fetch, { signal }))
    const checkSize = throttled(() => this.#checkSize(fetch, { signal }))
    const onProgress: PinCallOptions['onProgress'] = (progress) => {
      options.onProgress?.(progress)
      fetch.hasProgress = true
      void checkRoom()
      if (fetch.size === undefined) void checkSize()
    }
    try {
      await ipfs.pin(fetch.pin, { ...options, signal, onProgress })
      return undefined
    } catch (err) {
      if (fetch.hasProgress || isNoSpaceError(err)) garbage.abandoned()
      if (stop === undefined) throw err
      return stop
    }
  }

  async #checkRoom(fetch: Fetch, options: AbortOptions): Promise<Stop | undefined> {
    if ((await this.#deps.gauge.recent(options)) <= 0)
      return {
        needs: needsAfterFilling(fetch),
        hasFilledDisk: true,
        why: 'the free space of the peer dropped to reserve_bytes',
      }
    return undefined
  }

  /**
   * Returns a reason to stop the pin if the content that it still has to fetch exceeds the available space. Only
   * recursive dag-pb pins are checked. Other codecs neither declare a DAG's size nor allow a cheap estimate of how much
   * is already stored.
   */
  async #checkSize(fetch: Fetch, options: AbortOptions): Promise<Stop | undefined> {
    const { gauge } = this.#deps
    const { cid, maxDepth } = fetch.pin
    if (maxDepth >= 0 || !isDagPb(cid)) return undefined
    const size = await this.#sizeOf(fetch.pin, options)
    fetch.size = size
    if (size === undefined || size <= (await gauge.recent(options))) return undefined
    const room = await gauge.now(options)
    if (size <= room) return undefined
    const { used } = gauge
    const needs = await estimateMissingBytes(this.#deps, { cid, size, fetchBytesMax: room / 4 }, options)
    return needs > room ? { needs, used, hasFilledDisk: false, why: shortage(needs, room) } : undefined
  }

  async #sizeOf(pin: Pin, options: AbortOptions): Promise<number | undefined> {
    const { ipfs, sizes, clock } = this.#deps
    const [known] = await sizes.cached([pin])
    if (known !== undefined) return known
    const root = await within(clock, ROOT_WAIT_MS, options, (to) => ipfs.blockGet(pin.cid, to)).catch(() =>
      options.signal?.throwIfAborted(),
    )
    const size = root ? sizeFromRoot(pin.cid, pin.maxDepth, root) : undefined
    if (size !== undefined) sizes.record(pin, size)
    return size
  }

  /**
   * Rejects a pin with IPFS_NO_SPACE. If all its content is already stored locally, the pin needs no space, and is
   * pinned instead.
   */
  async #refuse(pin: Pin, stop: Stop, options: PinCallOptions): Promise<void> {
    const { cid } = pin
    try {
      await this.#deps.ipfs.pin(pin, { ...options, isOffline: true, members: undefined })
      return this.forget(cid)
    } catch (err) {
      if (!isClusterError(err, 'CONTENT_NOT_HERE') && !isNoSpaceError(err)) throw err
    }
    await this.#remember(pin, stop)
    // No collection makes room for a pin that is larger than the repository.
    if (stop.hasFilledDisk || stop.needs <= this.#deps.gauge.capacity) this.#deps.garbage.roomNeeded()
    throw new ClusterError('IPFS_NO_SPACE', { cid, why: stop.why + this.#deps.note() })
  }

  async #remember(pin: Pin, { needs, used, hasFilledDisk, why }: Stop): Promise<void> {
    const { sizes, clock, onNoSpace } = this.#deps
    const { cid } = pin
    const before = this.#refusals.get(cid)
    const isKnown = before !== undefined && clock.monotonic() < before.until
    if (!isKnown) onNoSpace(pin, why)
    if (isKnown && needs === before.needs && used === undefined && !hasFilledDisk) return
    const [size] = await sizes.cached([pin])
    const failures = (before?.failures ?? 0) + Number(hasFilledDisk)
    const shouldFit = hasFilledDisk && size !== undefined && size < needs
    const forMs = shouldFit ? Math.min(REMEMBER_MS, FIRST_BACKOFF_MS * 2 ** (failures - 2)) : REMEMBER_MS
    this.#refusals.set(cid, { size, failures, needs, used, until: clock.monotonic() + forMs })
  }
}

/**
 * Returns how many bytes must be free before a pin that filled the disk is retried. Other downloads or programs may
 * have caused the first failure. So if the disk might have room for this pin alone, the first retry does not require
 * additional space.
 */
function needsAfterFilling({ roomAtStart, isRetry, isShared, size }: Fetch): number {
  const mayFit = !isRetry && (size === undefined ? isShared : size <= roomAtStart)
  if (mayFit || !Number.isFinite(roomAtStart)) return size ?? 1
  return Math.ceil(roomAtStart * MORE_ROOM)
}

const isNoSpaceError = (err: unknown): boolean => isClusterError(err, 'IPFS_NO_SPACE')

const shortage = (needs: number, room: number): string =>
  room <= 0
    ? 'the peer is full'
    : `it needs about ${formatBytes(needs)}, and the peer has room for ${formatBytes(room)}`
