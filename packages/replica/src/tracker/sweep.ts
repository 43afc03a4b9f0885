import type { AbortOptions, CidText, Pin, StateReader } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { isPinnedRecursively } from '@cluster/peer-kit/ipfs'
import { cidToBytes } from '@cluster/runtime/forms'
import type { TrackerDeps } from './deps.ts'
import { type GoConfig, isGoPin } from './go-pins.ts'
import { type IpfsPins, listIpfsPins } from './ipfs-pins.ts'
import { confirms, type Entry, isDamaged, isPin, type Ledger, mayBeRecursive } from './ledger.ts'
import type { LossCheck } from './loss-check.ts'
import type { Operations } from './operations.ts'

export interface Difference {
  cid: CidText
  pin: Pin | undefined
  /** The pin is allocated to this peer, and is recorded as having lost blocks. */
  isDamaged?: boolean
}

export interface CompareDeps
  extends Pick<TrackerDeps, 'self' | 'state' | 'ipfs' | 'ledger' | 'retention' | 'policy' | 'config' | 'logger'> {
  readonly operations: Operations
  readonly lossCheck: LossCheck
}

interface CompareOptions extends AbortOptions {
  /** Whether to ask IPFS for its actual pins, instead of trusting the ledger. */
  readonly verify: boolean
  /** Set if `presumeWanted` has just filled the ledger. */
  readonly hasNewPresumptions: boolean
}

/**
 * Compares this peer's allocations with the pins in IPFS, and yields the differences. The pinset and the ledger of
 * cluster-made pins are sorted the same way, so one merge pass reads both. Concurrent changes are harmless, since each
 * operation rereads the pinset before it acts.
 */
export async function* compare(
  deps: CompareDeps,
  { verify, hasNewPresumptions, ...options }: CompareOptions,
): AsyncIterable<Difference> {
  let cursor = new Cursor(deps.ledger, options)
  let listsIpfs = verify || hasNewPresumptions
  if (!listsIpfs && (await cursor.more())) listsIpfs = deps.ipfs.listsPinsAtStart()
  else if (!listsIpfs) {
    listsIpfs = await presumeWanted(deps, options)
    // Read the presumptions, to find the CIDs that were unpinned while they were being presumed.
    cursor = new Cursor(deps.ledger, options)
  }
  const listed = listsIpfs ? await listIpfsPins(deps, options) : undefined
  try {
    // Fail if IPFS could not list its pins, since without that list there is no way to verify which pins are missing.
    if (verify && listed?.failure !== undefined) throw listed.failure
    yield* differences(deps, cursor, listed?.failure === undefined ? listed : undefined, options)
  } finally {
    listed?.release()
    await cursor.close()
  }
}

/**
 * Records every pin that is allocated to this peer as cluster-made. Returns false if there is no such pin. This is
 * called when the ledger of cluster-made pins is empty. IPFS may have the pins anyway, if this peer replaced another or
 * the pinset was imported. Without ledger entries, a pin that leaves the pinset during the following comparison would
 * never be unpinned. Unless it is known when Go last ran here, all of these pins count as Go's.
 */
export async function presumeWanted(
  {
    state,
    self,
    ledger,
    config,
  }: Pick<CompareDeps, 'self' | 'ledger'> & { state: Pick<StateReader, 'list'>; config: GoConfig },
  options: AbortOptions,
): Promise<boolean> {
  const record = (pin: Pin) =>
    ledger.presume(pin.cid, config.goStoppedAt === undefined ? config : { keepsUnnamedPins: !isGoPin(pin, config) })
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
  cursor: Cursor,
  listed: IpfsPins | undefined,
  options: AbortOptions,
): AsyncIterable<Difference> {
  const isStillRecursive = modeCheck(deps, options)
  for await (const chunk of deps.state.list(options)) {
    for (const pin of chunk) {
      while ((cursor.next !== undefined || (await cursor.more())) && cursor.isBefore(pin.cid))
        yield* leftOver(deps, cursor.take())
      const entry = cursor.takeEntryOf(pin.cid)
      // Most pins are in order. Skip them without an `await`, since there may be millions.
      if (mayBeRecursive(entry, pin) && (await isStillRecursive(pin, entry))) yield { cid: pin.cid, pin }
      else if (!isSettled(deps, pin, entry, listed)) yield* differenceOf(deps, pin, entry, listed)
    }
  }
  while (cursor.next !== undefined || (await cursor.more())) yield* leftOver(deps, cursor.take())
}

/**
 * Settles a direct pin whose ledger entry does not say so. Either a release before 1.0.0 (format 3) has made it, or it
 * has become direct while this peer was down or kept its blocks for a grace period. An adopted recursive pin may be a
 * user's.
 */
function modeCheck(deps: CompareDeps, options: AbortOptions) {
  let isIpfsDown = false
  return async (pin: Pin, entry: Entry): Promise<boolean> => {
    if (deps.retention.keepsWhole(pin.cid)) return false
    if (!entry?.isAdopted && pinnedHere(pin, deps.self)) {
      // A later comparison asks again.
      if (isIpfsDown) return false
      const isRecursive = await isPinnedRecursively(deps.ipfs, pin.cid, options).catch(() => undefined)
      isIpfsDown = isRecursive === undefined
      if (isRecursive !== false) return isRecursive === true
    }
    await deps.ledger.markDirect(pin.cid)
    return false
  }
}

/** Returns whether a pin certainly needs no work, and updates the set of lost pins from what IPFS has listed. */
function isSettled({ self, operations }: CompareDeps, pin: Pin, entry: Entry, listed: IpfsPins | undefined) {
  if (!pinnedHere(pin, self)) {
    // This peer may be keeping a replica until other peers confirm theirs. If IPFS has lost that replica, stop counting
    // it now, rather than at the next retry of its unpin.
    if (listed?.has(pin)) operations.lost.delete(pin.cid)
    else if (listed !== undefined && entry?.state === 'pinned') operations.markLost(pin)
    return entry === undefined
  }
  if (isDamaged(entry) || !confirms(entry, pin) || listed?.has(pin) === false) return false
  if (listed !== undefined && !operations.has(pin.cid)) operations.lost.delete(pin.cid)
  return true
}

async function* differenceOf(
  deps: CompareDeps,
  pin: Pin,
  entry: Entry,
  listed: IpfsPins | undefined,
): AsyncIterable<Difference> {
  const { self, ledger, operations } = deps
  const { cid } = pin
  if (!pinnedHere(pin, self)) yield* leftOver(deps, cid)
  else if (entry === undefined && isGoPin(pin, deps.config)) {
    // The pin has come in a snapshot, or before the tracker's start. Its operation reads the pinset again.
    await ledger.presume(cid, deps.config)
    yield { cid, pin }
  } else if (isDamaged(entry) && (await ledger.isDamaged(cid))) yield { cid, pin, isDamaged: true }
  else if (listed === undefined ? !confirms(entry, pin) : !listed.has(pin)) yield { cid, pin }
  else if (!deps.ipfs.listingConfirmsPins() && !confirms(entry, pin)) yield { cid, pin }
  else if (!operations.has(cid)) {
    if (listed !== undefined) operations.lost.delete(cid)
    if (!confirms(entry, pin)) await ledger.pinned(pin)
  }
}

/** Given a CID that the cluster has pinned in IPFS, yields it unless it is still needed. */
async function* leftOver({ state, retention, lossCheck }: CompareDeps, cid: CidText): AsyncIterable<Difference> {
  const pin = await state.get(cid)
  if (pin === undefined && (await lossCheck.disownIfLost(cid))) return
  if (!retention.isNeeded(cid, pin)) yield { cid, pin }
}

/** A cursor over the ledger's entries for pins. */
class Cursor {
  readonly #chunks: AsyncIterator<readonly (readonly [CidText, Entry])[]>
  #chunk: readonly (readonly [CidText, Entry])[] = []
  #at = 0
  #bytes: Uint8Array | undefined

  constructor(ledger: Ledger, options: AbortOptions) {
    this.#chunks = ledger.list(isPin, options)[Symbol.asyncIterator]()
  }

  /** The CID of the next entry. Undefined if `more` has to load the next chunk first. */
  get next(): CidText | undefined {
    return this.#chunk[this.#at]?.[0]
  }

  /** Consumes and returns the next entry if it belongs to `cid`. */
  takeEntryOf(cid: CidText): Entry {
    const entry = this.next === cid ? this.#chunk[this.#at]?.[1] : undefined
    if (entry !== undefined) this.take()
    return entry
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
      this.#chunk = value
      this.#at = 0
    }
    return true
  }

  async close(): Promise<void> {
    await this.#chunks.return?.()
  }
}
