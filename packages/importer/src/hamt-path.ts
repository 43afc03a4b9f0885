/** Opens a stored HAMT only as far as a change of one name needs it. */

import { type CidText, type DagLink, decodeFileName } from '@cluster/interface'
import { cidFromBytes, parseCid } from '@cluster/runtime/forms'
import { reader } from 'protons-runtime'
import { FANOUT, hashOf, MURMUR3_64 } from './hamt.ts'
import { DAG_PB } from './nodes.ts'
import { TAG, TYPES } from './unixfs.ts'

const NODE_TAG = { data: 0x0a, link: 0x12 } as const
const LINK_TAG = { hash: 0x0a, name: 0x12, size: 0x18 } as const
const PREFIX_LENGTH = 2

export interface HamtPath {
  /** The entries in the shards on the way to the name, including that entry if it exists. */
  readonly entries: ReadonlyMap<string, DagLink>
  /** The other shards, with the buckets that lead to them. */
  readonly shards: readonly { readonly buckets: Uint8Array; readonly dag: DagLink }[]
  /** A rough number of all entries, by the first shard below the root. It is too low for large directories. */
  readonly estimate: number
}

type Field = Uint8Array | bigint

/** The varints and byte strings of a protobuf message, by their tags. */
function fieldsOf(message: Field | undefined): ReadonlyMap<number, readonly Field[]> {
  const fields = new Map<number, Field[]>()
  const input = reader(message instanceof Uint8Array ? message : new Uint8Array())
  while (input.pos < input.len) {
    const tag = input.uint32()
    const values = fields.getOrInsert(tag, [])
    if ((tag & 7) === 0) values.push(input.uint64())
    else if ((tag & 7) === 2) values.push(input.bytes())
    else input.skipType(tag & 7)
  }
  return fields
}

const bytesOf = ([field]: readonly Field[] = []): Uint8Array => (field instanceof Uint8Array ? field : new Uint8Array())

/** Returns the links, or undefined if the block is no shard of the kind that the importer builds. */
function decodeShard(block: Uint8Array) {
  try {
    return linksOfShard(block)
  } catch {
    // The block is not UnixFS, which a listing of it explains.
    return undefined
  }
}

function linksOfShard(block: Uint8Array) {
  const node = fieldsOf(block)
  const message = fieldsOf(node.get(NODE_TAG.data)?.[0])
  const has = (tag: number, value: number) => message.get(tag)?.[0] === BigInt(value)
  if (!has(TAG.type, TYPES.shard) || !has(TAG.hashType, MURMUR3_64) || !has(TAG.fanout, FANOUT)) return undefined
  return (node.get(NODE_TAG.link) ?? []).map(fieldsOf).map((link) => {
    const label = decodeFileName(bytesOf(link.get(LINK_TAG.name)))
    const dag = { cid: cidFromBytes(bytesOf(link.get(LINK_TAG.hash))), size: Number(link.get(LINK_TAG.size)?.[0] ?? 0) }
    return { bucket: Number.parseInt(label.slice(0, PREFIX_LENGTH), 16), name: label.slice(PREFIX_LENGTH), dag }
  })
}

/** Returns undefined unless the directory is a HAMT, and the shards on the way are as the importer would build them. */
export async function hamtPathTo(
  get: (cid: CidText) => Promise<Uint8Array>,
  directory: CidText,
  wanted: string,
): Promise<HamtPath | undefined> {
  const hash = await hashOf(wanted)
  const entries = new Map<string, DagLink>()
  const shards: HamtPath['shards'][number][] = []
  let estimate = 0
  let next: CidText | undefined = directory
  for (let level = 0; next !== undefined; level++) {
    const isNode: boolean = level < hash.length && parseCid(next).code === DAG_PB
    const links: ReturnType<typeof decodeShard> = isNode ? decodeShard(await get(next)) : undefined
    if (links === undefined || new Set(links.map(({ bucket }) => bucket)).size < links.length) return undefined
    if (level === 1) estimate = links.length * FANOUT
    next = undefined
    for (const { bucket, name, dag } of links) {
      const buckets = Uint8Array.of(...hash.subarray(0, level), bucket)
      if (name !== '' && Buffer.compare((await hashOf(name)).subarray(0, level + 1), buckets) !== 0) return undefined
      if (name !== '') entries.set(name, dag)
      else if (bucket === hash[level]) next = dag.cid
      else shards.push({ buckets, dag })
    }
  }
  return { entries, shards, estimate }
}
