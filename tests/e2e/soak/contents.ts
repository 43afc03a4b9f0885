import { createHash } from 'node:crypto'
import type { SeededRandom } from '@cluster/testkit'
import { CarBufferWriter } from '@ipld/car'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { cidOf } from '../src/pins.ts'

/** The chunk size of both Kubo and the cluster. */
const CHUNK = 262_144
/**
 * The number of groups into which the test contents are divided. Contents in the same group start with the same bytes,
 * and therefore share blocks and shards.
 */
const FAMILIES = 4
const CHUNKS_MAX = 12
const FILES_MAX = 40
/** The file name used in single-file uploads. */
export const LARGE = 'large'

export interface File {
  readonly name: string
  readonly data: Uint8Array
}

/** Content for an add. */
export interface Content {
  /**
   * Identifies the content. Also used as the pin's name, so that the pin can be found if the response with its CID was
   * lost.
   */
  readonly name: string
  /** Generates the files on demand, since keeping them all would take too much memory. */
  readonly files: () => readonly File[]
  /** The CIDs of the roots, if they are known before the add. */
  readonly cids: readonly string[] | undefined
  readonly isSharded: boolean
  /** The query for `POST /add`. */
  readonly query: string
}

/** Generates the test contents of one soak run. No two contents have the same root CID. */
export class Contents {
  readonly #tag: string
  #count = 0

  constructor(seed: number) {
    this.#tag = `soak ${seed}`
  }

  next(random: SeededRandom): Content {
    const name = `${this.#tag} ${++this.#count}`
    const kind = random.pick([this.#texts, this.#texts, this.#folder, this.#large, this.#sharded, this.#car])
    return kind(name, random)
  }

  /** One small file. */
  text(): Content {
    return texts(`${this.#tag} ${++this.#count}`, 1)
  }

  readonly #texts = (name: string, random: SeededRandom): Content => texts(name, random.int(1, FILES_MAX))

  readonly #folder = (name: string, random: SeededRandom): Content => {
    const { files, query } = texts(name, random.int(1, FILES_MAX))
    return { name, files, cids: undefined, isSharded: false, query: `${query}&wrap-with-directory=true` }
  }

  readonly #large = (name: string, random: SeededRandom): Content => {
    const files = this.#file(name, random)
    return { name, files, cids: undefined, isSharded: false, query: 'raw-leaves=true' }
  }

  readonly #sharded = (name: string, random: SeededRandom): Content => {
    const files = this.#file(name, random)
    const size = random.int(1, 3) * CHUNK + 100_000
    return { name, files, cids: undefined, isSharded: true, query: `raw-leaves=true&shard=true&shard-size=${size}` }
  }

  /** A CAR that shares blocks with other contents. */
  readonly #car = (name: string, random: SeededRandom): Content => {
    const leaves = [Buffer.from(name), ...Array.from({ length: random.int(1, 20) }, (_, n) => Buffer.from(`leaf ${n}`))]
    const blocks = leaves.map((bytes) => ({ cid: CID.parse(cidOf(bytes)), bytes }))
    const bytes = dagCbor.encode(blocks.map(({ cid }) => cid))
    const root = {
      cid: CID.createV1(dagCbor.code, Digest.create(18, createHash('sha256').update(bytes).digest())),
      bytes,
    }
    const writer = CarBufferWriter.createWriter(new ArrayBuffer(1_000_000), { roots: [root.cid] })
    for (const block of [root, ...blocks]) writer.write(block)
    const data = writer.close({ resize: true })
    return {
      name,
      files: () => [{ name: 'car', data }],
      cids: [root.cid.toString()],
      isSharded: false,
      query: 'format=car',
    }
  }

  #file(name: string, random: SeededRandom): () => readonly File[] {
    const family = `${this.#tag}/${random.int(1, FAMILIES)}`
    const common = Array.from({ length: random.int(0, CHUNKS_MAX - 1) }, (_, n) => `${family}/${n}`)
    return () => [{ name: LARGE, data: Buffer.concat([...common, name].map(chunk)) }]
  }
}

function texts(name: string, count: number): Content {
  const files = Array.from({ length: count }, (_, n) => ({ name: `${n}.txt`, data: Buffer.from(`${name}, file ${n}`) }))
  const cids = files.map(({ data }) => cidOf(data))
  return { name, files: () => files, cids, isSharded: false, query: 'cid-version=1&raw-leaves=true' }
}

function chunk(name: string): Buffer {
  return Buffer.alloc(CHUNK, createHash('sha256').update(name).digest())
}
