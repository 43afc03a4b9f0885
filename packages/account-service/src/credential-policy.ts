import { ACCOUNTS_VERSION, dataFormatFor, Tables } from '@cluster/accounts'
import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type ConsensusSession,
  errorText,
  isClusterError,
  type PeerId,
} from '@cluster/interface'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { isPreparedBy } from '@cluster/peer-kit/rpc'
import type { IncomingCall } from '@cluster/rpc'
import { Deadline, timedOutAfter, unlessAborted } from '@cluster/runtime'

const TIMEOUT_MS = 5_000

const unreachable = (peer: PeerId, err: unknown): ClusterError =>
  new ClusterError('PEER_UNREACHABLE', { peer, attempts: [{ address: `/p2p/${peer}`, error: errorText(err) }] })

export interface CredentialPolicyDeps {
  readonly self: PeerId
  readonly remote: Pick<RemotePeers, 'requireCredentials' | 'prepareAccountsUpgrade' | 'prepareAccountsV3'>
  readonly requiresCredentials?: boolean | undefined
  readonly onCredentialsRequired?: (() => Promise<void>) | undefined
  readonly onAccountsUpgrade?: ((format: number) => Promise<void>) | undefined
  readonly hasNewData?: boolean | undefined
  readonly folder?: { readonly path: string } | undefined
  readonly clock: Clock
}

/**
 * Whether this peer must refuse anonymous clients, who are administrators in a cluster without accounts. A peer cannot
 * tell from a log that it has not received yet, so the peers that have accounts tell it
 * (docs/reference/security.md#anonymous-access).
 */
export class CredentialPolicy {
  readonly #deps: CredentialPolicyDeps
  readonly #listeners: (() => void)[] = []
  /** By connection, since a peer that reconnects may have lost its disk. */
  readonly #confirmations = new WeakMap<object, Promise<void>>()
  #isRequired: boolean
  /** The version of the accounts that the cluster has, and the one that this peer's data is marked for. */
  #version = 1
  #prepared = 1
  #preparation = Promise.resolve()

  constructor(deps: CredentialPolicyDeps) {
    this.#deps = deps
    this.#isRequired = deps.requiresCredentials ?? false
  }

  get isRequired(): boolean {
    return this.#isRequired
  }

  onRequired(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Resolves once `peer`, which may be this one, refuses anonymous requests for good. */
  async requireOf(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    const { self, remote, onCredentialsRequired } = this.#deps
    if (peer !== self) return this.#call(peer, options, (to) => remote.requireCredentials(peer, to))
    this.#isRequired = true
    for (const listener of this.#listeners.splice(0)) listener()
    await onCredentialsRequired?.()
  }

  /**
   * Resolves once the releases that lack a version of the accounts refuse the data of `peer`, which may be this one. They
   * would apply the log by other rules.
   */
  async prepareUpgradeOf(peer: PeerId, version: number, options: AbortOptions = {}): Promise<void> {
    const { self, remote, onAccountsUpgrade } = this.#deps
    const method = version === 2 ? 'prepareAccountsUpgrade' : 'prepareAccountsV3'
    if (peer !== self) return this.#call(peer, options, (to) => remote[method](peer, to))
    const mark = async () => {
      if (this.#prepared >= version) return
      await onAccountsUpgrade?.(dataFormatFor(version))
      this.#prepared = version
    }
    // One at a time, so that an earlier format cannot overwrite a later one. The former call has reported its own failure.
    this.#preparation = this.#preparation.then(mark, mark)
    await this.#preparation
  }

  get hasNewData(): boolean {
    return this.#deps.hasNewData === true
  }

  /** The file for the backup that precedes the upgrade. A peer without a disk has none. */
  get upgradeBackup(): string | undefined {
    const { folder } = this.#deps
    return folder && `${folder.path}.before-${dataFormatFor(ACCOUNTS_VERSION)}.backup`
  }

  /** Call this with the cluster's version of the accounts. */
  setVersion(version: number): void {
    this.#version = Math.max(this.#version, version)
  }

  /**
   * Delays the call of a member until that member requires credentials, since it may act for an anonymous client. A
   * member that has lost its disk may also have come back with an earlier release, whose calls are refused.
   */
  confirm({ from, name, connection }: IncomingCall): Promise<void> | undefined {
    if (name === 'Cluster.RequireCredentials' || name.startsWith('Cluster.PrepareAccounts')) return undefined
    return this.#confirmations.getOrInsertComputed(connection, () =>
      this.#confirm(from).catch((err: unknown) => {
        this.#confirmations.delete(connection)
        throw err
      }),
    )
  }

  /** A timeout is PEER_UNREACHABLE, which tells a peer that is down from one that has failed to do as asked. */
  async #call(peer: PeerId, { signal }: AbortOptions, call: (options: AbortOptions) => Promise<void>): Promise<void> {
    const expired = () => unreachable(peer, timedOutAfter(TIMEOUT_MS))
    using deadline = new Deadline(this.#deps.clock, TIMEOUT_MS, { signal, expired })
    await unlessAborted(call({ signal: deadline.signal }), deadline.signal)
  }

  async #confirm(peer: PeerId): Promise<void> {
    const prepare = async () => {
      await this.requireOf(peer)
      if (this.#version > 1) await this.prepareUpgradeOf(peer, this.#version)
    }
    const isPrepared = await isPreparedBy(prepare()).catch((err: unknown) => {
      // The caller retries after this error, and knows that nothing was written.
      throw isClusterError(err, 'PEER_UNREACHABLE') ? err : unreachable(peer, err)
    })
    if (!isPrepared)
      throw new ClusterError('ACCOUNTS_UNSUPPORTED', {
        why: `this cluster uses accounts, but ${peer} does not support ${this.#version > 1 ? 'their current version' : 'them'}`,
      })
  }
}

/** Whether this peer serves anonymous clients, but has not caught up, so that the cluster may have accounts. */
export const mayLearnOfAccounts = (
  { accountLog, readiness }: Pick<ConsensusSession, 'accountLog' | 'readiness'>,
  credentials: CredentialPolicy,
): boolean =>
  accountLog !== undefined && !readiness.isCaughtUp && !credentials.isRequired && !new Tables(accountLog.rows).isEnabled
