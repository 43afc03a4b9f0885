import type { AbortOptions, CidText, IpfsConnector, Pin } from '@cluster/interface'

type Methods = Required<IpfsConnector>

/** The methods of `IpfsConnector` that core calls. Each is there, if only as a fallback. */
interface Calls
  extends Pick<
    Methods,
    | 'id'
    | 'pin'
    | 'pinLocal'
    | 'pinLsCid'
    | 'pinLs'
    | 'ownerOf'
    | 'expectStored'
    | 'connectSwarms'
    | 'releaseSwarms'
    | 'swarmPeers'
    | 'askedPeers'
    | 'outageCount'
    | 'repoStat'
    | 'freeBytes'
    | 'expectRepository'
    | 'resolve'
    | 'resolveName'
    | 'provide'
    | 'blockPut'
    | 'blockGet'
    | 'blockGetRun'
    | 'blockSizes'
    | 'readBack'
    | 'scanBlocks'
    | 'onBadBlock'
  > {
  /** Whether the node has signs that a pin which it lists may lack blocks. */
  mayHaveLostBlocks(): Promise<boolean>
  // Nothing else can supply these results. Undefined means unknown.
  sourceCount(): number | undefined
  repositoryId(): string | undefined
  indexVersion(...args: Parameters<Methods['indexVersion']>): Promise<number | undefined>
}

/** What the operator has configured for the node. */
interface Settings {
  /** False with `unpin_disable`. */
  mayUnpin(): boolean
  /** How long a pin may go without a new block (`pin_timeout`). 0 means no limit. */
  progressTimeoutMs(): number
  /**
   * Whether the node searches only for the pins that `maySearch` allows, or is private, so that uploads must be told
   * from pins by CID. Otherwise new pins get no search mark, and so look like Go's.
   */
  needsSearchMarks(): boolean
  /** Whether the peer is to call `provide` for the roots of its pins. */
  announcesRoots(): boolean
  /** Whether the node gives blocks only to the cluster and to nodes that the operator has chosen. */
  refusesStrangers(): boolean
  /** Defined if the node exchanges blocks freely only with the nodes of members. */
  accessControl(): IpfsConnector['access']
}

/** What follows from the optional members that a connector of any kind has. */
interface Capabilities {
  /** Whether `pinLocal` is faster than one `pin` for each CID. */
  batchesPins(): boolean
  /** Whether `pinLs` is fast enough to run at every start. */
  listsPinsAtStart(): boolean
  /** Whether a pin in `pinLs` is stored. Another cluster's proxy also lists pending ones. */
  listingConfirmsPins(): boolean
  /** Whether `namedPins` tells the cluster's pins from unnamed ones. */
  namesPins(): boolean
  /** Whether `blockSizes` reads no blocks and includes corrupt ones, which tells them from missing ones. */
  indexesBlocks(): boolean
  /** Whether the node is known to store the blocks of its pins, so that routine reads of them are worthwhile. */
  holdsBlocks(): boolean
  /** Whether `auto_gc` can work: the node unpins, and a collection can spare unpinned roots. */
  canAutoCollect(): boolean
  /** Throws GC_MUST_WAIT for the reason `why`, unless `repoGc` supports `keep`. */
  assertCanKeepBlocks(why: string): void
}

/** The peer's pinning, as far as a collection controls it. */
interface Pinning {
  awaitRunning(kind: 'pins', options: AbortOptions): Promise<void>
  pause(options: { untilIdle: boolean } & AbortOptions): Promise<() => void>
}

/** What depends on the kind of node. The `Adapter` of that kind implements it. */
interface KindPort {
  /** The pins that are known to be the cluster's without a ledger. */
  namedPins(options?: AbortOptions): ReturnType<Methods['namedPins']>
  /** Whether `namedPins` may leave out pins that the cluster created. */
  mayHaveUnnamedPins(): boolean
  /** Whether only this peer can see and change the node's pins. A missing pin has then been lost, not removed. */
  isPrivate(): boolean
  /** Whether the node still has content that the cluster once pinned, and that nobody has removed on purpose. */
  holdsOrphan(cid: CidText, options: AbortOptions): Promise<boolean>
  /** Whether the node pins all content that the cluster can decode, so that no other node would pin what it rejects. */
  acceptsAnyDag(): boolean
  /** Whether the node is stopped whenever the peer is, so that it cannot crash unnoticed. */
  stopsWithPeer(): boolean
  /** Whether the node fetches small pins faster as one DAG, and then pins them faster together. */
  fetchesPinsTogether(): boolean
  /**
   * How the blocks of a lease survive a collection: its nodes are pinned, or each collection is told to keep them, or
   * none may run. Without a lease, it returns the first of these that the node supports.
   */
  leaseProtection(lease?: { readonly isShort: boolean }): 'pin' | 'keep' | 'none'
  /** Waits for the pins that would hold up a collection, while new ones still start. */
  awaitCollectable(pinning: Pinning, options: AbortOptions): Promise<void>
  /** Whether pins and uploads go on during a collection, which is then told what they need. */
  collectsConcurrently(): boolean
  /** Pauses pinning as far as a collection needs it. Returns the function that resumes it. */
  pauseForCollection(pinning: Pinning, options: AbortOptions): Promise<() => void>
  /** Whether a collection keeps what is left of an incomplete pin without being told to. */
  protectsRemains(pin: Pick<Pin, 'cid' | 'maxDepth'>, options: AbortOptions): Promise<boolean>
  /** The free bytes at whose end the node cannot store more. Undefined if they are unknown. */
  spaceLimit(space: { readonly free: bigint; readonly freeOnDisk: bigint | undefined }): bigint | undefined
  /** The bytes that the node needs for its own maintenance, on a disk on which it could store `capacity`. */
  workingSpace(capacity: bigint): bigint
  /** A suffix for out-of-space messages. */
  diskAdvice(): string
}

/** The behaviour of one kind of node: `KindPort`, with the connector as the first argument of each method. */
export type Adapter = {
  readonly [Name in Exclude<keyof KindPort, 'workingSpace'>]: (
    connector: IpfsConnector,
    ...args: Parameters<KindPort[Name]>
  ) => ReturnType<KindPort[Name]>
} & Pick<KindPort, 'workingSpace'>

/**
 * The calls that make the node give up content. `IpfsPort` lacks them, so that a part has them only if the wiring passes
 * them on purpose (docs/internals/content.md#holds).
 */
export type IpfsRemoval = Pick<Methods, 'unpin' | 'unpinTemporary' | 'repoGc'>

export interface ConnectorPort extends Calls, Settings, Capabilities, IpfsRemoval {}

/**
 * This peer's IPFS node, as core sees it. Its pins can fill the disk: see `GuardedIpfs`. All members are functions that
 * need no `this`, so a view of the port is a copy with some of them replaced.
 */
export interface IpfsPort extends Calls, Settings, Capabilities, KindPort {}

/** The view of `SpaceGuard`, whose pins fail with IPFS_NO_SPACE instead of filling the disk. */
export interface GuardedIpfs extends IpfsPort {
  readonly isSpaceGuarded: true
}
