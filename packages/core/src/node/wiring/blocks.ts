import { BlockReader, BlockSender, BlockStore, Ledger, VerifiedBlocks } from '@cluster/replica'
import { HoldRegistry } from '../../holds/index.ts'
import type { PeerPorts } from '../peer-adapters.ts'
import type { CapacityParts } from './capacity.ts'
import type { CommonParts } from './common.ts'
import type { MembershipParts } from './membership.ts'

export interface BlockInputs {
  readonly ports: Pick<PeerPorts, 'logger' | 'ledger' | 'verified'>
  readonly common: CommonParts
  readonly capacity: CapacityParts
  readonly membership: MembershipParts
}

export interface BlockParts {
  readonly holds: HoldRegistry
  readonly ledger: Ledger
  readonly verified: VerifiedBlocks
  readonly blockStore: BlockStore
  readonly reader: BlockReader
  readonly sender: BlockSender
}

/** The parts that store, read and send blocks. */
export function wireBlocks(inputs: BlockInputs): BlockParts {
  const { ports } = inputs
  const { self, clock, remote, isConnected, logger, history, peerSet } = inputs.common
  const { members, pinset, policy, failureLog, rawIpfs } = inputs.common
  const { operations, autoGc, capacity, guardedIpfs, removal } = inputs.capacity
  const { adminStates, monitor, links } = inputs.membership
  const holds = new HoldRegistry(rawIpfs)
  const ledger = new Ledger(ports.ledger, pinset)
  const verified = new VerifiedBlocks({ ipfs: rawIpfs, store: ports.verified, clock, logger })
  const reader = new BlockReader({
    self,
    ipfs: rawIpfs,
    fetchBlock: (cid, options) => capacity.fetchBlock(cid, options),
    members,
    isConnected,
    policy,
    remote,
    clock,
  })
  // Failed writes are noticed, but the guard would report the nodes of a lease as pins that do not fit.
  const uploadIpfs = { ...rawIpfs, blockPut: guardedIpfs.blockPut, unpinTemporary: removal.unpinTemporary }
  const blockStore = new BlockStore({
    self,
    state: pinset,
    ipfs: uploadIpfs,
    holds,
    ledger,
    verified,
    reader,
    links,
    policy,
    capacity,
    operations,
    autoGc,
    isLeaving: () => adminStates.has('leave', self) || !members().includes(self),
    workers: inputs.common.workers,
    clock,
    logger: ports.logger.child('pintracker'),
  })
  history.onEntersOrLeaves((root, pin) => pin && holds.add({ root, depth: pin.maxDepth, reason: 'allocated' }))
  const sender = new BlockSender({ self, store: blockStore, remote, policy, peerSet, monitor, failureLog, clock })
  return { holds, ledger, verified, blockStore, reader, sender }
}
