import { ownerNames, scanRequests } from '@cluster/accounts'
import type { AbortOptions } from '@cluster/interface'
import type { AccountDeps } from '../deps.ts'
import { isLeader } from './watcher.ts'

const INTERVAL_MS = 5_000
/** Applying this many takes a few milliseconds. */
const REQUESTS_PER_COMMAND = 100

/** On the leader, migrates the usage after the switch to version 2 of the accounts. */
export function addUsageRecount(deps: AccountDeps): void {
  const { self, store, credentials, workers } = deps
  const run = async (signal: AbortSignal): Promise<void> => {
    const { tables } = store
    if (tables.version < 2) return
    // A peer that has lost its disk gets the upgraded state without having been prepared.
    await credentials.prepareUpgradeOf(self, tables.version)
    if (!tables.isRecounted && isLeader(deps)) await recount(deps, { signal })
  }
  workers.add({ name: 'upgrading the accounts', intervalMs: INTERVAL_MS, run })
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
