import type { AbortOptions, IpfsConnector } from '@cluster/interface'

const DEFAULT_RESERVE_DIVISOR = 20n
const DEFAULT_RESERVE_MAX = 1_000_000_000n
/**
 * The embedded node needs up to this many bytes to compact its index, and to migrate the blocks of a release before
 * 1.1.0.
 */
const COMPACTION_BYTES = 100_000_000n

export interface SpaceDeps {
  ipfs: Pick<IpfsConnector, 'repoStat' | 'isEmbedded'>
  /** Free bytes on the repository's disk, if known. */
  freeBytes?: ((options: AbortOptions) => Promise<bigint | undefined>) | undefined
}

/** The space of this peer's IPFS repository, in bytes. */
export interface Space {
  readonly used: bigint
  /**
   * The free bytes under the repository's storage limit, or the free bytes on the disk if those are fewer. Negative if
   * the storage limit is exceeded.
   */
  readonly free: bigint
  readonly freeOnDisk: bigint | undefined
  /** The part of `free` that is not available to pins. */
  readonly reserve: bigint
}

/**
 * Measures the used and free space of the IPFS repository. `reserveBytes` is the space that pins may not use. It
 * defaults to 5% of the capacity, but at most 1 GB (docs/internals/capacity.md#the-reserve).
 */
export async function measureSpace(
  { ipfs, freeBytes }: SpaceDeps,
  reserveBytes: number | undefined,
  options: AbortOptions,
): Promise<Space> {
  const { repoSize: used, storageMax } = await ipfs.repoStat(options)
  const freeOnDisk = await freeBytes?.(options)
  const allowed = storageMax - used
  const free = min(freeOnDisk ?? allowed, allowed)
  const usual = defaultReserve(used + free)
  const toCompact = ipfs.isEmbedded && free === freeOnDisk ? min((used + free) / 2n, COMPACTION_BYTES) : 0n
  const byDefault = usual > toCompact ? usual : toCompact
  return { used, free, freeOnDisk, reserve: reserveBytes === undefined ? byDefault : BigInt(reserveBytes) }
}

export const defaultReserve = (capacity: bigint): bigint => min(capacity / DEFAULT_RESERVE_DIVISOR, DEFAULT_RESERVE_MAX)

export const min = (a: bigint, b: bigint): bigint => (a < b ? a : b)

export const isFull = ({ free, reserve }: Space): boolean => free <= reserve

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'] as const

/** Formats a size for messages, such as `22.8 MB`. */
export function formatBytes(bytes: number): string {
  const exponent = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), UNITS.length - 1)
  return `${Number((Math.max(bytes, 0) / 1000 ** exponent).toFixed(1))} ${UNITS[exponent]}`
}
