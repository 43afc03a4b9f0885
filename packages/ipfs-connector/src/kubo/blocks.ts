import { Readable } from 'node:stream'
import { type Block, type BlockPutOptions, type CidText, ClusterError } from '@cluster/interface'
import { canonicalCid, cidToBytes, isIdentity, parseCid } from '@cluster/interface/forms'
import { Deadline, untilAborted, yieldToEventLoop } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as z from 'zod'
import { carOf, type Holder, holderOf, holdersOf, sectionStart, Tops } from './hold.ts'
import type { KuboRpc } from './rpc.ts'

const PATH = 'dag/import?allow-big-block=true&fast-provide-root=false&stats=true'
/** Without `mhtype`, Kubo takes the hash function from its setting `Import.HashFunction`. */
const PIN_PATH = 'block/put?cid-codec=dag-cbor&mhtype=sha2-256&pin=true'
const BOUNDARY = 'cluster-block-boundary'
/** A CAR of version 1 begins with DAG-CBOR behind its length: `{ roots: [], version: 1 }`. */
const CAR_HEADER = Buffer.from('11a265726f6f7473806776657273696f6e01', 'hex')
const PART_HEADER = `--${BOUNDARY}\r\nContent-Disposition: file; filename=""\r\nContent-Type: application/octet-stream\r\n\r\n`
const HEAD = Buffer.concat([Buffer.from(PART_HEADER), CAR_HEADER])
const FOOT = Buffer.from(`\r\n--${BOUNDARY}--\r\n`)
/** Small blocks are copied into buffers of this size, since a write for each would cost more than all else. */
const PACK_BYTES = 64 * 1024
/** Larger blocks are sent as they are. */
const COPIED_BYTES = PACK_BYTES / 4
/** How many bytes may wait in this process for the connection. */
const WAITING_BYTES = 256 * 1024
/**
 * After so many bytes other work gets its turn. A socket takes 3 MB without a pause. In a virtual machine that can hold up
 * the event loop for 15 ms.
 */
const TURN_BYTES = 256 * 1024
const NEXT_PART = Buffer.from(`\r\n${PART_HEADER}`)
const HOLD_MS = 10_000
/** Kubo reads about as much as this in the time that two requests take. */
const READ_AGAIN_BYTES = 16 * 1024 * 1024
/** A pin waits longer than this only if Kubo is about to collect garbage. */
const PIN_MS = 1_000
const imported = z.object({ Stats: z.object({ BlockCount: z.number() }).optional() })
const put = z.object({ Key: z.string() })

/** Counts the blocks. Those with an identity CID are not sent. */
interface Counts {
  given: number
  sent: number
  bytes: number
  /** Undefined if the blocks need no protection from garbage collection. */
  tops: Tops | undefined
}

/**
 * Stores blocks as they come. They are sent as a CAR without roots, since Kubo then stores them in batches. With
 * `block/put`, small blocks take twice the time.
 *
 * Kubo may collect garbage directly after the import. To protect the blocks, it pins a node that links to them before the
 * import ends. As the root of a second CAR in the same request, the node is pinned for certain, but Kubo reads all blocks
 * once more for it. So after many bytes `block/put` is tried first, which pins without reading. It waits while Kubo waits
 * for the end of the import to collect garbage.
 */
export async function blockPut(
  rpc: KuboRpc,
  blocks: AsyncIterable<Block>,
  { signal, onHold }: BlockPutOptions,
): Promise<void> {
  const ended = new AbortController()
  const request = Promise.withResolvers<void>()
  const outer = signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal])
  using deadline = new Deadline(rpc.clock, 0, { signal: outer })
  const counts: Counts = { given: 0, sent: 0, bytes: 0, tops: onHold && new Tops() }
  const sections = sectionsOf(untilAborted(blocks, deadline.signal), counts)
  try {
    const first = await sections.next()
    if (counts.given === 0)
      throw new ClusterError('BAD_REQUEST', { why: 'BlockStream: no blocks to peek in blocks channel' })
    if (first.done) return
    const hold = async function* () {
      const holders = await holdersOf(counts.tops?.all() ?? [])
      if (holders.length === 0) return
      // With each pin Kubo flushes all blocks to the disk. For that, a node without links is enough.
      const flusher = counts.bytes < READ_AGAIN_BYTES ? undefined : await holderOf([])
      await onHold?.(flusher === undefined ? holders : [...holders, flusher], request.promise)
      const roots = flusher !== undefined && (await pinUnread(rpc, holders, deadline.signal)) ? [flusher] : holders
      counts.sent += roots.length
      yield NEXT_PART
      yield carOf(roots)
    }
    const body = bodyOf(first.value, inTurns(packed(sections)), hold(), (err) => ended.abort(err))
    const stored = await importCar(rpc, body, deadline)
    if (stored === counts.sent) return
    throw new ClusterError('IPFS_FAILED', { why: `IPFS stored ${stored} of ${counts.sent} blocks` })
  } finally {
    request.resolve()
    // End the source, which may be waiting for its next block.
    ended.abort(new Error('nobody takes it any more'))
    await sections.return(undefined)
  }
}

/**
 * Protects a stored block from garbage collection, but not the blocks below it. For this, the link to it is a CID with
 * the codec raw: a raw block has no links, and Kubo finds blocks by their hashes alone.
 */
export async function holdBlock(rpc: KuboRpc, text: CidText, { signal, onHold }: BlockPutOptions): Promise<void> {
  if (onHold === undefined) return
  const holder = await holderOf([CID.createV1(raw.code, parseCid(text).multihash)])
  const body = async function* () {
    yield Buffer.from(PART_HEADER)
    yield carOf([holder])
    yield FOOT
  }
  const request = Promise.withResolvers<void>()
  try {
    await onHold([holder], request.promise)
    using deadline = new Deadline(rpc.clock, HOLD_MS, {
      signal,
      expired: () => new Error('IPFS does not store a block'),
    })
    await importCar(rpc, body(), deadline)
  } finally {
    request.resolve()
  }
}

/** The body of a request that sends one file. */
export const fileBody = (data: Uint8Array): { type: string; stream: Readable } => ({
  type: `multipart/form-data; boundary=${BOUNDARY}`,
  stream: Readable.from([Buffer.concat([Buffer.from(PART_HEADER), data, FOOT])]),
})

/** Pins nodes without reading what they link to. False if Kubo does not do so at once, or under other CIDs. */
async function pinUnread(rpc: KuboRpc, holders: readonly Holder[], signal: AbortSignal): Promise<boolean> {
  using deadline = new Deadline(rpc.clock, PIN_MS, { signal })
  const pin = async ({ cid, data }: Holder): Promise<boolean> => {
    const { Key } = await rpc.json(put, { path: PIN_PATH, deadline, kind: 'short', body: fileBody(data) })
    if (canonicalCid(Key) === cid) return true
    // The ledger does not know this CID, so nothing else would ever remove its pin.
    using removal = rpc.deadline('pin/rm', HOLD_MS)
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

/** Sends a CAR. Gives the number of blocks that Kubo has stored. */
async function importCar(rpc: KuboRpc, car: AsyncIterable<Uint8Array>, deadline: Deadline): Promise<number> {
  const stream = Readable.from(car, { objectMode: false, highWaterMark: WAITING_BYTES })
  const body = { type: `multipart/form-data; boundary=${BOUNDARY}`, stream }
  let stored = 0
  try {
    for await (const batch of rpc.objects(imported, { path: PATH, deadline, kind: 'long', body })) {
      for (const { Stats } of batch) stored += Stats?.BlockCount ?? 0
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
  try {
    yield* others
    yield* hold
  } catch (err) {
    // The request must fail with the error of the source, and not with that of a broken connection.
    fail(err)
    throw err
  }
  yield FOOT
}

/** The blocks as they stand in a CAR. */
async function* sectionsOf(
  blocks: AsyncIterable<Block>,
  counts: Counts,
): AsyncGenerator<Uint8Array, undefined, undefined> {
  for await (const { cid: text, data } of blocks) {
    counts.given++
    const cid = CID.decode(cidToBytes(text))
    // Such a CID contains its data, so that there is no block to store.
    if (isIdentity(cid)) continue
    counts.sent++
    counts.bytes += data.length
    await counts.tops?.add(cid, data)
    yield sectionStart(cid, data)
    yield data
  }
}

/** Joins small pieces. */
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

async function* inTurns(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let bytes = 0
  for await (const piece of pieces) {
    yield piece
    bytes += piece.length
    if (bytes < TURN_BYTES) continue
    bytes = 0
    await yieldToEventLoop()
  }
}
