import { crc32 } from 'node:zlib'
import { type BlockKey, keyOf } from '@cluster/connector-kit'
import { isClusterError } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'

export interface StoredPin {
  cid: string
  depth: number
  /** The database was damaged after the pin was created, so blocks may be missing. */
  isSuspect: boolean
  /** The pin record itself is corrupt. Even its CID may be wrong. */
  isCorrupt: boolean
  /** The repository's `soundness` when the walk of the pin began. Releases up to 1.3.0 neither write nor read it. */
  soundness: number | undefined
}

const checksumOf = (cid: string, depth: number, epoch: number): number => crc32(`${cid} ${depth} ${epoch}`)

/**
 * Encodes a pin record. `epoch` is the repository's corruption epoch, which changes whenever its database is damaged. Pass
 * the epoch that was current before the first block of the pin was read.
 */
export const encodePin = (cid: string, depth: number, epoch: number, soundness: number): string =>
  JSON.stringify([depth, epoch, checksumOf(cid, depth, epoch), soundness])

/**
 * Decodes a pin record. `current` is the repository's corruption epoch, which changes whenever its database is damaged. A
 * pin written in another epoch may lack blocks, and is returned with `isSuspect` set.
 */
export const decodePin = (cid: string, record: string, current: number): StoredPin => {
  // Releases before 1.0.0 may have written only the depth, or the depth and the epoch, without a checksum.
  const [depth, epoch = 0, checksum, soundness] = numbersIn(record)
  const isCorrupt = depth === undefined || (checksum !== undefined && checksum !== checksumOf(cid, depth, epoch))
  return { cid, depth: isCorrupt ? -1 : depth, isSuspect: isCorrupt || epoch !== current, isCorrupt, soundness }
}

const numbersIn = (record: string): readonly number[] => {
  try {
    const parts: readonly unknown[] = [JSON.parse(record)].flat()
    return parts.every((part) => typeof part === 'number') ? parts : []
  } catch {
    return []
  }
}

/**
 * Removes corrupt pin records whose root block is not stored locally. A missing root means that the corruption has
 * changed the record's CID, and garbage collection would search in vain for the blocks of that CID.
 */
export const dropOrphans = async (pins: readonly StoredPin[], repo: PinRoots): Promise<StoredPin[]> => {
  const kept: StoredPin[] = []
  for (const pin of pins) {
    if (!pin.isCorrupt || (await hasRoot(pin, repo))) kept.push(pin)
    else await repo.removePin(pin.cid)
  }
  return kept
}

const hasRoot = async ({ cid }: StoredPin, repo: PinRoots): Promise<boolean> => {
  try {
    return await repo.has(keyOf(parseCid(cid)))
  } catch (err) {
    if (isClusterError(err, 'BAD_REQUEST')) return false
    throw err
  }
}

/** What `dropOrphans` needs from the repository. */
interface PinRoots {
  has(key: BlockKey): Promise<boolean>
  removePin(cid: string): Promise<unknown>
}
