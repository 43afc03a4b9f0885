/** Keeps private content away from IPFS nodes that serve strangers (docs/internals/content.md#backups-and-strangers). */

import { formerPrivateContent, type PrivateContent, privateContent } from '@cluster/accounts'
import {
  type AbortOptions,
  type CidText,
  ClusterError,
  type ConsensusSession,
  ERRORS,
  type PeerId,
  PINSET_BACKUP,
  type Pin,
  PinKey,
  PUBLIC_BACKUPS,
  pinMarks,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { Cached, ownPin } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { MemberRecords, MemberRecordsDeps, RemotePeers } from '@cluster/peer-kit/rpc'
import { memberNodes, type NodeKind, queryNode, savedAnswers, wasPrivate } from '@cluster/peer-kit/rpc'
import { callAll, type JsonFiles, unlessAborted, within } from '@cluster/runtime'
import type { PeerNames } from './peer-names.ts'

/** What this peer's own node has been so far. It is `new` until the peer has entered a cluster. */
const OWN_KINDS = ['public', 'private', 'new'] as const
const OWN_FILE = 'own-node.json'
type OwnKind = (typeof OWN_KINDS)[number]

export interface BackupGuardDeps extends MemberRecordsDeps {
  readonly consensus: Pick<ConsensusSession, 'pinset' | 'accountLog' | 'peers'>
  readonly policy: Pick<ConsensusPolicy, 'catchUp' | 'sync' | 'changesMembers' | 'findsPeersByMetrics' | 'mayWrite'>
  readonly ipfs: Pick<IpfsPort, 'refusesStrangers'>
  readonly remote: Pick<RemotePeers, 'features' | 'id' | 'recordedNode'>
  /** All connected peers, whether or not they are members. */
  readonly connected: () => readonly PeerId[]
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  /** The pins in this peer's history. */
  readonly formerPins: (options: AbortOptions) => AsyncIterable<readonly Pin[]>
  readonly files: JsonFiles | undefined
  /** Whether the pinset had been written before this start. */
  readonly isRestart: boolean
}

const QUERY_TIMEOUT_MS = 5_000
const NAMES_MAX = 10
const VERSIONS_TTL_MS = 60_000
const NODES_TTL_MS = 10_000

/** Clients show only the message of an error. */
const FIXES = ERRORS.BACKUPS_EXPOSED.fix

/** A peer of a fixed peerset votes from the start, so its refusal can cost the quorum that the consent needs. */
const WITHOUT_QUORUM =
  'If the others have no quorum without this peer, start it for that command with CLUSTER_IPFSHTTP_PRIVATESWARM=true if it has a Kubo, or else with CLUSTER_EMBEDDED_NETWORK=private'

const refusal = (why: string): ClusterError => new ClusterError('BACKUPS_EXPOSED', { why })

export class BackupGuard {
  readonly nodes: MemberRecords<NodeKind>
  readonly #deps: BackupGuardDeps
  readonly #hasVersions: Cached<boolean>
  /** Rejects unless all nodes are private. */
  readonly #privateNodes: Cached<void>
  /** Undefined for data without a record, until `assertMayRun` has asked the members. */
  #own: OwnKind | undefined

  constructor(deps: BackupGuardDeps) {
    this.#deps = deps
    this.nodes = memberNodes({ ...deps, isLazy: () => this.#kind === 'public' })
    this.#hasVersions = new Cached(deps.clock, VERSIONS_TTL_MS, async () => {
      const { accountLog } = deps.consensus
      return accountLog !== undefined && (await privateContent(accountLog.rows)) !== undefined
    })
    this.#privateNodes = new Cached(deps.clock, NODES_TTL_MS, () => this.#assertPrivateNodes('objects', false, {}))
  }

  /** False until a public node has been admitted. */
  get mayServeStrangers(): boolean {
    return this.#own === 'public'
  }

  async load(): Promise<void> {
    const { self, consensus, files, isRestart, logger } = this.#deps
    await this.nodes.open(consensus.peers, files)
    const stored = await savedAnswers(files, OWN_FILE)
      .read(undefined)
      .then(
        (found) => OWN_KINDS.find((kind) => kind === found?.peers[self]),
        (err: unknown) => {
          logger.warn('cannot read whether the IPFS node has served strangers so far', { err })
          return 'new' as const
        },
      )
    this.#own = stored ?? (isRestart ? undefined : 'new')
    const own = this.#kind === 'private' ? 'private' : this.#own
    if (own !== undefined && own !== stored) await this.#record(own)
  }

  stop(): Promise<void> {
    return this.nodes.stop()
  }

  /** Call this before a backup enters the cluster. An account does not get to know the peers. Throws BACKUPS_EXPOSED. */
  async assertMaySave({ namesPeers, ...options }: { readonly namesPeers: boolean } & AbortOptions): Promise<void> {
    // The acceptance may just have been withdrawn, or a member added, through another peer.
    await this.#deps.policy.catchUp(options)
    if (!(await this.#isAccepted())) await this.#assertPrivateNodes('a backup', namesPeers, options)
  }

  /**
   * Call this before a bucket or an object enters the cluster. Once there is one, no public node can enter, so further
   * writes share one check. Throws BACKUPS_EXPOSED.
   */
  async assertMayStoreObjects({ isFirst, ...options }: { readonly isFirst: boolean } & AbortOptions): Promise<void> {
    if (isFirst) await this.#deps.policy.catchUp(options)
    if (await this.#isAccepted()) return
    await (isFirst
      ? this.#assertPrivateNodes('objects', false, options)
      : unlessAborted(this.#privateNodes.get(), options.signal))
  }

  async #assertPrivateNodes(what: 'a backup' | 'objects', namesPeers: boolean, options: AbortOptions): Promise<void> {
    const { private: _, unknown = [], ...others } = await this.#byKind(this.#members(), options)
    const open = Object.values(others).flat()
    if (open.length + unknown.length === 0) return
    // Only accounts have objects, so their operator gets no other message.
    const fix = what === 'objects' ? `ask its operator to ${FIXES}` : 'ask its operator'
    if (!namesPeers)
      throw refusal(`cannot store ${what}: an IPFS node of this cluster may serve strangers. Fix: ${fix}`)
    throw refusal(
      open.length > 0
        ? `cannot store ${what}: strangers could read it from the IPFS node of ${this.#names(open)}. Fix: ${FIXES}`
        : `cannot store ${what}: no running member knows whether the IPFS node of ${this.#names(unknown)} serves strangers. Fix: start each peer named once, or remove it with \`ipfs-cluster-ctl peers rm\``,
    )
  }

  /** Whether `save` or a bucket is in use, and needs private nodes. It is cheap enough for `health`, but may lag. */
  async hasPrivateVersions(): Promise<boolean> {
    return (await this.#hasVersions.get()) && !(await this.#isAccepted())
  }

  /** Whether a join token must keep out a node that serves strangers. */
  async isPrivate(): Promise<boolean> {
    return (await this.#whyPrivate({})) !== undefined
  }

  /** Call this before a peer is added. Throws BACKUPS_EXPOSED. */
  async assertMayJoin(peer: PeerId, options: AbortOptions): Promise<void> {
    const { consensus, policy, remote, clock, isConnected } = this.#deps
    if (!policy.changesMembers || consensus.peers.storagePeers().includes(peer)) return
    const why = await this.#whyPrivate(options)
    if (why === undefined) return
    try {
      if ((await within(clock, QUERY_TIMEOUT_MS, options, (to) => queryNode(remote, peer, to))) === 'private') return
    } catch (err) {
      // A peer may be added before it runs. Like one of a fixed peerset, it then meets `assertMayRun`.
      if (why === 'is private' && !isConnected(peer) && !options.signal?.aborted) return
      throw err
    }
    await policy.catchUp(options)
    if (await this.#isAccepted()) return
    throw refusal(`this cluster ${why}, but the IPFS node of ${peer} serves strangers. Fix: ${FIXES}`)
  }

  /**
   * Call this once the peer has caught up, and before it pins. It covers the ways in that no member decides on: a fixed
   * peerset, crdt, and a restart with another node or without a log. Throws BACKUPS_EXPOSED.
   */
  async assertMayRun(): Promise<void> {
    if (this.#kind === 'private' || this.#own === 'public') return
    const { policy, self } = this.#deps
    // The operator of a collaborative cluster has no say in a follower's node, so `fetchRefusal` has to do.
    if (!policy.changesMembers && !policy.mayWrite && this.#own !== 'private') return this.#record('public')
    // Go and releases up to 1.3.0 kept no record, and an upgrade must not stop a peer that was public before.
    const isEntering = this.#own !== undefined || wasPrivate(await this.nodes.recordedByOthers(self, {}))
    const why = isEntering && (await this.#whyPrivate({}))
    if (why)
      throw new ClusterError(
        'BACKUPS_EXPOSED',
        { why: `this cluster ${why}, but the IPFS node of this peer serves strangers` },
        { fix: policy.changesMembers ? `${FIXES}. ${WITHOUT_QUORUM}` : FIXES },
      )
    await this.#record('public')
  }

  /** The one check for every way in. Says why a public node needs the administrators' consent to enter, if it does. */
  async #whyPrivate(options: AbortOptions): Promise<`has ${PrivateContent}` | 'is private' | undefined> {
    if (await this.#isAccepted()) return undefined
    const content = await this.#privateContent(options)
    if (content !== undefined) return `has ${content}`
    if (this.#own === 'public') return undefined
    const members = await this.#byKind(await this.#askForMembers(options), options)
    // Nodes that wait to be admitted are no precedent for each other.
    if (members.public) return undefined
    return members.private || members.opened ? 'is private' : undefined
  }

  /**
   * Says why this peer's node must not fetch a pin. Without a membership, a public peer can already be running when it
   * learns of a pinset backup: as a follower, or after a partition.
   */
  async fetchRefusal(cid: CidText): Promise<ClusterError | undefined> {
    if (this.#kind === 'private') return undefined
    const pin = await this.#deps.consensus.pinset.get(cid)
    if (pin === undefined || pinMarks(pin).savedFrom !== PINSET_BACKUP || (await this.#isAccepted())) return undefined
    return refusal(`${cid} is a pinset backup, but the IPFS node of this peer serves strangers. Fix: ${FIXES}`)
  }

  get #kind(): 'public' | 'private' {
    return this.#deps.ipfs.refusesStrangers() ? 'private' : 'public'
  }

  /** An account's request for that CID makes no own pin. */
  async #isAccepted(): Promise<boolean> {
    return (await ownPin(this.#deps.consensus.pinset, PUBLIC_BACKUPS.cid)) !== undefined
  }

  /** What has been removed counts, since the nodes keep its blocks. */
  async #privateContent(options: AbortOptions): Promise<PrivateContent | undefined> {
    const { pinset, accountLog } = this.#deps.consensus
    for (const find of [privateContent, formerPrivateContent]) {
      const found = accountLog && (await find(accountLog.rows, options))
      if (found !== undefined) return found
    }
    const current = () => pinset.list({ ...options, criteria: { metadata: [[PinKey.savedFrom, PINSET_BACKUP]] } })
    for (const list of [current, this.#deps.formerPins])
      for await (const pins of list(options))
        if (pins.some((pin) => pinMarks(pin).savedFrom === PINSET_BACKUP)) return 'backups'
    return undefined
  }

  #members(): readonly PeerId[] {
    const { consensus, policy } = this.#deps
    return [...new Set([...consensus.peers.storagePeers(), ...(policy.sync.offlinePeers?.() ?? [])])]
  }

  /** A crdt peer that has just started has no metrics yet, so it asks the trusted peers that it has reached. */
  async #askForMembers(options: AbortOptions): Promise<readonly PeerId[]> {
    const { self, consensus, policy, remote, clock, connected } = this.#deps
    const all = new Set([self, ...this.#members()])
    const asked = policy.findsPeersByMetrics ? connected().filter((peer) => consensus.peers.isTrusted(peer)) : []
    const ask = (peer: PeerId, to: AbortOptions) => remote.id(peer, to)
    for await (const reply of callAll(asked, ask, { ...options, clock, limitMs: QUERY_TIMEOUT_MS }))
      if ('value' in reply) for (const peer of reply.value.clusterPeers) all.add(peer)
    return [...all]
  }

  async #byKind(peers: readonly PeerId[], options: AbortOptions) {
    const kinds = await Promise.all(peers.map((peer) => this.#kindOf(peer, options)))
    options.signal?.throwIfAborted()
    return Object.groupBy(peers, (_, i) => kinds[i] ?? 'unknown')
  }

  async #kindOf(peer: PeerId, options: AbortOptions): Promise<NodeKind | undefined> {
    if (peer === this.#deps.self) return this.#ownKind(options)
    // A peer that neither answers nor has a record is unknown, for which `save` is refused by its name.
    const kind = await this.nodes.of(peer, options).catch(() => undefined)
    // The peer may have changed its node while this one was down, or have been admitted before this one met it.
    const mayBeOutdated = kind === 'new' || (kind === 'private' && !this.#deps.isConnected(peer))
    return mayBeOutdated ? ((await this.nodes.recordedByOthers(peer, options)) ?? kind) : kind
  }

  async #ownKind(options: AbortOptions): Promise<NodeKind> {
    if (this.#kind === 'private' || this.#own === 'public') return this.#kind
    // After the loss of its disk, only the members know what this peer's node has been.
    const former = this.#own === 'private' ? this.#own : await this.nodes.recordedByOthers(this.#deps.self, options)
    return wasPrivate(former) ? 'opened' : (former ?? 'new')
  }

  #names(peers: readonly PeerId[]): string {
    const names = peers.slice(0, NAMES_MAX).map((peer) => this.#deps.peerNames.nameOf(peer) || peer)
    return names.join(', ') + (peers.length > NAMES_MAX ? ` and ${peers.length - NAMES_MAX} more` : '')
  }

  /** A peer must start on a full disk. The stores that matter more report it. */
  async #record(own: OwnKind): Promise<void> {
    const { self, files, logger } = this.#deps
    this.#own = own
    await savedAnswers(files, OWN_FILE)
      .write({ peers: { [self]: own } })
      .catch((err: unknown) => logger.warn('cannot record whether the IPFS node serves strangers', { err }))
  }
}
