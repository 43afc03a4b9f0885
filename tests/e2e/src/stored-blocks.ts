/** Reads the files of IPFS nodes, so that a test does not depend on what a peer reports about them. */

import { readdir, readFile, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { eventually, type Kubo } from '@cluster/testkit'
import { base32upper } from 'multiformats/bases/base32'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import { cidOfKey, isDataOf, linksOf } from '../../../packages/connector-kit/src/index.ts'
import { type Extent, listRecords } from '../../../packages/ipfs-connector/src/embedded/store/pack-format.ts'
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

/** An embedded node's blocks include those that are removed, but still take space in a pack. */
export const storedBlocks = ({ peer, kubo }: Machine): Promise<Blocks> =>
  // A collection may delete or move files while they are read.
  eventually(() => (kubo ? flatfsBlocks(kubo) : packedBlocks(peer)), { timeoutMs: 60_000, intervalMs: 200 })

async function flatfsBlocks({ folder }: Kubo): Promise<Blocks> {
  const blocks = new Map<string, Buffer>()
  for (const path of await readdir(join(folder, 'blocks'), { recursive: true })) {
    if (!/^\w\w\/\w+\.data$/.test(path)) continue
    const hash = Digest.decode(base32upper.baseDecode(basename(path, '.data')))
    blocks.set(CID.createV1(raw.code, hash).toString(), await readFile(join(folder, 'blocks', path)))
  }
  return blocks
}

async function packedBlocks({ setup }: Peer): Promise<Blocks> {
  const folder = join(setup.folder, 'ipfs/repo/packs')
  const list = async () => (await readdir(folder)).filter((name) => name.endsWith('.pack'))
  const sizes = async () =>
    `${await Promise.all((await list()).map(async (name) => [name, (await stat(join(folder, name))).size]))}`
  const before = await sizes()
  const blocks = new Map<string, Buffer>()
  for (const name of await list()) {
    const bytes = await readFile(join(folder, name))
    const read = async ({ offset, length }: Extent) => bytes.subarray(offset, offset + length)
    const { records } = await listRecords(read, { pack: Number.parseInt(name, 10), offset: 0, length: bytes.length })
    for (const record of records) blocks.set(rawCid(cidOfKey(record.key).toString()), await read(record))
  }
  if ((await sizes()) !== before) throw new Error(`the packs in ${folder} keep changing`)
  return blocks
}

/** Yields the raw CIDs of a DAG, down to `depth` levels below the root, or all for -1. It ends at a missing block. */
export function* walk(blocks: Blocks, root: string, depth = -1): Generator<string> {
  const key = rawCid(root)
  yield key
  const data = blocks.get(key)
  if (data === undefined || depth === 0) return
  for (const link of linksOf(CID.parse(root), data)) yield* walk(blocks, link.toString(), depth - 1)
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
