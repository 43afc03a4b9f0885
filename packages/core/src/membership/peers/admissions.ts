/** Makes a removal by an administrator hold (docs/internals/join-tokens.md#after-a-removal). */

import { formerPrivateContent, privateContent, Tables } from '@cluster/accounts'
import {
  type AbortOptions,
  type BackupAdmissions,
  ClusterError,
  type ConsensusSession,
  type PeerId,
  type Startable,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { AdmissionCounts } from '@cluster/peer-kit/rpc'
import type { CallerOptions } from '@cluster/rpc'
import { AdmissionRecords, type AdmissionRecordsDeps, type AdmissionSource } from './admission-records.ts'
import { AdmissionSync, type AdmissionSyncDeps } from './admission-sync.ts'

export interface AdmissionsDeps extends AdmissionRecordsDeps, AdmissionSyncDeps {
  readonly consensus: Pick<ConsensusSession, 'peers' | 'status' | 'pinset' | 'accountLog'>
  readonly policy: Pick<ConsensusPolicy, 'catchUp' | 'changesMembers'>
  readonly isInvited: ((peer: PeerId) => Promise<boolean>) | undefined
}

/**
 * A removed machine still knows the secret, and can make any number of identities. So while a removed peer is outside a
 * cluster with backups, objects or accounts, only invited peers and former members that were not removed may join.
 */
export class Admissions implements Startable {
  readonly #deps: AdmissionsDeps
  readonly #records: AdmissionRecords
  readonly #sync: AdmissionSync
  /** The last search for backups and objects, and the log index at which it began. */
  #search: { readonly index: number; readonly isFound: boolean } | undefined

  constructor(deps: AdmissionsDeps) {
    this.#deps = deps
    this.#records = new AdmissionRecords(deps)
    this.#sync = new AdmissionSync(deps, this.#records)
  }

  load(): Promise<void> {
    return this.#records.load()
  }

  async start(): Promise<void> {
    if (this.#deps.policy.changesMembers) await this.#sync.start()
  }

  stop(): Promise<void> {
    return this.#sync.stop()
  }

  answer(theirs: AdmissionCounts, options: CallerOptions): Promise<AdmissionCounts> {
    return this.#sync.answer(theirs, options)
  }

  /** Whether knowing the cluster secret is still enough to be let in. It needs no leader. */
  async secretAdmits(): Promise<boolean> {
    if (!this.#deps.policy.changesMembers) return true
    await this.#sync.hearFromAll()
    return !(await this.#isClosed())
  }

  /** Whether this peer must stay out until it is invited again, because an administrator has removed it. */
  async isLockedOut(peer: PeerId): Promise<boolean> {
    return !(await this.secretAdmits()) && this.#records.isRemoved(peer) && !this.#isMember(peer)
  }

  /**
   * Call this when a peer asks to be added, with nothing but the secret. Returns false for a member whose removal has
   * begun: adding it could only undo that removal. Throws INVITATION_NEEDED, PEER_UNREACHABLE.
   */
  async checkJoin(peer: PeerId, options: AbortOptions): Promise<boolean> {
    const { policy, isInvited } = this.#deps
    if (!policy.changesMembers) return true
    // This peer may have been down during the removal, or since the first backup.
    await policy.catchUp(options)
    if (!(await this.hasProtectedData())) return true
    await this.#sync.withQuorum(options)
    if (this.#isMember(peer)) return !this.#records.isRemoved(peer)
    if (this.#records.isAdmitted(peer) || !(await this.#isClosed()) || (await isInvited?.(peer))) return true
    throw new ClusterError('INVITATION_NEEDED', { peer, wasRemoved: this.#records.isRemoved(peer) })
  }

  /** Lets a peer join from now on, until an administrator removes it. A member's pending removal stays in force. */
  async admit(peer: PeerId, options: AbortOptions): Promise<void> {
    const { policy } = this.#deps
    if (!policy.changesMembers) return
    await this.#sync.withAll(options)
    if (this.#records.isRemoved(peer) && this.#isMember(peer)) {
      await policy.catchUp(options)
      if (this.#isMember(peer)) return
    }
    await this.#recordAdmission(peer, options)
  }

  /** Call this before this peer leaves of its own accord. It may then return, even if a removal of it was once cancelled. */
  async recordOwnLeave(options: AbortOptions): Promise<void> {
    await this.#sync.withAll(options)
    await this.#recordAdmission(this.#deps.self, options)
  }

  /**
   * Call this, once caught up, before an administrator's removal begins: another peer may complete it days later. It has
   * no effect while the peer is a member. Throws DISK_FAILED, PEER_UNREACHABLE.
   */
  recordRemoval(peer: PeerId, options: AbortOptions): Promise<void> {
    return this.#recordOnQuorum(() => this.#records.remove(peer), options)
  }

  /**
   * Call this once the peer is no longer leaving, or it could not rejoin after a restore. Only a leader can tell whether
   * it is too late, so without one the removal stays on record.
   */
  async cancelRemoval(peer: PeerId): Promise<void> {
    const { policy, logger } = this.#deps
    if (!policy.changesMembers) return
    try {
      await this.#sync.withAll({})
      if (!this.#records.isRemoved(peer)) return
      await policy.catchUp({})
      if (this.#isMember(peer)) await this.#recordAdmission(peer, {})
    } catch (err) {
      logger.warn('the removal is cancelled, but the peer will need an invitation to rejoin after a restore', {
        peer,
        err,
      })
    }
  }

  /** The members, apart from `leaving`, that admit anyone with the secret, and those that do not say whether they do. */
  async findLaxMembers(
    leaving: readonly PeerId[],
    options: AbortOptions,
  ): Promise<Record<'lax' | 'silent', readonly PeerId[]>> {
    const { self, consensus } = this.#deps
    const answers = await this.#sync.withAll(options)
    const others = consensus.peers.storagePeers().filter((peer) => peer !== self && !leaving.includes(peer))
    return {
      lax: others.filter((peer) => answers.get(peer) === false),
      silent: others.filter((peer) => !answers.has(peer)),
    }
  }

  forBackup(): BackupAdmissions | undefined {
    return this.#records.forBackup(this.#deps.consensus.peers.storagePeers())
  }

  /** Adds the records that these backups have for the current secret. Throws DISK_FAILED, PEER_UNREACHABLE. */
  async restore(backups: readonly AdmissionSource[], options: AbortOptions): Promise<void> {
    const { policy, secretId } = this.#deps
    if (policy.changesMembers && backups.some(({ admissions }) => admissions?.secretId === secretId))
      await this.#recordOnQuorum(() => this.#records.restore(backups), options)
  }

  async #recordOnQuorum(record: () => void, options: AbortOptions): Promise<void> {
    await this.#sync.withQuorum(options)
    // The others may have to join again, as after a restore, although no record of their admission exists.
    this.#records.merge(Object.fromEntries(this.#deps.consensus.peers.storagePeers().map((member) => [member, 0])))
    record()
    // The only member has no other from which to learn the record again.
    await (this.#deps.consensus.peers.storagePeers().length > 1 ? this.#sync.save() : this.#records.save())
    await this.#sync.withQuorum(options)
  }

  async #recordAdmission(peer: PeerId, options: AbortOptions): Promise<void> {
    if (this.#records.isAdmitted(peer)) return
    this.#records.admit(peer)
    await this.#sync.save()
    await this.#sync.withAll(options)
  }

  #isMember(peer: PeerId): boolean {
    return this.#deps.consensus.peers.storagePeers().includes(peer)
  }

  async #isClosed(): Promise<boolean> {
    return this.#records.removed.some((peer) => !this.#isMember(peer)) && (await this.hasProtectedData())
  }

  /** Whether the cluster has backups, objects or accounts. Those in the history count, since the nodes keep their blocks. */
  async hasProtectedData(): Promise<boolean> {
    const { accountLog, pinset } = this.#deps.consensus
    if (accountLog === undefined) return false
    const { rows } = accountLog
    const tables = new Tables(rows)
    if (tables.isEnabled || !tables.isInUse) return tables.isEnabled
    const index = pinset.appliedIndex()
    if (this.#search?.isFound || this.#search?.index === index) return this.#search.isFound
    const isFound = ((await privateContent(rows)) ?? (await formerPrivateContent(rows))) !== undefined
    this.#search = { index, isFound }
    return isFound
  }
}
