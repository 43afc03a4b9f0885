import type { AbortOptions, CidText, Pin } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import { isDamagedMark, isHeldMark, isPinMark, type LedgerMark, type PinLedger } from './ledger.ts'
import { type Held, heldByIpfs, type ListingDeps } from './listing.ts'
import type { OwnPins } from './own-pins.ts'
import { pinnedHere } from './pinned-here.ts'

export interface Difference {
  cid: CidText
  pin: Pin | undefined
  /** It is allocated here, and the ledger knows that IPFS has lost blocks of it. */
  isDamaged?: boolean
}

export interface CompareDeps extends ListingDeps {
  own: OwnPins
  isHeld?: (cid: CidText) => boolean
  /** Whether to ask IPFS what it has, instead of using the ledger. */
  verify: boolean
}

/**
 * Finds out what is left to do: it compares what the pinset wants of this peer with what IPFS has. Pinset and ledger
 * are in the same order, and are read once, side by side. Changes meanwhile do no harm, since each operation reads the
 * pinset again before it acts.
 */
export async function* compare(deps: CompareDeps, options: AbortOptions): AsyncIterable<Difference> {
  const marks = new Marks(deps.ledger, options)
  const asks = deps.verify || ((await marks.more()) ? deps.ipfs.listsAtOnce === true : await claimWanted(deps, options))
  const held = asks ? await heldByIpfs(deps, options) : undefined
  try {
    // If IPFS does not answer, nobody knows what is missing.
    if (deps.verify && held?.failure !== undefined) throw held.failure
    yield* differences(deps, marks, held?.failure === undefined ? held : undefined, options)
  } finally {
    held?.release()
    await marks.close()
  }
}

/**
 * For an empty ledger. IPFS may have all pins already, if another peer was here before, or the pinset was imported. One
 * list of IPFS tells that. Before, all wanted pins are noted in the ledger, so that those which leave the pinset
 * meanwhile are removed from IPFS, too. Gives false if the pinset wants nothing here.
 */
async function claimWanted({ state, self, own }: CompareDeps, options: AbortOptions): Promise<boolean> {
  let wantsAny = false
  for await (const chunk of state.list(options)) {
    const wanted = chunk.filter((pin) => pinnedHere(pin, self))
    await Promise.all(wanted.map(({ cid }) => own.claim(cid)))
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
  const { state, self, own, operations } = deps
  for await (const chunk of state.list(options)) {
    for (const pin of chunk) {
      const { cid } = pin
      while ((marks.next !== undefined || (await marks.more())) && marks.isBefore(cid))
        yield* leftOver(deps, marks.take())
      const mark = marks.next === cid ? marks.mark : undefined
      if (mark !== undefined) marks.take()
      if (!pinnedHere(pin, self)) {
        // A retained replica must stop counting now, not when its unpin is retried.
        if (held?.has(pin)) operations.lost.delete(cid)
        else if (held !== undefined && isHeldMark(mark)) operations.noteLost(pin)
        if (mark !== undefined) yield* leftOver(deps, cid)
      } else if (isDamagedMark(mark) && (await own.isDamaged(cid))) yield { cid, pin, isDamaged: true }
      else if (held === undefined ? !isHeldMark(mark) : !held.has(pin)) yield { cid, pin }
      else if (!operations.has(cid)) {
        if (held !== undefined) operations.lost.delete(cid)
        if (!isHeldMark(mark)) await own.held(cid)
      }
    }
  }
  while (marks.next !== undefined || (await marks.more())) yield* leftOver(deps, marks.take())
}

/** A pin of the cluster that the pinset does not want here any more. Nothing if IPFS keeps all pins. */
async function* leftOver({ state, self, ipfs, isHeld }: CompareDeps, cid: CidText): AsyncIterable<Difference> {
  if (ipfs.keepsPins) return
  const pin = await state.get(cid)
  if (pin === undefined ? !isHeld?.(cid) : !pinnedHere(pin, self)) yield { cid, pin }
}

/** The entries of the ledger for pins of the pinset, one after the other. */
class Marks {
  readonly #chunks: AsyncIterator<readonly (readonly [CidText, LedgerMark])[]>
  #chunk: readonly (readonly [CidText, LedgerMark])[] = []
  #at = 0
  #bytes: Uint8Array | undefined

  constructor(ledger: PinLedger, options: AbortOptions) {
    this.#chunks = ledger.list(options)[Symbol.asyncIterator]()
  }

  /** The CID of the next entry. Undefined if `more` has to read further ones first. */
  get next(): CidText | undefined {
    return this.#chunk[this.#at]?.[0]
  }

  get mark(): LedgerMark | undefined {
    return this.#chunk[this.#at]?.[1]
  }

  take(): CidText {
    const { next } = this
    if (next === undefined) throw new RangeError('no entry is next')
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

  /** False at the end. */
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
