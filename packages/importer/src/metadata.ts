import type { AddOptions, AddSource } from '@cluster/interface'
import { UnixTime } from 'ipfs-unixfs'
import { varintOf } from './nodes.ts'

/**
 * Encodes the mode and the modification time of an entry, or returns undefined if there is nothing to store. They are the
 * last fields (7 and 8) of a UnixFS message, so the result is appended to that of the entry's root. `UnixFS.marshal` would omit the
 * modes 0644 and 0755, which Kubo stores.
 */
export function metadataOf(
  { type, mode, mtime }: AddSource,
  { preserveMode, preserveMtime }: Pick<AddOptions, 'preserveMode' | 'preserveMtime'>,
): Uint8Array | undefined {
  // Kubo stores no mode for a symlink, and takes a file's mode 0 for "none".
  const hasMode = preserveMode && mode !== undefined && (type === 'directory' || (type === 'file' && mode & 0o7777))
  const fields = hasMode ? [0x38, ...varintOf(mode & 0o7777)] : []
  if (preserveMtime && mtime !== undefined) {
    const time = UnixTime.encode({
      seconds: BigInt(mtime.secs),
      ...(mtime.nsecs ? { fractionalNanoseconds: mtime.nsecs } : {}),
    })
    fields.push(0x42, time.length, ...time)
  }
  return fields.length === 0 ? undefined : Uint8Array.from(fields)
}
