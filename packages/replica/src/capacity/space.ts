import type { AbortOptions } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'

const DEFAULT_RESERVE_DIVISOR = 20n
const DEFAULT_RESERVE_MAX = 1_000_000_000n

export interface SpaceDeps {
  ipfs: Pick<IpfsPort, 'repoStat' | 'workingSpace'>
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

/** Measures the repository. Without `reserveBytes`, the reserve is the default (docs/internals/capacity.md#the-reserve). */
export async function spaceOf(
  { ipfs, freeBytes }: SpaceDeps,
  reserveBytes: number | undefined,
  options: AbortOptions,
): Promise<Space> {
  const { repoSize: used, storageMax } = await ipfs.repoStat(options)
  const freeOnDisk = await freeBytes?.(options)
  const allowed = storageMax - used
  const free = min(freeOnDisk ?? allowed, allowed)
  const usual = defaultReserve(used + free)
  const working = free === freeOnDisk ? ipfs.workingSpace(used + free) : 0n
  const byDefault = usual > working ? usual : working
  return { used, free, freeOnDisk, reserve: reserveBytes === undefined ? byDefault : BigInt(reserveBytes) }
}

export const defaultReserve = (capacity: bigint): bigint => min(capacity / DEFAULT_RESERVE_DIVISOR, DEFAULT_RESERVE_MAX)

export const min = (a: bigint, b: bigint): bigint => (a < b ? a : b)

export const isFull = ({ free, reserve }: Space): boolean => free <= reserve
