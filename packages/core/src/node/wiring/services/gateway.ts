import { parseCid } from '@cluster/interface/forms'
import { RootProvider } from '@cluster/publishing'
import type { AddDeps } from '../../../content/index.ts'
import { SiteService } from '../../../gateway/sites/service.ts'
import { BlockSource } from '../../../gateway/source.ts'
import { TakedownService } from '../../../gateway/takedowns/service.ts'
import type { ServiceInputs } from './inputs.ts'

export interface GatewayParts {
  readonly blocks: BlockSource
  readonly sites: SiteService
  readonly takedowns: TakedownService
  readonly provider: RootProvider | undefined
}

/** What this peer serves and announces to the public. */
export function wireGateway(
  inputs: ServiceInputs,
  { pins, placement }: Pick<AddDeps, 'pins' | 'placement'>,
): GatewayParts {
  const { self, clock, remote, isConnected, host, logger, consensus, history } = inputs.common
  const { isRestart, peerSet, pinset, gatedPinset, policy, rawIpfs } = inputs.common
  const { operations, capacity } = inputs.capacity
  const { adminStates, monitor, peerNames } = inputs.membership
  const { reader, sender } = inputs.storage
  const blocks = wireBlockSource(inputs)
  operations.on('pinned', (cid) => blocks.fetched(cid))
  const sites = new SiteService({
    self,
    state: gatedPinset,
    consensus,
    policy,
    isRestart,
    history,
    peerSet,
    capacity,
    reader,
    clock,
    logger,
  })
  const takedowns = new TakedownService({
    self,
    tracker: inputs.storage.gatedTracker,
    state: gatedPinset,
    consensus,
    policy,
    isRestart,
    history,
    peerSet,
    capacity,
    adminStates,
    monitor,
    peerNames,
    isConnected,
    sender,
    reader,
    pins,
    placement,
    domains: () => host.gateway?.().domains ?? [],
    open: (cid, options) => blocks.open(cid, options),
    openRecord: (cid, options) => blocks.open(cid, { ...options, includesRecords: true }),
    remote,
    clock,
    logger,
  })
  const provider = rawIpfs.announcesRoots()
    ? new RootProvider({
        self,
        state: pinset,
        ipfs: rawIpfs,
        isTakenDown: async (cid, signal) => (await takedowns.denylist({ signal })).blocks(`/ipfs/${cid}`),
        readBlock: async (pin, cid, signal) => reader.open('cluster', pin)(parseCid(cid), { signal }),
        clock,
        logger,
      })
    : undefined
  operations.on('pinned', (cid) => provider?.consider(cid))
  return { blocks, sites, takedowns, provider }
}

function wireBlockSource(inputs: ServiceInputs): BlockSource {
  const { ports } = inputs
  const { self, clock, remote, consensus, peerSet, members } = inputs.common
  const { divergence, pinset, policy, steadyClock, rawIpfs } = inputs.common
  const { capacity } = inputs.capacity
  const { reader } = inputs.storage
  return new BlockSource({
    self,
    state: pinset,
    ipfs: rawIpfs,
    consensus,
    readiness: consensus.readiness,
    divergence,
    policy,
    peerSet,
    members,
    capacity,
    reader,
    indexFolder: ports.blockIndexFolder,
    remote,
    clock,
    steadyClock,
    logger: ports.logger.child('gateway'),
  })
}
