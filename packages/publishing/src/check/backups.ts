/**
 * Recognizes backups, which name the pins and tokens of every account, by their content. Any peer can pin a backup
 * again, or one of its chunks, or a directory that links to it, and no name or mark on the pin would survive that.
 */

import { parseBackupLine } from '@cluster/accounts'
import { decodePbNode } from '@cluster/connector-kit'
import type { CidText } from '@cluster/interface'
import { isBackupText } from '@cluster/runtime/backup'
import { UnixFS } from 'ipfs-unixfs'

/** The first byte of a dag-pb node without links, and of one with links. */
const LEAF_TAG = 0x0a
const PARENT_TAG = 0x12

/** Whether a block is part of a backup and nothing else. It ignores the codec, since any block can be read as raw. */
export function isBackupChunk(block: Uint8Array): boolean {
  const { buffer, byteOffset, length } = fileNodeOf(block, LEAF_TAG)?.data ?? block
  return isBackupText(Buffer.from(buffer, byteOffset, length), parseBackupLine)
}

/** The first child of a file's node. Undefined for any other block. */
export const firstPartOf = (block: Uint8Array): CidText | undefined => fileNodeOf(block, PARENT_TAG)?.first?.toString()

/** Limits the search for a file's first chunk. With 174 links per node, this depth holds over 200 TB. */
export const FILE_DEPTH_MAX = 4

/** Whether the content starts like a backup, or its start cannot be read. */
export async function mayBeBackup(
  cid: CidText,
  read: (cid: CidText) => Promise<Uint8Array | undefined>,
  depth = 0,
): Promise<boolean> {
  const block = await read(cid)
  if (block === undefined) return true
  const first = depth < FILE_DEPTH_MAX ? firstPartOf(block) : undefined
  return first === undefined ? isBackupChunk(block) : mayBeBackup(first, read, depth + 1)
}

function fileNodeOf(block: Uint8Array, tag: number) {
  if (block[0] !== tag) return undefined
  try {
    const { Data, Links } = decodePbNode(block)
    const node = Data && UnixFS.unmarshal(Data)
    return node === undefined || node.isDirectory() ? undefined : { data: node.data, first: Links[0]?.Hash }
  } catch {
    // The block is not UnixFS.
    return undefined
  }
}
