/** What the absence of each optional method of `IpfsConnector` means. No other file of core tests for one. */

import { type BlockDisk, readBack } from '@cluster/connector-kit'
import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  type IpfsConnector,
  isClusterError,
  pinOf,
} from '@cluster/interface'
import { systemClock, withMethods } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'

type Port = Required<IpfsConnector>
type Method = { [Name in keyof Port]: Port[Name] extends (...args: never) => unknown ? Name : never }[keyof Port]
type OptionalMethod = { [Name in Method]: undefined extends IpfsConnector[Name] ? Name : never }[Method]

/** The methods whose result nothing else can supply. Undefined means unknown. */
interface Unknowable {
  sourceCount(): number | undefined
  repositoryId(): string | undefined
  indexVersion(...args: Parameters<Port['indexVersion']>): Promise<number | undefined>
}

/** What a connector's choice of methods says about its node. */
interface Traits {
  /** `pinLocal` is faster than one `pin` for each CID. */
  readonly canBatchPins: boolean
  /** `unpinTemporary` can succeed. */
  readonly canUnpinTemporary: boolean
  /** The node is a daemon in which others can pin too. */
  readonly isShared: boolean
  /** `namedPins` tells the cluster's pins from unnamed ones. */
  readonly hasPinNames: boolean
  /** `blockSizes` reads no blocks and includes corrupt ones, which tells them from missing ones. */
  readonly hasBlockIndex: boolean
  /** The node is known to store the blocks of its pins, so routine reads of them are worthwhile. */
  readonly storesBlocks: boolean
  /** `freeBytes` looks at a disk. */
  readonly measuresDisk: boolean
}

interface Completion
  extends Pick<Port, Exclude<OptionalMethod, keyof Unknowable> | 'pinTimeoutMs' | 'canProvide'>,
    Unknowable,
    Traits {}

/** A connector that has every method. A missing flag is false. Its pins can fill the disk: see `GuardedConnector`. */
export interface CompleteConnector extends Omit<IpfsConnector, keyof Completion>, Completion {}

/** The connector of `SpaceGuard`, whose pins fail with IPFS_NO_SPACE instead of filling the disk. */
export interface GuardedConnector extends CompleteConnector {
  readonly isSpaceGuarded: true
}

/** Adds the fallbacks to a connector. Each member is looked up when it is used, since `start` may define it. */
export function completeConnector(ipfs: IpfsConnector, clock: Clock = systemClock): CompleteConnector {
  const completion: Completion = {
    async pinLocal(cids, options) {
      if (ipfs.pinLocal) return ipfs.pinLocal(cids, options)
      for (const cid of cids) await ipfs.pin(pinOf(cid), { ...options, isOffline: true })
    },
    unpinTemporary: (cid, options) => ipfs.unpinTemporary?.(cid, options) ?? ipfs.unpin(cid, options),
    // By omitting `ownerOf`, a connector declares that all pins are the cluster's. That does not say that one exists.
    ownerOf: (cid, options) => ipfs.ownerOf?.(cid, options) ?? Promise.resolve('cluster'),
    namedPins: (options) =>
      ipfs.namedPins?.(options) ?? (ipfs.ownerOf ? streamOf([]) : ipfs.pinLs({ ...options, includesSuspect: true })),
    expectStored: async (pin, options) => ipfs.expectStored?.(pin, options),
    releaseSwarms: async (nodes, options) => ipfs.releaseSwarms?.(nodes, options),
    askedPeers: (options) => ipfs.askedPeers?.(options) ?? ipfs.swarmPeers(options),
    sourceCount: () => ipfs.sourceCount?.(),
    outageCount: () => ipfs.outageCount?.() ?? 0,
    repositoryId: () => ipfs.repositoryId?.(),
    expectRepository: async (id) => ipfs.expectRepository?.(id) ?? { isReplaced: false },
    indexVersion: async (options) => ipfs.indexVersion?.(options),
    resolveName: (path, options) => ipfs.resolveName?.(path, options) ?? refuse('follow', path, 'resolveName'),
    provide: (cid, options) => ipfs.provide?.(cid, options) ?? refuse('announce', cid, 'provide'),
    blockSizes: (cids, options) => ipfs.blockSizes?.(cids, options) ?? sizesByReading(ipfs, cids, options),
    freeBytes: async (options) => ipfs.freeBytes?.(options),
    readBack: (pin, options) => ipfs.readBack?.(pin, options) ?? readBack(diskOf(ipfs, clock), pin, options ?? {}),
    onBadBlock: (listener) => ipfs.onBadBlock?.(listener) ?? (() => {}),
    get pinTimeoutMs() {
      return ipfs.pinTimeoutMs ?? 0
    },
    get canProvide() {
      return ipfs.canProvide === true && ipfs.provide !== undefined
    },
    get canBatchPins() {
      return ipfs.pinLocal !== undefined
    },
    get canUnpinTemporary() {
      return !ipfs.keepsPins || ipfs.unpinTemporary !== undefined
    },
    get isShared() {
      return ipfs.ownerOf !== undefined
    },
    get hasPinNames() {
      return ipfs.namedPins !== undefined
    },
    get hasBlockIndex() {
      return ipfs.blockSizes !== undefined
    },
    get storesBlocks() {
      return ipfs.readBack !== undefined
    },
    get measuresDisk() {
      return ipfs.freeBytes !== undefined
    },
  }
  return withMethods<object>(ipfs, completion) as CompleteConnector
}

/** Reads a block from the local disk. Returns undefined unless IPFS has an intact copy. */
export async function storedBlock(
  ipfs: Pick<IpfsConnector, 'blockGet'>,
  cid: CidText,
  options?: AbortOptions,
): Promise<Uint8Array | undefined> {
  try {
    return await ipfs.blockGet(cid, { ...options, isOffline: true })
  } catch (err) {
    if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
    return undefined
  }
}

async function sizesByReading(ipfs: IpfsConnector, cids: readonly CidText[], options?: AbortOptions) {
  const sizes: (number | undefined)[] = []
  for (const cid of cids) sizes.push((await storedBlock(ipfs, cid, options))?.length)
  return sizes
}

/** The node's storage as `blockGet` and `blockPut` show it. A corrupt block looks like a missing one. */
const diskOf = (ipfs: IpfsConnector, clock: Clock): BlockDisk => ({
  clock,
  read: async (cid, signal) => (await storedBlock(ipfs, `${cid}`, { signal })) ?? 'missing',
  fetch: (cid, signal) => ipfs.blockGet(`${cid}`, { signal }),
  async replace(blocks, signal) {
    await ipfs.blockPut(streamOf(blocks.map(({ cid, data }) => ({ cid: `${cid}`, data }))), { signal })
    // A node may skip the write of a block that it has, even if its copy is corrupt.
    const cids: CID[] = []
    for (const { cid } of blocks) if ((await storedBlock(ipfs, `${cid}`, { signal })) === undefined) cids.push(cid)
    return cids.length === 0 ? undefined : { cids, why: 'IPFS did not store its replacement' }
  },
})

async function* streamOf<T>(items: readonly T[]): AsyncIterable<T> {
  yield* items
}

function refuse(action: string, subject: string, method: OptionalMethod): Promise<never> {
  const why = `cannot ${action} ${JSON.stringify(subject)}: the IPFS connector has no method ${method}`
  return Promise.reject(new ClusterError('BAD_REQUEST', { why }))
}
