import type { AbortOptions, ConsensusSession, Logger, PeerId, PinsetView, StateReader } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { GuardedIpfs, IpfsPort } from '@cluster/peer-kit/ipfs'
import { dagSizesOn, type RemotePeers } from '@cluster/peer-kit/rpc'
import { Adoption } from './adoption/adoption.ts'
import { type CheckerDeps, ReplicaChecker } from './blocks/check/checker.ts'
import { BlockReader } from './blocks/read/reader.ts'
import type { SendDeps } from './blocks/send/deps.ts'
import { BlockSender } from './blocks/send/sender.ts'
import { BlockStore, type BlockStoreDeps } from './blocks/store/store.ts'
import { VerifiedBlocks } from './blocks/verified.ts'
import type { ReplicaCapacity } from './create-capacity.ts'
import type { History } from './history/history.ts'
import { removedCids } from './history/removed-cids.ts'
import type { ReplicaStores } from './stores.ts'
import type { ControlledTracker } from './tracker/controlled-tracker.ts'
import type { Retention, Sources, TrackerDeps } from './tracker/deps.ts'
import { Ledger } from './tracker/ledger.ts'
import { StatePinTracker } from './tracker/pin-tracker.ts'
import { searchRefusal } from './tracker/search-refusal.ts'

export interface StoragePorts
  extends ReplicaCapacity,
    Pick<BlockStoreDeps, 'holds' | 'autoGc' | 'isLeaving' | 'workers'>,
    Pick<SendDeps, 'peerSet' | 'monitor' | 'failureLog'>,
    Pick<CheckerDeps, 'settings' | 'files' | 'random'>,
    Pick<TrackerDeps, 'self' | 'needs' | 'config' | 'clock' | 'fetchRefusal'> {
  readonly stores: Pick<ReplicaStores, 'ledger' | 'verified' | 'adoption'>
  /** Without the checks of `guardedIpfs`. */
  readonly ipfs: IpfsPort
  readonly history: History
  readonly consensus: Pick<ConsensusSession, 'pinset' | 'accountLog' | 'status'>
  readonly policy: ConsensusPolicy
  /** Unlike `consensus.pinset`, these three wait until the peer has caught up. */
  readonly gatedPinset: StateReader
  readonly view: (options: AbortOptions) => Promise<PinsetView>
  readonly gated: (tracker: ControlledTracker) => ControlledTracker
  readonly remote: RemotePeers
  readonly members: () => readonly PeerId[]
  readonly others: () => readonly PeerId[]
  readonly isConnected: (peer: PeerId) => boolean
  readonly identity: TrackerDeps['identity'] & CheckerDeps['identity']
  /** The connections between the members' IPFS nodes. */
  readonly links: { readonly connectTo: Sources['connect'] }
  /** Who has a CID. */
  readonly holdings: Pick<Sources, 'members' | 'holdings'>
  /** Returns what unpins for the tracker, unless a hold forbids it. */
  readonly retentionOf: (blocks: Pick<Blocks, 'ledger' | 'blockStore'>) => Retention
  readonly logger: Logger
  readonly trackerLogger: Logger
}

interface Blocks {
  readonly ledger: Ledger
  readonly verified: VerifiedBlocks
  readonly blockStore: BlockStore
  readonly reader: BlockReader
  readonly sender: BlockSender
}

interface Tracking {
  readonly ungatedTracker: StatePinTracker
  /** The tracker as users and other peers ask it: it waits until this peer has caught up. */
  readonly gatedTracker: ControlledTracker
  readonly adoption: Adoption | undefined
}

export interface ReplicaStorage extends Blocks, Tracking {
  readonly checker: ReplicaChecker
  /** `guardedIpfs` for other packages: it reports bad blocks, which the parts here do themselves. */
  readonly watchedIpfs: GuardedIpfs
}

/** Builds what stores, pins and checks the content of this peer's IPFS node. It starts nothing. */
export function createStorage(ports: StoragePorts): ReplicaStorage {
  const blocks = createBlocks(ports)
  const tracking = createTracking(ports, blocks)
  const { reader, verified } = blocks
  const checker = new ReplicaChecker({
    ...ports,
    state: ports.gatedPinset,
    tracker: tracking.gatedTracker,
    trackerEvents: tracking.ungatedTracker.events,
    reader,
    verified,
  })
  reader.onLocalMiss((block) => checker.reportBadBlock(block))
  return { ...blocks, ...tracking, checker, watchedIpfs: verified.watch(ports.guardedIpfs) }
}

function createBlocks(ports: StoragePorts): Blocks {
  const { stores, ipfs, guardedIpfs, removal, capacity, history, holds } = ports
  const { pinset } = ports.consensus
  const ledger = new Ledger(stores.ledger, pinset)
  const verified = new VerifiedBlocks({ ...ports, store: stores.verified })
  const reader = new BlockReader({ ...ports, fetchBlock: (cid, options) => capacity.fetchBlock(cid, options) })
  const blockStore = new BlockStore({
    ...ports,
    state: pinset,
    throttle: ports.operations.throttles.uploads,
    // Failed writes are noticed, but the guard would report the nodes of a lease as pins that do not fit.
    ipfs: { ...ipfs, blockPut: guardedIpfs.blockPut, unpinTemporary: removal.unpinTemporary },
    ledger,
    verified,
    reader,
    logger: ports.trackerLogger,
  })
  history.onEntersOrLeaves((root, pin) => pin && holds.add({ root, depth: pin.maxDepth, reason: 'allocated' }))
  return { ledger, verified, blockStore, reader, sender: new BlockSender({ ...ports, store: blockStore }) }
}

function createTracking(ports: StoragePorts, { ledger, reader, blockStore }: Blocks): Tracking {
  const { consensus, policy, history, view, remote, links, config, stores } = ports
  const shared = { ...ports, state: consensus.pinset, ledger, grace: history.grace, logger: ports.trackerLogger }
  // Without a log, the other peers are unknown at the start.
  const isOnlyMember = () => !policy.startsUnsynced && ports.others().length === 0
  // The disk may have lost a write, or the directory may be an old copy, and no other peer would bring that write back.
  const mayHaveLostWrites = () => policy.commitsAlone || isOnlyMember()
  const ungatedTracker = new StatePinTracker(ports.operations, {
    ...shared,
    ipfs: ports.guardedIpfs,
    retention: ports.retentionOf({ ledger, blockStore }),
    searchRefusal: (cid) => searchRefusal(shared, cid),
    removedCids: async () => (mayHaveLostWrites() ? removedCids({ history, ledger, view }, {}) : undefined),
    sources: {
      ...ports.holdings,
      sizes: (...args) => dagSizesOn(remote, ...args),
      connect: (peer, options) => links.connectTo(peer, options),
      copiesOf: (pin) => reader.copiesOf(pin),
      forPinning: (...args) => reader.forPinning(...args),
      fetchDags: (...args) => blockStore.fetchDags(...args),
    },
  })
  const adoption =
    stores.adoption &&
    new Adoption({
      ...shared,
      store: stores.adoption,
      tracker: ungatedTracker,
      mayHaveLostWrites,
      clusterId: () => consensus.status().cluster,
      keepsUnnamedPins: config.keepsUnnamedPins ?? false,
      goStoppedAt: config.goStoppedAt,
    })
  return { ungatedTracker, gatedTracker: ports.gated(ungatedTracker), adoption }
}
