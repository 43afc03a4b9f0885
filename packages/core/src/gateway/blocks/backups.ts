/**
 * Recognizes backups, which name the pins and tokens of every account, by their content. Any peer can pin a backup
 * again, or one of its chunks, or a directory that links to it, and no name or mark on the pin would survive that.
 */

import { parseBackupLine } from '@cluster/accounts'
import type { CidText } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'

const NEWLINE = 0x0a
const CLOSING_BRACE = 0x7d
/** The first byte of a dag-pb node without links, and of one with links. */
const LEAF_TAG = 0x0a
const PARENT_TAG = 0x12

/** The patterns are matched against this much of a line. They must match the backups of every release. */
const HEAD_BYTES = 512
const PIN = /^\{"replication_factor_min":-?\d+,"replication_factor_max":-?\d+,"name":"/
const TRAILER = /^\{"backup":\{"format":\d+,.*"pins":\d+,"sha256":"/
const ACCOUNT = /^\{"(account|token|request)":\{/

/** Whether a block starts within the lines of a backup. It ignores the codec, since any block can be read as raw. */
export function isBackupChunk(block: Uint8Array): boolean {
  const { buffer, byteOffset, length } = fileNodeOf(block, LEAF_TAG)?.data ?? block
  const text = Buffer.from(buffer, byteOffset, length)
  const end = text.indexOf(NEWLINE)
  if (end < 0 || (end > 0 && text[end - 1] !== CLOSING_BRACE)) return false
  // Only the first chunk is sure to start with a whole line.
  return startsWithBackupLine(text) || startsWithBackupLine(text.subarray(end + 1))
}

/** The first child of a file's node. Undefined for any other block. */
export const firstPartOf = (block: Uint8Array): CidText | undefined => fileNodeOf(block, PARENT_TAG)?.first?.toString()

function startsWithBackupLine(text: Buffer): boolean {
  const head = text.toString('latin1', 0, HEAD_BYTES)
  if (!ACCOUNT.test(head)) return PIN.test(head) || TRAILER.test(head)
  const end = text.indexOf(NEWLINE)
  try {
    parseBackupLine(JSON.parse(text.toString('utf8', 0, end < 0 ? text.length : end)))
    return true
  } catch {
    // Other JSON lines, such as access logs, start with the same keys.
    return false
  }
}

function fileNodeOf(block: Uint8Array, tag: number) {
  if (block[0] !== tag) return undefined
  try {
    const { Data, Links } = dagPb.decode(block)
    const node = Data && UnixFS.unmarshal(Data)
    return node === undefined || node.isDirectory() ? undefined : { data: node.data, first: Links[0]?.Hash }
  } catch {
    // The block is not UnixFS.
    return undefined
  }
}
