import {
  ACCOUNTS_VERSION,
  type Command,
  FINALIZE_REQUEST,
  type Outcome,
  UPGRADE_REQUEST,
  versionOf,
} from '@cluster/accounts'
import { type AbortOptions, ClusterError, type FinalizedUpgrade, isClusterError } from '@cluster/interface'
import { saveBackup } from '@cluster/runtime/backup'
import { backupOf } from '../pins/index.ts'
import type { AccountDeps } from './deps.ts'

const unsupported = (why: string): ClusterError => new ClusterError('ACCOUNTS_UNSUPPORTED', { why })

/** The switch to the latest version of the accounts, which ends downgrades (docs/reference/data-formats.md#format-4). */
export class AccountsUpgrade {
  readonly #deps: AccountDeps
  #last: Promise<unknown> = Promise.resolve()

  constructor(deps: AccountDeps) {
    this.#deps = deps
  }

  finalize(options: AbortOptions): Promise<FinalizedUpgrade> {
    return this.#inTurn(FINALIZE_REQUEST, options)
  }

  /** Switches a new cluster before its first account. Throws ACCOUNTS_UNSUPPORTED if a command still needs the switch. */
  async before(commands: readonly Command[], options: AbortOptions): Promise<void> {
    const { store, credentials, policy, logger } = this.#deps
    const { tables } = store
    if (tables.version >= ACCOUNTS_VERSION) return
    const isNeeded = commands.some((command) => versionOf(command) > 1)
    if (!isNeeded && !commands.some(({ type }) => type === 'account')) return
    await policy.catchUp(options)
    if (!tables.isEnabled && !credentials.holdsUpgrade(false))
      await this.#inTurn(UPGRADE_REQUEST, options).catch((err: unknown) => {
        if (!isClusterError(err, 'ACCOUNTS_UNSUPPORTED')) throw err
        logger.debug('the accounts cannot be upgraded yet', { err })
      })
    if (isNeeded && tables.version < ACCOUNTS_VERSION)
      throw unsupported(
        'this needs data format 4, which rules out a rolling downgrade to 1.0.0. Once all peers are upgraded, an administrator can switch to it with `ipfs-cluster-ctl finalize-upgrade`',
      )
  }

  /** Concurrent switches would write the same backup file. */
  #inTurn(request: string, options: AbortOptions): Promise<FinalizedUpgrade> {
    const run = () => this.#switch(request, options)
    const done = this.#last.then(run, run)
    this.#last = done
    return done
  }

  async #switch(request: string, { signal }: AbortOptions): Promise<FinalizedUpgrade> {
    const { store, credentials, policy, logger } = this.#deps
    const options = signal ? { signal } : {}
    const log = store.writableLog()
    await policy.catchUp(options)
    if (store.tables.version >= ACCOUNTS_VERSION) return { hasSwitched: false, backup: '' }
    const backup = credentials.upgradeBackup ?? ''
    if (backup !== '') await saveBackup(backupOf(this.#deps, options), backup)
    const [text = '{}'] = await log.commit([request], options)
    const { refusal }: Outcome = JSON.parse(text)
    // A leader of a release before 1.1.0 does not know the command.
    if (refusal !== undefined) throw unsupported('cannot switch to data format 4: the leader runs an earlier release')
    await policy.catchUp(options)
    logger.info('accounts upgraded', { version: ACCOUNTS_VERSION, backup })
    return { hasSwitched: true, backup }
  }
}
