/** Keeps backups away from IPFS nodes that serve strangers (docs/internals/content.md#backups-and-strangers). */

import { hasBackupVersions, hasFormerBackups } from '@cluster/accounts'
import {
  type AbortOptions,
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
import { type JsonFiles, within } from '@cluster/runtime'
import type { PeerNames } from './peer-names.ts'

/** What this peer's own node has been so far. It is `new` until the peer has entered a cluster. */
const OWN_KINDS = ['public', 'private', 'new'] as const
const OWN_FILE = 'own-node.json'
type OwnKind = (typeof OWN_KINDS)[number]

export interface BackupGuardDeps extends MemberRecordsDeps {
  readonly consensus: Pick<ConsensusSession, 'pinset' | 'accountLog' | 'peers'>
  readonly policy: Pick<ConsensusPolicy, 'catchUp'>
  readonly ipfs: Pick<IpfsPort, 'refusesStrangers'>
  readonly remote: Pick<RemotePeers, 'features' | 'overview' | 'recordedNode'>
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

/** Clients show only the message of an error. */
const FIXES = ERRORS.BACKUPS_EXPOSED.fix

const refusal = (why: string): ClusterError => new ClusterError('BACKUPS_EXPOSED', { why })

export class BackupGuard {
  readonly nodes: MemberRecords<NodeKind>
  readonly #deps: BackupGuardDeps
  readonly #hasVersions: Cached<boolean>
  /** Undefined for data without a record, until `assertMayRun` has asked the members. */
  #own: OwnKind | undefined

  constructor(deps: BackupGuardDeps) {
    this.#deps = deps
    this.nodes = memberNodes({ ...deps, isLazy: () => !this.#guardsEntry || this.#kind === 'public' })
    this.#hasVersions = new Cached(deps.clock, VERSIONS_TTL_MS, async () => {
      const { accountLog } = deps.consensus
      return accountLog !== undefined && hasBackupVersions(accountLog.rows)
    })
  }

  /** False while it is unknown whether a node that has become public holds backups. */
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
    this.#own = this.#guardsEntry ? (stored ?? (isRestart ? undefined : 'new')) : 'public'
    const own = this.#kind === 'private' ? 'private' : this.#own
    if (this.#guardsEntry && own !== undefined && own !== stored) await this.#record(own)
  }

  stop(): Promise<void> {
    return this.nodes.stop()
  }

  /** Call this before a backup enters the cluster. An account does not get to know the peers. Throws BACKUPS_EXPOSED. */
  async assertMaySave({ namesPeers, ...options }: { readonly namesPeers: boolean } & AbortOptions): Promise<void> {
    const { policy, consensus } = this.#deps
    // The acceptance may just have been withdrawn, or a member added, through another peer.
    await policy.catchUp(options)
    if (await this.#isAccepted()) return
    const kinds = await this.#byKind(consensus.peers.storagePeers(), options)
    const [open, unknown] = [[...(kinds.public ?? []), ...(kinds.opened ?? [])], kinds.unknown ?? []]
    if (open.length + unknown.length === 0) return
    if (!namesPeers)
      throw refusal('cannot store a backup: an IPFS node of this cluster may serve strangers. Fix: ask its operator')
    throw refusal(
      open.length > 0
        ? `cannot store a backup: strangers could read it from the IPFS node of ${this.#names(open)}. Fix: ${FIXES}`
        : `cannot store a backup: no running member knows whether the IPFS node of ${this.#names(unknown)} serves strangers. Fix: start each peer named once, or remove it with \`ipfs-cluster-ctl peers rm\``,
    )
  }

  /** Whether a join token must keep out a node that serves strangers. That also protects plain uploads. */
  async isPrivate(): Promise<boolean> {
    return this.#kind === 'private' ? !(await this.#isAccepted()) : this.#hasPrivateBackups({})
  }

  /** Whether `save` is in use, and needs private nodes. It is cheap enough for `health`, but may lag behind `save`. */
  async hasPrivateVersions(): Promise<boolean> {
    return (await this.#hasVersions.get()) && !(await this.#isAccepted())
  }

  /** Call this before a peer is added. Throws BACKUPS_EXPOSED. */
  async assertMayJoin(peer: PeerId, options: AbortOptions): Promise<void> {
    const { consensus, policy, remote, clock } = this.#deps
    if (!this.#guardsEntry || consensus.peers.storagePeers().includes(peer)) return
    if (!(await this.#hasPrivateBackups(options))) return
    const kind = await within(clock, QUERY_TIMEOUT_MS, options, (to) => queryNode(remote, peer, to))
    if (kind === 'private') return
    await policy.catchUp(options)
    if (await this.#isAccepted()) return
    throw refusal(
      `this cluster has backups, but the IPFS node of ${peer} serves strangers, or that peer runs an earlier release. Fix: ${FIXES}`,
    )
  }

  /**
   * Call this once the peer has caught up, and before it pins. It covers the ways in that `assertMayJoin` does not see,
   * such as a restart with another node. Throws BACKUPS_EXPOSED.
   */
  async assertMayRun(): Promise<void> {
    if (this.#kind === 'private' || this.#own === 'public') return
    // Releases up to 1.3.0 kept no record, and an upgrade must not stop a peer that was public before.
    const hasChanged = this.#own !== undefined || wasPrivate(await this.nodes.recordedByOthers(this.#deps.self, {}))
    if (hasChanged && (await this.#hasPrivateBackups({})))
      throw refusal('this cluster has backups, but the IPFS node of this peer serves strangers')
    await this.#record('public')
  }

  get #kind(): 'public' | 'private' {
    return this.#deps.ipfs.refusesStrangers() ? 'private' : 'public'
  }

  /** Only raft has versions, and decides who is a member. */
  get #guardsEntry(): boolean {
    return this.#deps.consensus.accountLog !== undefined
  }

  /** An account's request for that CID makes no own pin. */
  async #isAccepted(): Promise<boolean> {
    return (await ownPin(this.#deps.consensus.pinset, PUBLIC_BACKUPS.cid)) !== undefined
  }

  /** Removed backups count, since the nodes keep their blocks. */
  async #hasPrivateBackups(options: AbortOptions): Promise<boolean> {
    const { pinset, accountLog } = this.#deps.consensus
    if (await this.#isAccepted()) return false
    for (const has of [hasBackupVersions, hasFormerBackups])
      if (accountLog !== undefined && (await has(accountLog.rows, options))) return true
    const current = () => pinset.list({ ...options, criteria: { metadata: [[PinKey.savedFrom, PINSET_BACKUP]] } })
    for (const list of [current, this.#deps.formerPins])
      for await (const pins of list(options))
        if (pins.some((pin) => pinMarks(pin).savedFrom === PINSET_BACKUP)) return true
    return false
  }

  async #byKind(peers: readonly PeerId[], options: AbortOptions) {
    const kinds = await Promise.all(peers.map((peer) => this.#kindOf(peer, options)))
    options.signal?.throwIfAborted()
    return Object.groupBy(peers, (_, i) => kinds[i] ?? 'unknown')
  }

  async #kindOf(peer: PeerId, options: AbortOptions): Promise<NodeKind | undefined> {
    if (peer === this.#deps.self) return this.#kind
    // A peer that neither answers nor has a record is unknown, for which `save` is refused by its name.
    const kind = await this.nodes.of(peer, options).catch(() => undefined)
    if (kind !== 'private' || this.#deps.isConnected(peer)) return kind
    // The peer may have changed its node while this one was down.
    return (await this.nodes.recordedByOthers(peer, options)) ?? kind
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
