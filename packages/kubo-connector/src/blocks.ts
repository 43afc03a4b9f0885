import { Readable } from 'node:stream'
import { type Block, type BlockPutOptions, type CidText, ClusterError } from '@cluster/interface'
import { canonicalCid, cidToBytes, isIdentity, parseCid } from '@cluster/interface/forms'
import { Deadline, untilAborted, yieldToEventLoop } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as z from 'zod'
import { carOf, type Holder, holderOf, holdersOf, RootFinder, sectionOf } from './hold.ts'
import type { KuboRpc } from './rpc.ts'

const PATH = 'dag/import?allow-big-block=true&fast-provide-root=false&stats=true'
/** Without `mhtype`, Kubo would use the hash function from its `Import.HashFunction` setting. */
const PIN_PATH = 'block/put?cid-codec=dag-cbor&mhtype=sha2-256&pin=true'
const BOUNDARY = 'cluster-block-boundary'
const PART_HEADER = `--${BOUNDARY}\r\nContent-Disposition: file; filename=""\r\nContent-Type: application/octet-stream\r\n\r\n`
const HEAD = Buffer.concat([Buffer.from(PART_HEADER), carOf([])])
const FOOT = Buffer.from(`\r\n--${BOUNDARY}--\r\n`)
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
const NEXT_PART = Buffer.from(`\r\n${PART_HEADER}`)
const HOLD_TIMEOUT_MS = 10_000
/**
 * Imported blocks are pinned temporarily to protect them from garbage collection. For an import smaller than this, the
 * import request itself creates the pin, which makes Kubo re-read all the blocks. For a larger import, it is faster to
 * send two extra requests that avoid the re-reading.
 */
const REREAD_BYTES = 16 * 1024 * 1024
/** Timeout for pinning with `block/put`. The call exceeds this time only when Kubo is about to collect garbage. */
const PIN_TIMEOUT_MS = 1_000
const imported = z.object({
  Stats: z.object({ BlockCount: z.number() }).optional(),
  Root: z.object({ PinErrorMsg: z.string().optional() }).nullish(),
})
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

/**
 * Streams blocks to Kubo as a CAR without roots, which Kubo stores in batches. Sending them with `block/put` would take
 * twice as long for small blocks.
 *
 * Kubo may collect garbage right after the import. To protect the blocks, this function pins a temporary DAG node that
 * links to them before the import ends. A small import sends that node as the root of a second CAR in the same request.
 * This always works, but Kubo then re-reads all the blocks. A large import therefore first tries to pin the node with
 * `block/put`, which reads no blocks. However, `block/put` hangs if a garbage collection is already waiting for the
 * import to end.
 */
export async function blockPut(
  rpc: KuboRpc,
  blocks: AsyncIterable<Block>,
  { signal, onHold, pinsLast }: BlockPutOptions,
): Promise<void> {
  const ended = new AbortController()
  const request = Promise.withResolvers<void>()
  const outer = signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal])
  using deadline = new Deadline(rpc.clock, 0, { signal: outer })
  const counts: Counts = { given: 0, sent: 0, bytes: 0, roots: onHold && new RootFinder() }
  const sections = sectionsOf(untilAborted(blocks, deadline.signal), counts)
  try {
    const first = await sections.next()
    if (counts.given === 0)
      throw new ClusterError('BAD_REQUEST', { why: 'BlockStream: no blocks to peek in blocks channel' })
    if (first.done) return
    const hold = async function* () {
      if (pinsLast && counts.last !== undefined) {
        counts.sent++
        yield* [NEXT_PART, carOf([{ ...counts.last, links: [] }])]
      }
      const holders = await holdersOf(counts.roots?.all() ?? [])
      if (holders.length === 0) return
      // Kubo fsyncs all blocks whenever it pins. For a large import, pin an empty node (`flusher`) to trigger that
      // fsync without making Kubo re-read the blocks.
      const flusher = counts.bytes < REREAD_BYTES ? undefined : await holderOf([])
      await onHold?.(flusher === undefined ? holders : [...holders, flusher], request.promise)
      const carRoots =
        flusher !== undefined && (await pinWithoutReading(rpc, holders, deadline.signal)) ? [flusher] : holders
      counts.sent += carRoots.length
      yield NEXT_PART
      yield carOf(carRoots)
    }
    const body = bodyOf(first.value, withYields(packed(sections)), hold(), (err) => ended.abort(err))
    const stored = await importCar(rpc, body, deadline)
    if (stored === counts.sent) return
    throw new ClusterError('IPFS_FAILED', { why: `IPFS stored ${stored} of ${counts.sent} blocks` })
  } finally {
    request.resolve()
    // Stop reading from `blocks`, which may be waiting for its next block.
    ended.abort(new Error('the import has ended'))
    await sections.return(undefined)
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
  const body = async function* () {
    yield Buffer.from(PART_HEADER)
    yield carOf(holders)
    yield FOOT
  }
  const request = Promise.withResolvers<void>()
  try {
    if (holders.length > 0) {
      if (onHold === undefined) throw new ClusterError('BAD_REQUEST', { why: 'keeping blocks in Kubo needs onHold' })
      await onHold(holders, request.promise)
      await importCar(rpc, body(), deadline, { mustPin: true })
    }
    return { [Symbol.dispose]: () => request.resolve() }
  } catch (err) {
    request.resolve()
    throw err
  }
}

/** Builds a multipart request body containing one file. */
export const fileBody = (data: Uint8Array): { type: string; stream: Readable } => ({
  type: `multipart/form-data; boundary=${BOUNDARY}`,
  stream: Readable.from([Buffer.concat([Buffer.from(PART_HEADER), data, FOOT])]),
})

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

/** Sends a CAR and returns the number of blocks that Kubo stored. */
async function importCar(
  rpc: KuboRpc,
  car: AsyncIterable<Uint8Array>,
  deadline: Deadline,
  { mustPin = false } = {},
): Promise<number> {
  const stream = Readable.from(car, { objectMode: false, highWaterMark: HIGH_WATER })
  const body = { type: `multipart/form-data; boundary=${BOUNDARY}`, stream }
  let stored = 0
  try {
    for await (const batch of rpc.objects(imported, { path: PATH, deadline, kind: 'long', body })) {
      for (const { Stats, Root } of batch) {
        if (mustPin && Root?.PinErrorMsg) throw new ClusterError('IPFS_FAILED', { why: Root.PinErrorMsg })
        stored += Stats?.BlockCount ?? 0
      }
    }
  } finally {
    stream.destroy()
  }
  return stored
}

async function* bodyOf(
  first: Uint8Array,
  others: AsyncIterable<Uint8Array>,
  hold: AsyncIterable<Uint8Array>,
  fail: (err: unknown) => void,
) {
  yield HEAD
  yield first
  await yieldToEventLoop()
  try {
    yield* others
    yield* hold
  } catch (err) {
    // Reading the blocks failed. Abort the request with that error, so that the caller sees it instead of the resulting
    // connection error.
    fail(err)
    throw err
  }
  yield FOOT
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
