/** What the absence of each optional member of `IpfsConnector` means, for every kind of node. */

import { type BlockDisk, readBack, runByReading } from '@cluster/connector-kit'
import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  type IpfsConnector,
  pinOf,
} from '@cluster/interface'
import { borrowBuffers } from '@cluster/runtime/buffers'
import type { CID } from 'multiformats/cid'
import { storedBlock } from './lookups.ts'
import type { ConnectorPort } from './port.ts'

export const completeConnector = (
  ipfs: IpfsConnector & Partial<Pick<ConnectorPort, 'mayHaveLostBlocks'>>,
  clock: Clock,
): ConnectorPort => ({
  id: (...args) => ipfs.id(...args),
  pin: (...args) => ipfs.pin(...args),
  unpin: (...args) => ipfs.unpin(...args),
  pinLsCid: (...args) => ipfs.pinLsCid(...args),
  pinLs: (...args) => ipfs.pinLs(...args),
  connectSwarms: (...args) => ipfs.connectSwarms(...args),
  swarmPeers: (...args) => ipfs.swarmPeers(...args),
  repoStat: (...args) => ipfs.repoStat(...args),
  repoGc: (...args) => ipfs.repoGc(...args),
  resolve: (...args) => ipfs.resolve(...args),
  blockPut: (...args) => ipfs.blockPut(...args),
  blockGet: (...args) => ipfs.blockGet(...args),

  async pinLocal(cids, options) {
    if (ipfs.pinLocal) return ipfs.pinLocal(cids, options)
    const pins = await Promise.allSettled(cids.map((cid) => ipfs.pin(pinOf(cid), { ...options, isOffline: true })))
    for (const pin of pins) if (pin.status === 'rejected') throw pin.reason
  },
  unpinTemporary: (cid, options) => ipfs.unpinTemporary?.(cid, options) ?? ipfs.unpin(cid, options),
  // By omitting `ownerOf`, a connector declares that all pins are the cluster's. That does not say that one exists.
  ownerOf: (cid, options) => ipfs.ownerOf?.(cid, options) ?? Promise.resolve('cluster'),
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
  async blockGetRun(cids, options) {
    const { bytesMax, ...abort } = options
    const read = (cid: CidText) => storedBlock(ipfs, cid, abort)
    const run = await (ipfs.blockGetRun?.(cids, options) ?? runByReading(read, clock, cids, bytesMax))
    // A user's method may wrap one of ours and keep its blocks. A loan that never ends leaves them to V8.
    if (!(ipfs.blockGetRun && 'keepsNoBytes' in ipfs.blockGetRun)) borrowBuffers(run.filter((data) => !!data))
    return run
  },
  blockSizes: (cids, options) => ipfs.blockSizes?.(cids, options) ?? sizesByReading(ipfs, cids, options),
  freeBytes: async (options) => ipfs.freeBytes?.(options),
  readBack: (pin, options) => ipfs.readBack?.(pin, options) ?? readBack(diskOf(ipfs, clock), pin, options ?? {}),
  scanBlocks: async (options) => ipfs.scanBlocks?.(options) ?? false,
  mayHaveLostBlocks: async () => ipfs.mayHaveLostBlocks?.() ?? false,
  onBadBlock: (listener) => ipfs.onBadBlock?.(listener) ?? (() => {}),

  mayUnpin: () => !ipfs.keepsPins,
  progressTimeoutMs: () => ipfs.pinTimeoutMs ?? 0,
  needsSearchMarks: () => Boolean(ipfs.canSearch) || ipfs.access !== undefined || isPrivateSwarm(ipfs),
  announcesRoots: () => ipfs.canProvide === true && ipfs.provide !== undefined,
  refusesStrangers: () => ipfs.refusesStrangers === true,
  accessControl: () => ipfs.access,

  batchesPins: () => ipfs.pinLocal !== undefined,
  listsPinsAtStart: () => ipfs.listsAtOnce === true,
  listingConfirmsPins: () => !ipfs.listsPendingPins,
  namesPins: () => ipfs.namedPins !== undefined,
  indexesBlocks: () => ipfs.blockSizes !== undefined,
  holdsBlocks: () => ipfs.readBack !== undefined,
  canAutoCollect: () => Boolean(ipfs.canSpareRoots) && !ipfs.keepsPins,
  assertCanKeepBlocks(why) {
    if (!ipfs.canKeepBlocks) throw new ClusterError('GC_MUST_WAIT', { why })
  },
})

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

function refuse(action: string, subject: string, method: keyof IpfsConnector): Promise<never> {
  const why = `cannot ${action} ${JSON.stringify(subject)}: the IPFS connector has no method ${method}`
  return Promise.reject(new ClusterError('BAD_REQUEST', { why }))
}

/** Only a daemon that is shared with its users, as Kubo is, has `ownerOf`. */
const isPrivateSwarm = (ipfs: IpfsConnector): boolean => ipfs.ownerOf !== undefined && ipfs.refusesStrangers === true
