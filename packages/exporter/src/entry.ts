// Describes and compares the entries of a listing by their root blocks.
import { type ContentEntry, decodeFileName } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { statOf } from './paths.ts'
import { dagSizeOf, fieldsOf, type UnixFsNode } from './unixfs.ts'

const MODE_FIELD = 7

export interface Found {
  readonly cid: CID
  /** The size that the link declares. The root of a DAG has no link. */
  readonly size: number | undefined
  /** Undefined for a raw block whose link has its size. */
  readonly node: UnixFsNode | undefined
}

function metadataOf(node: UnixFsNode | undefined): Pick<ContentEntry, 'mode' | 'mtime'> {
  if (node?.unixFs === undefined || node.message === undefined) return {}
  const { mode, mtime } = node.unixFs
  // `UnixFS` makes up a mode if none is stored.
  const hasMode = fieldsOf(node.message, MODE_FIELD).length > 0
  return { ...(hasMode && { mode }), ...(mtime && { mtime: { secs: Number(mtime.secs), nsecs: mtime.nsecs ?? 0 } }) }
}

function targetOf({ data }: UnixFsNode): Pick<ContentEntry, 'target' | 'exactTarget'> {
  const [target, exactTarget] = [Buffer.from(data).toString(), decodeFileName(data)]
  return { target, ...(exactTarget !== target && { exactTarget }) }
}

export async function entryOf(path: Buffer, { cid, size, node }: Found): Promise<ContentEntry> {
  const [name, exactName] = [path.toString(), decodeFileName(path)]
  const dagSize = BigInt(size ?? (node ? dagSizeOf(node) : 0))
  const isFolder = node?.type === 'directory'
  return {
    name,
    cid: cid.toString(),
    size: node === undefined || isFolder ? dagSize : BigInt(node.size),
    isFolder,
    dagSize,
    ...(exactName !== name && { exactName }),
    ...metadataOf(node),
    ...(node?.type === 'symlink' && targetOf(node)),
    ...(node?.type === 'other' && (await statOf(node))),
  }
}

/** What identifies the content. A raw block equals a file that has it as its only leaf. */
function contentOf({ cid, node }: Found): readonly Uint8Array[] {
  if (node === undefined || cid.code === raw.code) return [Buffer.from('file'), Buffer.alloc(0), cid.multihash.bytes]
  if (node.type === 'other') return [cid.bytes]
  if (node.type === 'directory') return []
  return [Buffer.from(node.type), node.data, ...node.links.map(({ Hash }) => Hash.multihash.bytes)]
}

/** Ignores the entries of directories. The same bytes in other chunks count as modified. */
export function changeOf(before: Found | undefined, after: Found | undefined): ContentEntry['change'] {
  if (before === undefined) return 'added'
  if (after === undefined) return 'removed'
  const [a, b] = [contentOf(before), contentOf(after)]
  if (a.length !== b.length || a.some((part, i) => Buffer.compare(part, b[i] ?? part) !== 0)) return 'modified'
  return JSON.stringify(metadataOf(before.node)) === JSON.stringify(metadataOf(after.node)) ? undefined : 'metadata'
}
