import type { AbortOptions, CidText, Pin, StateReader } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import { type GoConfig, isGoPin } from './go-pins.ts'
import {
  confirms,
  isDamagedMark,
  isDirectMark,
  isHeldMark,
  isPinMark,
  type LedgerMark,
  type PinLedger,
} from './ledger.ts'
import { type Held, heldByIpfs, type ListingDeps } from './listing.ts'
import type { OwnPins } from './own-pins.ts'
import { pinnedHere } from './pinned-here.ts'
import { isHeldWhole, isPinnedRecursively } from './root-checks.ts'

export interface Difference {
  cid: CidText
  pin: Pin | undefined
  /** The pin is allocated to this peer, and is recorded as having lost blocks. */
  isDamaged?: boolean
}

export interface CompareDeps extends ListingDeps {
  own: OwnPins
  config: GoConfig
  /** Whether to ask IPFS for its actual pins, instead of trusting the ledger of cluster-made pins. */
  verify: boolean
  /** Set if `claimWanted` has just filled the ledger. */
  isFirst?: boolean
}

/**
 * Compares this peer's allocations with the pins in IPFS, and yields the differences. The pinset and the ledger of
 * cluster-made pins are sorted the same way, so one merge pass reads both. Concurrent changes are harmless, since each
 * operation rereads the pinset before it acts.
 */
export async function* compare(deps: CompareDeps, options: AbortOptions): AsyncIterable<Difference> {
  let marks = new Marks(deps.ledger, options)
  let listsIpfs = deps.verify || deps.isFirst === true
  if (!listsIpfs && (await marks.more())) listsIpfs = deps.ipfs.listsAtOnce === true
  else if (!listsIpfs) {
    listsIpfs = await claimWanted(deps, options)
    // Read the claims, to find the CIDs that were unpinned while they were being claimed.
    marks = new Marks(deps.ledger, options)
  }
  const held = listsIpfs ? await heldByIpfs(deps, options) : undefined
  try {
    // Fail if IPFS could not list its pins, since without that list there is no way to verify which pins are missing.
    if (deps.verify && held?.failure !== undefined) throw held.failure
    yield* differences(deps, marks, held?.failure === undefined ? held : undefined, options)
  } finally {
    held?.release()
    await marks.close()
  }
}

/**
 * Records every pin that is allocated to this peer as cluster-made. Returns false if there is no such pin. This is
 * called when the ledger of cluster-made pins is empty. IPFS may have the pins anyway, if this peer replaced another or
 * the pinset was imported. Without ledger entries, a pin that leaves the pinset during the following comparison would
 * never be unpinned. Unless it is known when Go last ran here, all of these pins count as Go's.
 */
export async function claimWanted(
  { state, self, own, config }: Pick<CompareDeps, 'self' | 'own' | 'config'> & { state: Pick<StateReader, 'list'> },
  options: AbortOptions,
): Promise<boolean> {
  const record = (pin: Pin) =>
    own.claim(pin.cid, config.goStoppedAt === undefined ? config : { keepsUnnamedPins: !isGoPin(pin, config) })
  let wantsAny = false
  for await (const chunk of state.list(options)) {
    const wanted = chunk.filter((pin) => pinnedHere(pin, self))
    await Promise.all(wanted.map(record))
    wantsAny ||= wanted.length > 0
  }
  return wantsAny
}

async function* differences(
  deps: CompareDeps,
  marks: Marks,
  held: Held | undefined,
  options: AbortOptions,
): AsyncIterable<Difference> {
  const isStillRecursive = modeCheck(deps, options)
  for await (const chunk of deps.state.list(options)) {
    for (const pin of chunk) {
      while ((marks.next !== undefined || (await marks.more())) && marks.isBefore(pin.cid))
        yield* leftOver(deps, marks.take())
      const mark = marks.takeMarkOf(pin.cid)
      // Most pins are in order. Skip them without an `await`, since there may be millions.
      const isModeUnknown = pin.maxDepth === 0 && isHeldMark(mark) && !isDirectMark(mark)
      if (isModeUnknown && (await isStillRecursive(pin, mark))) yield { cid: pin.cid, pin }
      else if (!isSettled(deps, pin, mark, held)) yield* differenceOf(deps, pin, mark, held)
    }
  }
  while (marks.next !== undefined || (await marks.more())) yield* leftOver(deps, marks.take())
}

/**
 * Settles a direct pin whose ledger entry does not say so. Either an earlier release has made it, or it has become
 * direct while this peer was down or kept its blocks for a grace period. An adopted recursive pin may be a user's.
 */
function modeCheck(deps: CompareDeps, options: AbortOptions) {
  let isIpfsDown = false
  return async (pin: Pin, mark: LedgerMark | undefined): Promise<boolean> => {
    if (isHeldWhole(deps, pin.cid)) return false
    if (mark === 'held' && pinnedHere(pin, deps.self)) {
      // A later comparison asks again.
      if (isIpfsDown) return false
      const isRecursive = await isPinnedRecursively(deps.ipfs, pin.cid, options).catch(() => undefined)
      isIpfsDown = isRecursive === undefined
      if (isRecursive !== false) return isRecursive === true
    }
    await deps.own.markDirect(pin.cid)
    return false
  }
}

/** Returns whether a pin certainly needs no work, and updates the set of lost pins from what IPFS has listed. */
function isSettled({ self, operations }: CompareDeps, pin: Pin, mark: LedgerMark | undefined, held: Held | undefined) {
  if (!pinnedHere(pin, self)) {
    // This peer may be keeping a replica until other peers confirm theirs. If IPFS has lost that replica, stop counting
    // it now, rather than at the next retry of its unpin.
    if (held?.has(pin)) operations.lost.delete(pin.cid)
    else if (held !== undefined && isHeldMark(mark)) operations.markLost(pin)
    return mark === undefined
  }
  if (isDamagedMark(mark) || !confirms(mark, pin) || held?.has(pin) === false) return false
  if (held !== undefined && !operations.has(pin.cid)) operations.lost.delete(pin.cid)
  return true
}

async function* differenceOf(
  deps: CompareDeps,
  pin: Pin,
  mark: LedgerMark | undefined,
  held: Held | undefined,
): AsyncIterable<Difference> {
  const { self, own, operations } = deps
  const { cid } = pin
  if (!pinnedHere(pin, self)) yield* leftOver(deps, cid)
  else if (mark === undefined && isGoPin(pin, deps.config)) {
    // The pin has come in a snapshot, or before the tracker's start. Its operation reads the pinset again.
    await own.claim(cid, deps.config)
    yield { cid, pin }
  } else if (isDamagedMark(mark) && (await own.isDamaged(cid))) yield { cid, pin, isDamaged: true }
  else if (held === undefined ? !confirms(mark, pin) : !held.has(pin)) yield { cid, pin }
  else if (!operations.has(cid)) {
    if (held !== undefined) operations.lost.delete(cid)
    if (!confirms(mark, pin)) await own.held(pin)
  }
}

/**
 * Given a CID that the cluster has pinned in IPFS, yields it if it is no longer allocated to this peer. Yields nothing
 * if unpinning is disabled.
 */
async function* leftOver({ state, self, ipfs, isHeld }: CompareDeps, cid: CidText): AsyncIterable<Difference> {
  if (ipfs.keepsPins) return
  const pin = await state.get(cid)
  if (pin === undefined ? !isHeld?.(cid) : !pinnedHere(pin, self)) yield { cid, pin }
}

/**
 * A cursor over the ledger of cluster-made pins. It skips the temporary pins that protect uploads, and CIDs that are no
 * longer pinned.
 */
class Marks {
  readonly #chunks: AsyncIterator<readonly (readonly [CidText, LedgerMark])[]>
  #chunk: readonly (readonly [CidText, LedgerMark])[] = []
  #at = 0
  #bytes: Uint8Array | undefined

  constructor(ledger: PinLedger, options: AbortOptions) {
    this.#chunks = ledger.list(options)[Symbol.asyncIterator]()
  }

  /** The CID of the next entry. Undefined if `more` has to load the next chunk first. */
  get next(): CidText | undefined {
    return this.#chunk[this.#at]?.[0]
  }

  /** Consumes the next entry if it belongs to `cid`, and returns its mark. */
  takeMarkOf(cid: CidText): LedgerMark | undefined {
    const mark = this.next === cid ? this.#chunk[this.#at]?.[1] : undefined
    if (mark !== undefined) this.take()
    return mark
  }

  take(): CidText {
    const { next } = this
    if (next === undefined) throw new RangeError('there is no next ledger entry')
    this.#at++
    this.#bytes = undefined
    return next
  }

  isBefore(cid: CidText): boolean {
    const { next } = this
    if (next === undefined || next === cid) return false
    this.#bytes ??= cidToBytes(next)
    return Buffer.compare(this.#bytes, cidToBytes(cid)) < 0
  }

  /** Loads the next chunk if needed. Returns false at the end of the ledger. */
  async more(): Promise<boolean> {
    while (this.next === undefined) {
      const { done, value } = await this.#chunks.next()
      if (done) return false
      this.#chunk = value.filter(([, mark]) => isPinMark(mark))
      this.#at = 0
    }
    return true
  }

  async close(): Promise<void> {
    await this.#chunks.return?.()
  }
}
