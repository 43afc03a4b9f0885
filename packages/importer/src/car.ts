import { type AddedOutput, type CidText, ClusterError, errorText } from '@cluster/interface'
import { checkedCid } from '@cluster/runtime/forms'
import { asyncIterableReader, createDecoder } from '@ipld/car/decoder'
import { decode } from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import { hasherOfCode } from './hashers.ts'
import type { Allocate, PutBlock } from './nodes.ts'

const DAG_PB = 0x70
const RAW = 0x55
/** Also dag-cbor, dag-json, cbor and json. */
const CODECS: ReadonlySet<number> = new Set([RAW, DAG_PB, 0x71, 0x0129, 0x51, 0x0200])

/** Maximum size of a CAR section, as in Go. A larger section is treated as corrupt rather than read into memory. */
const SECTION_MAX = 32 * 1024 * 1024
/** The header is decoded whole, into up to 60 times its size. This has room for 25,000 roots. */
const HEADER_MAX = 1024 * 1024
const ZEROS = new Uint8Array(64 * 1024)

type Reader = ReturnType<typeof asyncIterableReader>
type Decoder = ReturnType<typeof createDecoder>
type Imported = Omit<AddedOutput, 'allocations'> & { cid: CidText }

interface CarOptions {
  /** Passes the root block last. */
  readonly isRootLast: boolean
  /** As in `ImportSink`. */
  readonly allocate?: Allocate | undefined
}

const refuse = (why: string, cause?: unknown): never => {
  throw new ClusterError('BAD_REQUEST', { why }, { cause })
}

/**
 * Verifies each block of a CAR file against its CID, and passes the block to `put`. The file need not contain its root
 * block. Returns the add's result for the client, in which the caller must fill in the name of the upload.
 */
export async function importCar(
  upload: AsyncIterable<Uint8Array>,
  put: PutBlock,
  options: CarOptions,
): Promise<Imported> {
  const source = upload[Symbol.asyncIterator]()
  try {
    return await importBlocks({ [Symbol.asyncIterator]: () => source }, put, options)
  } finally {
    await source.return?.()
  }
}

async function importBlocks(
  car: AsyncIterable<Uint8Array>,
  put: PutBlock,
  { isRootLast, allocate = (size) => new Uint8Array(size) }: CarOptions,
): Promise<Imported> {
  const { reader, decoder, roots } = await open(car)
  const [root] = roots
  if (root === undefined || roots.length > 1) return refuse('only CAR files with a single root are supported')
  let bytes = 0n
  let size: bigint | undefined
  let rootBlock: Uint8Array | undefined
  for await (const { cid, bytes: block } of checked(decoder, reader, allocate)) {
    bytes += BigInt(block.length)
    const isRoot = cid.equals(root)
    if (isRoot) size = fileSizeOf(root, block)
    if (isRoot && isRootLast) rootBlock = block
    else await put(cid, block)
  }
  if (rootBlock !== undefined) await put(root, rootBlock)
  return { name: '', cid: root.toString(), bytes, size }
}

/** Reads the roots from the header of a CAR file, and leaves the stream open. Throws BAD_REQUEST for any other file. */
export const carRoots = async (car: AsyncIterable<Uint8Array>): Promise<readonly CID[]> => (await open(car)).roots

const bounded = (reader: Reader, limit: () => number): Reader => ({
  upTo: (length) => reader.upTo(length),
  async exactly(length, seek) {
    if (length > limit()) throw new Error(`a section of ${length} bytes is too large`)
    return reader.exactly(length, seek)
  },
  seek: (length) => reader.seek(length),
  get pos() {
    return reader.pos
  },
})

/** Reads the header. Throws BAD_REQUEST. */
async function open(car: AsyncIterable<Uint8Array>) {
  let limit = HEADER_MAX
  const reader = bounded(asyncIterableReader(car), () => limit)
  const decoder = createDecoder(reader)
  try {
    const { roots } = await decoder.header()
    limit = SECTION_MAX
    return { reader, decoder, roots: roots.map(checkedCid) }
  } catch (err) {
    return refuse(`not a CAR file: ${errorText(err)}`, err)
  }
}

async function* checked(
  decoder: Decoder,
  reader: Reader,
  allocate: Allocate,
): AsyncIterable<{ cid: CID; bytes: Uint8Array }> {
  const header = await decoder.header()
  const end = header.version === 2 ? header.dataOffset + header.dataSize : Number.POSITIVE_INFINITY
  const iterator = decoder.blocks()[Symbol.asyncIterator]()
  const corrupt = (err: unknown) => refuse(`the CAR file is corrupt: ${errorText(err)}`, err)
  for (;;) {
    const [first] = await reader.upTo(1).catch(corrupt)
    // No section has the length 0.
    if (first === 0) {
      await skipPadding(reader, end).catch(corrupt)
      break
    }
    const next = await iterator.next().catch(corrupt)
    if (next.done) break
    const { cid } = next.value
    // The block is verified only here, so it must not change if the source reuses its buffer.
    const bytes = allocate(next.value.bytes.length)
    bytes.set(next.value.bytes)
    verifyBlock(cid, bytes)
    yield { cid, bytes }
  }
  if (header.version === 2 && reader.pos < end)
    refuse(`the CAR file is cut short: it has ${reader.pos} bytes, but its header declares blocks up to byte ${end}`)
}

/**
 * Skips the zeros after the last block, with which Filecoin pads its pieces. `end` is the position at which the blocks
 * end. Throws if data follows the zeros: they are then a hole in the file, and ignoring the rest would lose blocks.
 */
async function skipPadding(reader: Reader, end: number): Promise<void> {
  const start = reader.pos
  while (reader.pos < end) {
    const bytes = await reader.upTo(Math.min(ZEROS.length, end - reader.pos))
    if (bytes.length === 0) return
    if (Buffer.compare(bytes, ZEROS.subarray(0, bytes.length)) !== 0)
      throw new Error(`data follows the zero padding that starts at byte ${start}`)
    reader.seek(bytes.length)
  }
}

/** Throws BAD_REQUEST unless `block` matches `cid`, and has a supported codec and hash function. */
export function verifyBlock(cid: CID, block: Uint8Array): void {
  if (!CODECS.has(cid.code))
    refuse(
      `block ${cid} has codec 0x${cid.code.toString(16)}: only raw, dag-pb, dag-cbor, dag-json, cbor and json are supported`,
    )
  // An identity CID inlines its content, so there is no hash to check.
  if (cid.multihash.code === 0) return
  const code = cid.multihash.code
  const found = (hasherOfCode(code) ?? refuse(`block ${cid} has an unknown hash 0x${code.toString(16)}`)).digest(block)
  if (!CID.create(cid.version, cid.code, found).equals(cid)) refuse(`block ${cid} does not match its hash`)
}

/** The size of a UnixFS file; undefined for anything else. */
function fileSizeOf(cid: CID, block: Uint8Array): bigint | undefined {
  if (cid.code === RAW) return BigInt(block.length)
  if (cid.code !== DAG_PB) return undefined
  try {
    const { Data } = decode(block)
    const unixFs = Data === undefined ? undefined : UnixFS.unmarshal(Data)
    return unixFs?.type === 'file' || unixFs?.type === 'raw' ? unixFs.fileSize() : undefined
  } catch {
    // Not a UnixFS node, so it has no file size.
    return undefined
  }
}
