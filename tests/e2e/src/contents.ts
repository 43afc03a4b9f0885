import { hash } from 'node:crypto'
import type { AddOptions, Block } from '@cluster/interface'
import { CarBufferWriter } from '@ipld/car'
import * as dagCbor from '@ipld/dag-cbor'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'

/** The chunk size of both Kubo and the cluster. */
export const CHUNK = 262_144

export interface File {
  readonly name: string
  readonly data: Uint8Array
}

/** Content for an add. */
export interface Content {
  /** Also the pin's name, so that the pin can be found if the response with its CID was lost. */
  readonly name: string
  /** Generates the files on demand, since keeping them all would take too much memory. */
  readonly files: () => readonly File[]
  /** The CID of each file, if it is a root and is known before the add. */
  readonly cids: readonly string[] | undefined
  readonly options: Partial<AddOptions>
}

export const blockOf = (data: Uint8Array, codec: number = raw.code): Block => ({
  cid: CID.createV1(codec, Digest.create(0x12, hash('sha256', data, 'buffer'))).toString(),
  data,
})

/** The bytes of a chunk follow from its label, so contents share a block for each label that they share. */
export const chunkOf = (label: string): Buffer => Buffer.alloc(CHUNK, hash('sha256', label, 'buffer'))

export const labelsOf = (prefix: string, length: number): string[] => Array.from({ length }, (_, n) => `${prefix}/${n}`)

/** Small files, each of which gets its own pin. */
export function texts(name: string, count: number): Content {
  const files = labelsOf(name, count).map((text, n) => ({ name: `${n}.txt`, data: Buffer.from(text) }))
  const cids = files.map(({ data }) => blockOf(data).cid)
  return { name, files: () => files, cids, options: { cidVersion: 1, rawLeaves: true } }
}

export function folder(name: string, count: number): Content {
  const { files, options } = texts(name, count)
  return { name, files, cids: undefined, options: { ...options, wrap: true } }
}

const DAG_PB = 0x70
const SNAPSHOT_FILE_BYTES = 20_000

/** A folder with one file of one block for each label, and the CID that an add gives it. */
export function snapshot(name: string, labels: readonly string[]): { content: Content; cid: string } {
  const files = () =>
    labels.map((label, n) => ({
      name: `${n}`.padStart(3, '0'),
      data: Buffer.alloc(SNAPSHOT_FILE_BYTES, hash('sha256', label, 'buffer')),
    }))
  const int = (value: number) => varint.encodeTo(value, new Uint8Array(varint.encodingLength(value)))
  const field = (tag: number, ...parts: Uint8Array[]) => {
    const bytes = Buffer.concat(parts)
    return Buffer.concat([int(tag), int(bytes.length), bytes])
  }
  // dag-pb: links of a hash, a name and a size, and then the UnixFS type of a directory.
  const links = files().map(({ name, data }) => {
    const { bytes } = CID.parse(blockOf(data).cid)
    return field(0x12, field(0x0a, bytes), field(0x12, Buffer.from(name)), int(0x18), int(data.length))
  })
  const { cid } = blockOf(Buffer.concat([...links, field(0x0a, Buffer.of(0x08, 1))]), DAG_PB)
  return { content: { name, files, cids: undefined, options: { cidVersion: 1, rawLeaves: true, wrap: true } }, cid }
}

export const file = (name: string, labels: readonly string[], options: Partial<AddOptions> = {}): Content => ({
  name,
  files: () => [{ name: 'file', data: Buffer.concat(labels.map(chunkOf)) }],
  cids: undefined,
  options: { rawLeaves: true, ...options },
})

export const sharded = (name: string, labels: readonly string[], chunksPerShard: number): Content =>
  file(name, labels, { shard: true, shardSize: BigInt(chunksPerShard * CHUNK + 100_000) })

/** A dag-cbor root, followed by its raw leaves. */
export function dagOf(labels: readonly string[]): readonly [Block, ...Block[]] {
  const leaves = labels.map((label) => blockOf(chunkOf(label)))
  return [blockOf(dagCbor.encode(leaves.map(({ cid }) => CID.parse(cid))), dagCbor.code), ...leaves]
}

/** The blocks are in the order of a download, which is therefore the same file. */
export function car(name: string, labels: readonly string[]): Content {
  const [{ cid: root }] = dagOf(labels)
  const files = () => {
    const buffer = new ArrayBuffer((labels.length + 1) * CHUNK)
    const writer = CarBufferWriter.createWriter(buffer, { roots: [CID.parse(root)] })
    for (const { cid, data } of dagOf(labels)) writer.write({ cid: CID.parse(cid), bytes: data })
    return [{ name: 'file', data: writer.close({ resize: true }) }]
  }
  return { name, files, cids: [root], options: { format: 'car' } }
}
