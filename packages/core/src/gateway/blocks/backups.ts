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
const LINE_STARTS = ['replication_factor_min', 'backup', 'account', 'token', 'request'].map((key) => `{"${key}":`)

type LineKind = 'pin' | 'account' | 'trailer'

/** This much of nothing but pins is no quotation. Chunkers cut larger chunks by default. */
const PINS_BYTES_MIN = 64 << 10

/** Whether a block is part of a backup and nothing else. It ignores the codec, since any block can be read as raw. */
export function isBackupChunk(block: Uint8Array): boolean {
  const { buffer, byteOffset, length } = fileNodeOf(block, LEAF_TAG)?.data ?? block
  const text = Buffer.from(buffer, byteOffset, length)
  const kinds = new Set<LineKind>()
  let start = 0
  for (let end = text.indexOf(NEWLINE); end >= 0; end = text.indexOf(NEWLINE, start)) {
    const line = text.subarray(start, end)
    const kind = kindOfLine(line)
    if (kind !== undefined) kinds.add(kind)
    else if (start > 0 || !isEndOfLine(line)) return false
    start = end + 1
  }
  if (kinds.has('trailer')) return start === length
  const rest = text.toString('latin1', start, start + HEAD_BYTES)
  if (!LINE_STARTS.some((each) => each.startsWith(rest.slice(0, each.length)))) return false
  return kinds.has('account') || (kinds.has('pin') && length >= PINS_BYTES_MIN)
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

/** A chunk may start within a line. What is left of that line is never valid JSON, unlike the line of a log. */
const isEndOfLine = (line: Buffer): boolean =>
  line.length === 0 || (line.at(-1) === CLOSING_BRACE && !succeeds(() => JSON.parse(line.toString())))

function kindOfLine(line: Buffer): LineKind | undefined {
  const head = line.toString('latin1', 0, HEAD_BYTES)
  if (PIN.test(head)) return 'pin'
  if (TRAILER.test(head)) return 'trailer'
  // Other JSON lines, such as access logs, start with the same keys.
  return ACCOUNT.test(head) && succeeds(() => parseBackupLine(JSON.parse(line.toString()))) ? 'account' : undefined
}

function succeeds(parse: () => unknown): boolean {
  try {
    parse()
    return true
  } catch {
    // The caller does not need the reason.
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
