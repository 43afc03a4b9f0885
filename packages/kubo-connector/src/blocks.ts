import { Readable } from 'node:stream'
import { type Block, type BlockPutOptions, type CidText, ClusterError } from '@cluster/interface'
import { canonicalCid, cidToBytes, isIdentity, parseCid } from '@cluster/interface/forms'
import { Deadline, untilAborted, yieldToEventLoop } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as z from 'zod'
import { dagImport, FIRST_PART, FOOT, fileBody, multipartOf, NEXT_PART } from './dag-import.ts'
import { carOf, HeldRoots, type Holder, holderOf, holdersOf, RootFinder, sectionOf } from './hold.ts'
import type { KuboRpc } from './rpc.ts'
import { SmallImports } from './small-imports.ts'

/** Without `mhtype`, Kubo would use the hash function from its `Import.HashFunction` setting. */
const PIN_PATH = 'block/put?cid-codec=dag-cbor&mhtype=sha2-256&pin=true'
const HEAD = Buffer.concat([FIRST_PART, carOf([])])
/** An upload within both limits is read into memory, so that it can share a request with others. */
const SMALL_BYTES = 256 * 1024
const SMALL_BLOCKS = 64
/** Small blocks are copied into buffers of this size, because one write per block would dominate the cost. */
const PACK_BYTES = 64 * 1024
/** Sections above this size are sent on their own. */
const COPIED_BYTES = PACK_BYTES / 4
/** Maximum bytes buffered for the connection. */
const HIGH_WATER = 256 * 1024
/**
 * Yield to the event loop after sending this many bytes. Otherwise up to 3 MB would be written to the socket without a
 * pause, which can stall the event loop for 15 ms in a virtual machine.
 */
const YIELD_BYTES = 256 * 1024
const HOLD_TIMEOUT_MS = 10_000
/**
 * Imported blocks are pinned temporarily to protect them from garbage collection. For an import smaller than this, the
 * import request itself creates the pin, which makes Kubo re-read all the blocks. For a larger import, it is faster to
 * send two extra requests that avoid the re-reading.
 */
const REREAD_BYTES = 16 * 1024 * 1024
/** Timeout for pinning with `block/put`. The call exceeds this time only when Kubo is about to collect garbage. */
const PIN_TIMEOUT_MS = 1_000
const ENDED = new Error('the import has ended')
const put = z.object({ Key: z.string() })

/** Block counts for one import. Blocks with an identity CID are not sent. */
interface Counts {
  given: number
  sent: number
  bytes: number
  last?: Block
  /** Undefined if the blocks need no protection from garbage collection. */
  roots: RootFinder | undefined
}

/** Stores blocks with `dag/import`, which takes half as long as `block/put` for small blocks. */
export class BlockWriter {
  /** The roots that the temporary pins of this writer protect. */
  readonly held = new HeldRoots()
  readonly #rpc: KuboRpc
  /** Uploads can share a temporary pin only if they report it to the same callback. */
  readonly #small = new WeakMap<object, SmallImports>()

  constructor(rpc: KuboRpc) {
    this.#rpc = rpc
  }

  async put(blocks: AsyncIterable<Block>, options: BlockPutOptions): Promise<void> {
    const { signal, onHold, pinsLast } = options
    signal?.throwIfAborted()
    const reading = new AbortController()
    const onAbort = () => reading.abort(signal?.reason)
    signal?.addEventListener('abort', onAbort)
    const counts: Counts = { given: 0, sent: 0, bytes: 0, roots: onHold && new RootFinder() }
    const sections = sectionsOf(untilAborted(blocks, reading.signal), counts)
    try {
      const first: Uint8Array[] = []
      for (let next = await sections.next(); !next.done; next = await sections.next()) {
        first.push(next.value)
        if (onHold === undefined || pinsLast || counts.bytes > SMALL_BYTES || counts.sent > SMALL_BLOCKS)
          return await this.#stream(first, sections, counts, options)
      }
      if (counts.given === 0)
        throw new ClusterError('BAD_REQUEST', { why: 'BlockStream: no blocks to peek in blocks channel' })
      if (onHold === undefined || first.length === 0) return
      const small = this.#small.get(onHold) ?? new SmallImports(this.#rpc, this.held, onHold)
      this.#small.set(onHold, small)
      await small.put({ sections: first, roots: counts.roots?.all() ?? [] }, options)
    } finally {
      signal?.removeEventListener('abort', onAbort)
      // Stop reading from `blocks`, which may be waiting for its next block.
      reading.abort(ENDED)
      await sections.return(undefined)
    }
  }

  /**
   * Streams blocks to Kubo as a CAR without roots, which Kubo stores in batches.
   *
   * Kubo may collect garbage right after the import. To protect the blocks, this method pins a temporary DAG node that
   * links to them before the import ends. That node is the root of a second CAR in the same request. This always works,
   * but Kubo then re-reads all the blocks. A large import therefore first tries to pin the node with `block/put`, which
   * reads no blocks. However, `block/put` hangs if a garbage collection is already waiting for the import to end.
   */
  async #stream(
    first: readonly Uint8Array[],
    others: AsyncIterable<Uint8Array>,
    counts: Counts,
    { signal, onHold, pinsLast }: BlockPutOptions,
  ): Promise<void> {
    const rpc = this.#rpc
    const ended = new AbortController()
    const request = Promise.withResolvers<void>()
    const outer = signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal])
    using deadline = new Deadline(rpc.clock, 0, { signal: outer })
    let holders: readonly Holder[] = []
    const body = async function* () {
      yield HEAD
      yield* first
      await yieldToEventLoop()
      yield* withYields(packed(others))
      if (pinsLast && counts.last !== undefined) {
        counts.sent++
        yield* [NEXT_PART, carOf([{ ...counts.last, links: [] }])]
      }
      holders = await holdersOf(counts.roots?.all() ?? [])
      if (holders.length > 0) {
        // Kubo syncs its datastore whenever it pins. For a large import, pin an empty node (`flusher`) to trigger that
        // without making Kubo re-read the blocks.
        const flusher = counts.bytes < REREAD_BYTES ? undefined : await holderOf([])
        await onHold?.(flusher === undefined ? holders : [...holders, flusher], request.promise)
        const carRoots =
          flusher !== undefined && (await pinWithoutReading(rpc, holders, deadline.signal)) ? [flusher] : holders
        counts.sent += carRoots.length
        yield NEXT_PART
        yield carOf(carRoots)
      }
      yield FOOT
    }
    const stream = Readable.from(body(), { objectMode: false, highWaterMark: HIGH_WATER })
    try {
      const pinFailure = await dagImport(rpc, stream, () => counts.sent, deadline)
      if (pinFailure === undefined) this.held.add(holders)
    } finally {
      stream.destroy()
      request.resolve()
      ended.abort(ENDED)
    }
  }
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

/**
 * Pins the temporary DAG nodes without making Kubo read their descendants. Returns false if Kubo is slow to respond, or
 * stores a node under an unexpected CID.
 */
async function pinWithoutReading(rpc: KuboRpc, holders: readonly Holder[], signal: AbortSignal): Promise<boolean> {
  using deadline = new Deadline(rpc.clock, PIN_TIMEOUT_MS, { signal })
  const pin = async ({ cid, data }: Holder): Promise<boolean> => {
    const { Key } = await rpc.json(put, { path: PIN_PATH, deadline, kind: 'short', body: fileBody(data) })
    if (canonicalCid(Key) === cid) return true
    // Kubo pinned the node under an unexpected CID. Unpin it now: the cluster has only recorded the expected CID, so
    // nothing would remove this pin later.
    using removal = rpc.deadline('pin/rm', HOLD_TIMEOUT_MS)
    await rpc.bytes({ path: `pin/rm?arg=${canonicalCid(Key)}`, deadline: removal, kind: 'short' })
    return false
  }
  try {
    return (await Promise.all(holders.map(pin))).every(Boolean)
  } catch {
    signal.throwIfAborted()
    return false
  }
}

/** Encodes blocks as CAR sections. */
async function* sectionsOf(
  blocks: AsyncIterable<Block>,
  counts: Counts,
): AsyncGenerator<Uint8Array, undefined, undefined> {
  for await (const { cid: text, data } of blocks) {
    counts.given++
    const cid = CID.decode(cidToBytes(text))
    // An identity CID contains its data, so there is no block to store.
    if (isIdentity(cid)) continue
    counts.sent++
    counts.last = { cid: text, data }
    counts.bytes += data.length
    await counts.roots?.add(cid, data)
    yield sectionOf(cid, data)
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
