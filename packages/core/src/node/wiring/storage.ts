import type { GuardedIpfs } from '@cluster/peer-kit/ipfs'
import { ReplicaChecker } from '@cluster/replica'
import type { PeerPorts } from '../peer-adapters.ts'
import { type BlockInputs, type BlockParts, wireBlocks } from './blocks.ts'
import { type TrackerInputs, type TrackerParts, wireTracker } from './tracker.ts'

export interface StorageInputs extends BlockInputs, TrackerInputs {
  readonly ports: BlockInputs['ports'] & TrackerInputs['ports'] & Pick<PeerPorts, 'files'>
}

export interface StorageParts extends BlockParts, TrackerParts {
  readonly checker: ReplicaChecker
  /** `guardedIpfs` for the later groups: it reports bad blocks, which the parts of storage do themselves. */
  readonly watchedIpfs: GuardedIpfs
}

/** The blocks and pins of this peer's IPFS node, and their checks. */
export function wireStorage(inputs: StorageInputs): StorageParts {
  const { self, clock, random, settings, logger, gatedPinset, rawIpfs } = inputs.common
  const { capacity, guardedIpfs } = inputs.capacity
  const { identity, links } = inputs.membership
  const blocks = wireBlocks(inputs)
  const tracking = wireTracker(inputs, blocks)
  const { reader, verified } = blocks
  const { ungatedTracker, gatedTracker } = tracking
  const checker = new ReplicaChecker({
    self,
    files: inputs.ports.files,
    state: gatedPinset,
    ipfs: rawIpfs,
    tracker: gatedTracker,
    trackerEvents: ungatedTracker.events,
    settings,
    identity,
    capacity,
    reader,
    verified,
    workers: inputs.common.workers,
    random,
    clock,
    logger,
  })
  reader.onLocalMiss((block) => checker.reportBadBlock(block))
  links.onConnected(() => ungatedTracker.restartSearches())
  ungatedTracker.events.on('ipfsBack', () => links.connectNow())
  return { ...blocks, ...tracking, checker, watchedIpfs: verified.watch(guardedIpfs) }
}
