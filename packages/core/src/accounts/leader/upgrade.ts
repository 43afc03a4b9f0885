import { ACCOUNTS_VERSION, ownerNames, scanRequests } from '@cluster/accounts'
import { type AbortOptions, isClusterError, type Startable } from '@cluster/interface'
import { Loop } from '@cluster/runtime'
import type { AccountDeps } from '../deps.ts'
import { isLeader } from './watcher.ts'

const INTERVAL_MS = 5_000
/** Applying this many takes a few milliseconds. */
const REQUESTS_PER_COMMAND = 100

/**
 * On the leader, switches to the latest version of the accounts once all members support it, and migrates the usage. A
 * cluster without accounts gains nothing from that, so it stays open to earlier releases.
 */
export function accountsUpgrade(deps: AccountDeps): Startable {
  const { self, store, credentials, clock, logger } = deps
  const run = async (signal: AbortSignal): Promise<undefined> => {
    const { tables } = store
    // A peer that has lost its disk gets the upgraded state without having been prepared.
    if (tables.version > 1) await credentials.prepareUpgradeOf(self)
    if (!tables.isEnabled || tables.isRecounted || !isLeader(deps)) return
    await upgradeIfSupported(deps, { signal })
    if (tables.version > 1) await recount(deps, { signal })
  }
  return new Loop({ name: 'upgrading the accounts', intervalMs: INTERVAL_MS, clock, logger, run })
}

export async function upgradeIfSupported({ store, logger }: AccountDeps, options: AbortOptions): Promise<void> {
  if (store.tables.version >= ACCOUNTS_VERSION) return
  try {
    await store.upgrade(options)
    logger.info('accounts upgraded', { version: ACCOUNTS_VERSION })
  } catch (err) {
    if (!isClusterError(err, 'ACCOUNTS_UNSUPPORTED')) throw err
    logger.debug('the accounts cannot be upgraded yet', { err })
  }
}

/** A request that is written meanwhile is charged by the new rules anyway, so one pass is enough. */
async function recount({ store }: AccountDeps, options: AbortOptions): Promise<void> {
  for (const account of await ownerNames(store.rows, options))
    for await (const requests of scanRequests(store.rows, account, options)) {
      const ids = requests.flatMap(({ id, sharesCharge }) => (sharesCharge ? [] : id))
      while (ids.length > 0)
        await store.commit({ type: 'recount', account, ids: ids.splice(0, REQUESTS_PER_COMMAND) }, options)
    }
  await store.commit({ type: 'recounted' }, options)
}
