/** Reads the files of IPFS nodes, so that a test does not depend on what a peer reports about them. */

import { closeSync, existsSync, openSync, readSync, writeSync } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { cidOfKey, isDataOf, linksOf } from '@cluster/connector-kit'
import { type Extent, listRecords } from '@cluster/ipfs-connector/harness'
import { eventually, type Kubo, type SeededRandom } from '@cluster/testkit'
import { base32upper } from 'multiformats/bases/base32'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import type { Peer } from './peer.ts'

/** Blocks by their `rawCid`. */
export type Blocks = ReadonlyMap<string, Buffer>

/** A peer and, unless it has an embedded node, its Kubo. */
export interface Machine {
  readonly peer: Peer
  readonly kubo?: Kubo | undefined
}

/** IPFS finds a block by its hash alone, so all CIDs of one block have the same raw CID. */
export const rawCid = (cid: string): string => CID.createV1(raw.code, CID.parse(cid).multihash).toString()

export const isLeaseNode = (data: Buffer): boolean => data.includes('ipfs-cluster')

/** A collection may delete or move files while they are read. */
const STEADY = { timeoutMs: 60_000, intervalMs: 200 }

/** An embedded node's blocks include those that are removed, but still take space in a pack. */
export const storedBlocks = ({ peer, kubo }: Machine): Promise<Blocks> =>
  eventually(() => (kubo ? flatfsBlocks(kubo) : packedBlocks(peer)), STEADY)

async function flatfsBlocks({ folder }: Kubo): Promise<Blocks> {
  const blocks = new Map<string, Buffer>()
  for (const path of await readdir(join(folder, 'blocks'), { recursive: true })) {
    if (!/^\w\w\/\w+\.data$/.test(path)) continue
    const hash = Digest.decode(base32upper.baseDecode(basename(path, '.data')))
    blocks.set(CID.createV1(raw.code, hash).toString(), await readFile(join(folder, 'blocks', path)))
  }
  return blocks
}

const packedBlocks = async (peer: Peer): Promise<Blocks> =>
  new Map((await packedRecords(peer)).map(({ cid, data }) => [cid, data]))

interface StoredRecord {
  readonly cid: string
  readonly path: string
  readonly offset: number
  readonly data: Buffer
}

/** A block has several records if it was repaired or is being moved. */
async function packedRecords({ setup }: Peer): Promise<readonly StoredRecord[]> {
  const folder = join(setup.folder, 'ipfs/repo/packs')
  const list = async () => (await readdir(folder)).filter((name) => name.endsWith('.pack'))
  const sizes = async () =>
    `${await Promise.all((await list()).map(async (name) => [name, (await stat(join(folder, name))).size]))}`
  const before = await sizes()
  const found: StoredRecord[] = []
  for (const name of await list()) {
    const path = join(folder, name)
    const bytes = await readFile(path)
    const read = async ({ offset, length }: Extent) => bytes.subarray(offset, offset + length)
    const { records } = await listRecords(read, { pack: Number.parseInt(name, 10), offset: 0, length: bytes.length })
    for (const record of records)
      found.push({
        cid: rawCid(cidOfKey(record.key).toString()),
        path,
        offset: record.offset,
        data: await read(record),
      })
  }
  if ((await sizes()) !== before) throw new Error(`the packs in ${folder} keep changing`)
  return found
}

const recordsOf = async (peer: Peer, cid: string): Promise<readonly StoredRecord[]> =>
  (await packedRecords(peer)).filter((record) => record.cid === rawCid(cid))

export function hasIntactCopy({ peer, kubo }: Machine, cid: string): Promise<boolean> {
  const copies = async (): Promise<readonly Buffer[]> => {
    if (kubo === undefined) return (await recordsOf(peer, cid)).map(({ data }) => data)
    return existsSync(kubo.fileOf(cid)) ? [await readFile(kubo.fileOf(cid))] : []
  }
  return eventually(copies, STEADY).then((all) => all.some((data) => isDataOf(CID.parse(cid), data)))
}

/** Flips one bit of a block, in the files of a running node. */
export async function flipBit({ peer, kubo }: Machine, cid: string, random: SeededRandom): Promise<void> {
  const [share, mask] = [random.next(), 1 << random.int(0, 7)]
  const flipped = (data: Buffer) =>
    data.map((byte, at) => (at === Math.floor(share * data.length) ? byte ^ mask : byte))
  if (kubo !== undefined) return kubo.damage(cid, flipped)
  const flip = async () => {
    const records = await recordsOf(peer, cid)
    if (records.length === 0) throw new Error(`${peer.name} lacks block ${cid}`)
    for (const { path, offset, data } of records) {
      if (!isDataOf(CID.parse(cid), data)) continue
      const changed = flipped(data)
      const file = openSync(path, 'r+')
      using _ = { [Symbol.dispose]: () => closeSync(file) }
      // A compaction cuts records off the end of a pack, and a write would extend it again.
      if (readSync(file, Buffer.alloc(1), 0, 1, offset) === 0) throw new Error(`block ${cid} keeps moving`)
      writeSync(file, changed, 0, changed.length, offset)
    }
  }
  await eventually(flip, STEADY)
}

/** Yields the raw CIDs of a DAG, down to `depth` levels below the root, or all for -1. It ends at a missing block. */
export function* walk(blocks: Blocks, root: string, depth = -1): Generator<string> {
  const key = rawCid(root)
  yield key
  const data = blocks.get(key)
  if (data === undefined || depth === 0) return
  // The nodes of a sparse file have the same link over and over.
  for (const link of new Set(linksOf(CID.parse(root), data).map(String))) yield* walk(blocks, link, depth - 1)
}

/** Many DAGs share blocks, which are hashed only once. */
const intact = new WeakSet<Buffer>()

/** Describes the first block of a DAG that is missing or corrupt. */
export function damageOf(blocks: Blocks, root: string, depth = -1): string | undefined {
  for (const cid of walk(blocks, root, depth)) {
    const data = blocks.get(cid)
    if (data === undefined) return `block ${cid} is missing`
    if (!intact.has(data) && !isDataOf(CID.parse(cid), data)) return `block ${cid} is corrupt`
    intact.add(data)
  }
  return undefined
}

/** Resolves once Kubo pins no lease node. A lease may outlast its upload by a minute. */
export async function untilLeasesEnd(kubo: Kubo): Promise<void> {
  const check = async () => {
    const response = await fetch(`${kubo.url}/pin/ls?type=recursive`, { method: 'POST' })
    if (!response.ok) throw new Error(await response.text())
    // A small node is inlined in its CID.
    for (const cid of Object.keys(JSON.parse(await response.text()).Keys ?? {}))
      if (isLeaseNode(Buffer.from(CID.parse(cid).bytes)) || isLeaseNode(await readFile(kubo.fileOf(cid))))
        throw new Error(`Kubo still pins the lease node ${cid}`)
  }
  await eventually(check, { timeoutMs: 90_000, intervalMs: 500 })
}
