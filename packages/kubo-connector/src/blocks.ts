import { type Block, type BlockPutOptions, type CidText, ClusterError } from '@cluster/interface'
import { Deadline, untilAborted, yieldToEventLoop } from '@cluster/runtime'
import { Loans } from '@cluster/runtime/buffers'
import { cidToBytes, isIdentity, parseCid } from '@cluster/runtime/forms'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { dagImport, FIRST_PART, FOOT, multipartOf, NEXT_PART } from './dag-import.ts'
import type { Flusher } from './flusher.ts'
import { HeldBlocks, ImportedLinks } from './held-blocks.ts'
import { carOf, holdersOf, RootFinder, sectionHeadOf } from './hold.ts'
import type { KuboRpc } from './rpc.ts'

const HEAD = Buffer.concat([FIRST_PART, carOf([])])
/** With `pinsLast`, an import up to this size is sent in one piece, which is cheaper than a stream. */
const SMALL_BYTES = 1024 * 1024
/** Small blocks are copied into buffers of this size, because one write per block would dominate the cost. */
const PACK_BYTES = 128 * 1024
/** Sections above this size are sent on their own. */
const COPIED_BYTES = PACK_BYTES / 8
/**
 * Yield to the event loop after sending this many bytes. Otherwise up to 3 MB would be written to the socket without a
 * pause, which can stall the event loop for 15 ms in a virtual machine.
 */
const YIELD_BYTES = 256 * 1024
const HOLD_TIMEOUT_MS = 10_000
const ENDED = new Error('the import has ended')

/** Block counts for one import. Blocks with an identity CID are not sent. */
interface Counts {
  given: number
  sent: number
  bytes: number
  last?: Block
  /** Keeps `last`, which is still needed when the stream has ended. */
  readonly loan: Loans
  /** Set for `pinsLast`. */
  readonly links: ImportedLinks | undefined
  /** Set for `onHold`. */
  readonly roots: RootFinder | undefined
}

/** Stores blocks with `dag/import`, which takes half as long as `block/put` for small blocks. */
export class BlockWriter {
  readonly #rpc: KuboRpc
  readonly #flusher: Pick<Flusher, 'flush'> | undefined
  #held = new HeldBlocks()
  #outages = 0

  constructor(rpc: KuboRpc, flusher?: Pick<Flusher, 'flush'>) {
    this.#rpc = rpc
    this.#flusher = flusher
  }

  /** Empty after each outage, in which Kubo may have lost blocks or pins. */
  get held(): HeldBlocks {
    if (this.#outages !== this.#rpc.outages) this.#held = new HeldBlocks()
    this.#outages = this.#rpc.outages
    return this.#held
  }

  /**
   * Sends the blocks as a CAR without roots, which Kubo stores in batches. Kubo may collect garbage right after the
   * import, so the nodes that protect them are the roots of a second CAR in the same request.
   */
  async put(blocks: AsyncIterable<Block>, { signal, onHold, pinsLast }: BlockPutOptions): Promise<void> {
    signal?.throwIfAborted()
    const reading = new AbortController()
    const onAbort = () => reading.abort(signal?.reason)
    signal?.addEventListener('abort', onAbort)
    const links = pinsLast ? new ImportedLinks() : undefined
    using loan = new Loans()
    const counts: Counts = { given: 0, sent: 0, bytes: 0, loan, links, roots: onHold && new RootFinder() }
    const sections = sectionsOf(untilAborted(blocks, reading.signal), counts)
    const request = Promise.withResolvers<void>()
    const end = async (): Promise<readonly Uint8Array[]> => {
      reading.signal.throwIfAborted()
      const holders = await holdersOf(counts.roots?.all() ?? [])
      if (holders.length > 0) await onHold?.(holders, request.promise)
      const roots = pinsLast && counts.last !== undefined ? [counts.last, ...holders] : holders
      counts.sent += roots.length
      return roots.length === 0 ? [FOOT] : [NEXT_PART, carOf(roots), FOOT]
    }
    let stream: AsyncIterable<Uint8Array> | undefined
    try {
      const start: Uint8Array[] = [HEAD]
      using loans = new Loans()
      for (let next = await sections.next(); !next.done; next = await sections.next()) {
        start.push(next.value)
        loans.add(next.value)
        if (pinsLast && counts.bytes <= SMALL_BYTES) continue
        stream = bodyOf(Buffer.concat(start), sections, end)
        break
      }
      if (counts.given === 0)
        throw new ClusterError('BAD_REQUEST', { why: 'BlockStream: no blocks to peek in blocks channel' })
      if (counts.sent === 0 && !pinsLast) return
      const body = stream ?? Buffer.concat([...start, ...(await end())])
      loans[Symbol.dispose]()
      using deadline = new Deadline(this.#rpc.clock, 0, { signal: reading.signal })
      const pinFailure = await dagImport(this.#rpc, body, () => counts.sent, deadline)
      // An outage during the flush replaces `this.held`, and so forgets this import too.
      const { held } = this
      await this.#flusher?.flush({ signal: reading.signal })
      if (links !== undefined && pinFailure === undefined && counts.last !== undefined) held.add(counts.last, links)
    } finally {
      request.resolve()
      signal?.removeEventListener('abort', onAbort)
      // Stop reading from `blocks`, which may be waiting for its next block.
      reading.abort(ENDED)
      await sections.return(undefined)
    }
  }
}

async function* bodyOf(
  start: Uint8Array,
  sections: AsyncIterable<Uint8Array>,
  end: () => Promise<readonly Uint8Array[]>,
): AsyncGenerator<Uint8Array> {
  yield start
  await yieldToEventLoop()
  yield* withYields(packed(sections))
  yield* await end()
}

/** Protects a stored block, but not its descendants, from garbage collection. */
export async function holdBlock(rpc: KuboRpc, text: CidText, { signal, onHold }: BlockPutOptions): Promise<void> {
  if (onHold === undefined) return
  using deadline = new Deadline(rpc.clock, HOLD_TIMEOUT_MS, {
    signal,
    expired: () => new Error('timed out storing a block in IPFS'),
  })
  using _ = await holdBlocks(rpc, [text], onHold, deadline)
}

/**
 * Pins temporary DAG nodes whose links to the stored blocks are CIDs with the raw codec. Kubo finds a block by its hash
 * alone, and does not follow links in raw blocks. `onHold` may remove the pins once the result is disposed of.
 */
export async function holdBlocks(
  rpc: KuboRpc,
  blocks: readonly CidText[],
  onHold: BlockPutOptions['onHold'],
  deadline: Deadline,
): Promise<Disposable> {
  const holders = await holdersOf(blocks.map((text) => CID.createV1(raw.code, parseCid(text).multihash)))
  const request = Promise.withResolvers<void>()
  try {
    if (holders.length > 0) {
      if (onHold === undefined) throw new ClusterError('BAD_REQUEST', { why: 'keeping blocks in Kubo needs onHold' })
      await onHold(holders, request.promise)
      const why = await dagImport(rpc, multipartOf([carOf(holders)]), () => holders.length, deadline)
      if (why !== undefined) throw new ClusterError('IPFS_FAILED', { why })
    }
    return { [Symbol.dispose]: () => request.resolve() }
  } catch (err) {
    request.resolve()
    throw err
  }
}

/** Encodes blocks as CAR sections. */
async function* sectionsOf(
  blocks: AsyncIterable<Block>,
  counts: Counts,
): AsyncGenerator<Uint8Array, undefined, undefined> {
  for await (const { cid: text, data } of blocks) {
    counts.given++
    using _earlier = counts.loan.move()
    counts.loan.add(data)
    counts.last = { cid: text, data }
    const cid = CID.decode(cidToBytes(text))
    // An identity CID contains its data, so there is no block to store.
    if (isIdentity(cid)) continue
    counts.sent++
    counts.bytes += data.length
    await counts.links?.add(cid, data)
    await counts.roots?.add(cid, data)
    yield sectionHeadOf(cid, data.length)
    yield data
  }
}

/** Coalesces small chunks into larger buffers. */
async function* packed(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let room = Buffer.alloc(0)
  let size = 0
  const take = () => {
    const pack = room.subarray(0, size)
    room = room.subarray(size)
    size = 0
    return pack
  }
  for await (const piece of pieces) {
    const isLarge = piece.length > COPIED_BYTES
    if (size > 0 && (isLarge || size + piece.length > room.length)) yield take()
    if (isLarge) {
      yield piece
      continue
    }
    if (piece.length > room.length) room = Buffer.allocUnsafeSlow(PACK_BYTES)
    room.set(piece, size)
    size += piece.length
  }
  if (size > 0) yield take()
}

async function* withYields(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let bytes = 0
  for await (const piece of pieces) {
    yield piece
    bytes += piece.length
    if (bytes < YIELD_BYTES) continue
    bytes = 0
    await yieldToEventLoop()
  }
}
