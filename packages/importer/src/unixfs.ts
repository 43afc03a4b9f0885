// Encodes UnixFS messages as Kubo does. `ipfs-unixfs` cannot: it has the fault that `writeVarint64` describes, and omits
// the modes 0644 and 0755.
import type { AddOptions, AddSource } from '@cluster/interface'
import { writeVarint64 } from '@cluster/runtime/protobuf'
import { writer } from 'protons-runtime'

export const TYPES = { raw: 0, directory: 1, file: 2, symlink: 4, shard: 5 } as const
export const TAG = {
  type: 0x08,
  data: 0x12,
  fileSize: 0x18,
  blockSize: 0x20,
  hashType: 0x28,
  fanout: 0x30,
  mode: 0x38,
  mtime: 0x42,
} as const
const TIME_TAG = { seconds: 0x08, nanoseconds: 0x15 } as const

export interface UnixFs {
  readonly type: Exclude<keyof typeof TYPES, 'raw'>
  readonly data?: Uint8Array
  /** The bytes of file content below each link. */
  readonly blockSizes?: readonly bigint[]
  readonly hamt?: { readonly hashType: number; readonly fanout: number }
}

export const fileSizeOf = ({ type, data, blockSizes = [] }: UnixFs): bigint =>
  type === 'file' ? blockSizes.reduce((sum, size) => sum + size, BigInt(data?.length ?? 0)) : 0n

export function encodeUnixFs(message: UnixFs): Uint8Array {
  const { type, data, blockSizes = [], hamt } = message
  const out = writer().uint32(TAG.type).uint32(TYPES[type])
  if (data?.length) out.uint32(TAG.data).bytes(data)
  if (type === 'file') writeVarint64(out.uint32(TAG.fileSize), fileSizeOf(message))
  for (const size of blockSizes) writeVarint64(out.uint32(TAG.blockSize), size)
  if (hamt) out.uint32(TAG.hashType).uint32(hamt.hashType).uint32(TAG.fanout).uint32(hamt.fanout)
  return out.finish()
}

/**
 * Encodes the mode and the modification time of an entry, or returns undefined if there is nothing to store. They are the
 * last fields of a UnixFS message, so the result is appended to that of the entry's root.
 */
export function metadataOf(
  { type, mode, mtime }: AddSource,
  { preserveMode, preserveMtime }: Pick<AddOptions, 'preserveMode' | 'preserveMtime'>,
): Uint8Array | undefined {
  if (!preserveMode && !preserveMtime) return undefined
  const out = writer()
  // Kubo stores no mode for a symlink, and takes a file's mode 0 for "none".
  const hasMode = preserveMode && mode !== undefined && (type === 'directory' || (type === 'file' && mode & 0o7777))
  if (hasMode) out.uint32(TAG.mode).uint32(mode & 0o7777)
  if (preserveMtime && mtime !== undefined) {
    writeVarint64(out.uint32(TAG.mtime).fork().uint32(TIME_TAG.seconds), BigInt(mtime.secs))
    if (mtime.nsecs) out.uint32(TIME_TAG.nanoseconds).fixed32(mtime.nsecs)
    out.ldelim()
  }
  const fields = out.finish()
  return fields.length === 0 ? undefined : fields
}
