import {
  ACCOUNTS_VERSION,
  type Command,
  dataFormatFor,
  encodeSwitchRequest,
  type Outcome,
  type SwitchRequest,
  versionOf,
} from '@cluster/accounts'
import { type AbortOptions, ClusterError, type FinalizedUpgrade, isClusterError } from '@cluster/interface'
import { saveBackup } from '@cluster/runtime/backup'
import type { AccountDeps } from './deps.ts'

const unsupported = (why: string): ClusterError => new ClusterError('ACCOUNTS_UNSUPPORTED', { why })

/** The switch to a later version of the accounts, which ends downgrades (docs/reference/data-formats.md#the-switch). */
export class AccountsUpgrade {
  readonly #deps: AccountDeps
  #last: Promise<unknown> = Promise.resolve()

  constructor(deps: AccountDeps) {
    this.#deps = deps
  }

  finalize(options: AbortOptions): Promise<FinalizedUpgrade> {
    return this.#inTurn({ type: 'finalize', version: ACCOUNTS_VERSION }, options)
  }

  /** Switches a new cluster before its first account. Throws ACCOUNTS_UNSUPPORTED if a command still needs the switch. */
  async before(commands: readonly Command[], options: AbortOptions): Promise<void> {
    const { store, policy } = this.#deps
    const { tables } = store
    const needed = commands.reduce((most, command) => Math.max(most, versionOf(command)), 1)
    const mayBeFirst = !tables.isEnabled && commands.some(({ type }) => type === 'account')
    if (tables.version >= needed && !mayBeFirst) return
    await policy.catchUp(options)
    if (!tables.isEnabled) {
      if (await this.#isNewCluster(options)) await this.#trySwitch(ACCOUNTS_VERSION, options)
      // Any other cluster gets version 2, which rules out no downgrade.
      await this.#trySwitch(2, options)
    }
    if (tables.version < needed)
      throw unsupported(
        `this needs data format ${dataFormatFor(needed)}. Once all peers are upgraded, an administrator can switch to the latest format with \`ipfs-cluster-ctl finalize-upgrade\`, which rules out a rolling downgrade`,
      )
  }

  /** Whether no member has data of an earlier release. For a member that is down, its last answer counts. */
  async #isNewCluster(options: AbortOptions): Promise<boolean> {
    const { self, peerSet, remote, credentials } = this.#deps
    if (!credentials.hasNewData) return false
    const others = peerSet.storagePeers().filter((peer) => peer !== self)
    const releases = await Promise.allSettled(others.map((peer) => remote.releaseOf(peer, options)))
    return releases.every((release) => release.status === 'fulfilled' && release.value === '2.0.0-new')
  }

  async #trySwitch(version: number, options: AbortOptions): Promise<void> {
    if (this.#deps.store.tables.version >= version) return
    await this.#inTurn({ type: 'upgrade', version }, options).catch((err: unknown) => {
      if (!isClusterError(err, 'ACCOUNTS_UNSUPPORTED')) throw err
      this.#deps.logger.debug('the accounts cannot be upgraded yet', { version, err })
    })
  }

  /** Concurrent switches would write the same backup file. */
  #inTurn(request: SwitchRequest, options: AbortOptions): Promise<FinalizedUpgrade> {
    const run = () => this.#switch(request, options)
    const done = this.#last.then(run, run)
    this.#last = done
    return done
  }

  async #switch(request: SwitchRequest, { signal }: AbortOptions): Promise<FinalizedUpgrade> {
    const { store, credentials, policy, logger } = this.#deps
    const options = signal ? { signal } : {}
    const log = store.writableLog()
    await policy.catchUp(options)
    const { version } = request
    if (store.tables.version >= version) return { hasSwitched: false, backup: '' }
    const backup = credentials.upgradeBackup ?? ''
    if (backup !== '') await saveBackup(this.#deps.pins.backup(options), backup)
    const [text = '{}'] = await log.commit([encodeSwitchRequest(request)], options)
    const { refusal }: Outcome = JSON.parse(text)
    // A leader that lacks the version does not know the request.
    if (refusal !== undefined)
      throw unsupported(`cannot switch to data format ${dataFormatFor(version)}: the leader runs an earlier release`)
    await policy.catchUp(options)
    logger.info('accounts upgraded', { version, backup })
    return { hasSwitched: true, backup }
  }
}
