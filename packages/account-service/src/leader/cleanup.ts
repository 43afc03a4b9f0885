import {
  type Command,
  expiredRequests,
  namesWithHistory,
  scanHistory,
  scanTemporaryTokens,
  weightOf,
} from '@cluster/accounts'
import { type AbortOptions, nanosOf } from '@cluster/interface'
import {
  defaultHistorySettings,
  formatOperation,
  logUnpinned,
  newOperation,
  parseOperation,
  pinOfRequest,
  plausibleTimes,
} from '@cluster/peer-kit'
import type { AccountDeps } from '../deps.ts'
import { isLeader } from './watcher.ts'

const INTERVAL_MAX_MS = 60_000
/** An account with a quota of pins keeps 4 KiB of history for each, but at least this many KiB. */
const HISTORY_MIN = 10_000
/** For this long, an expired token is still listed, and its holder is told that it has expired. */
const TOKEN_RETENTION_MS = 3_600_000

/** On the leader, removes expired requests, expired temporary tokens and old history entries. */
export function addRequestCleanup(deps: AccountDeps): void {
  const { settings, store, workers } = deps
  const run = async (signal: AbortSignal): Promise<void> => {
    if (!store.tables.isInUse || !isLeader(deps)) return
    await removeExpired(deps, { signal })
    await purgeTokens(deps, { signal })
    for await (const name of namesWithHistory(store.rows, { signal })) await pruneHistory(deps, name, { signal })
  }
  const intervalMs = () => Math.min(settings.stateSyncIntervalMs, INTERVAL_MAX_MS)
  workers.add({ name: 'expiring pin requests', intervalMs, run })
}

/** As with pins, a majority of the voters' clocks must agree, so that one wrong clock cannot cause data loss. */
async function removeExpired(deps: AccountDeps, options: AbortOptions): Promise<void> {
  const { store, steadyClock } = deps
  for await (const chunk of expiredRequests(store.rows, steadyClock.now(), options)) {
    const due = chunk.filter(
      ({ expiresAt }) => expiresAt !== undefined && deps.claims.isPastForMajority(nanosOf(expiresAt)),
    )
    const removals = due.map(({ account, id, expiresAt }): Command => {
      const operation = formatOperation(newOperation(deps, 'expire'))
      return { type: 'remove', account, id, ifExpiresAt: expiresAt, operation }
    })
    for (const { request } of await store.commitAll(removals, options))
      if (request !== undefined)
        logUnpinned(deps, pinOfRequest(request), { why: `the request of ${request.account} expired` })
  }
}

async function purgeTokens(deps: AccountDeps, options: AbortOptions): Promise<void> {
  const { store, steadyClock } = deps
  const isPast = (time: number) => time <= steadyClock.now() && deps.claims.isPastForMajority(nanosOf(time))
  for await (const tokens of scanTemporaryTokens(store.rows, undefined, options)) {
    const ids = tokens.flatMap(({ id, expiresAt = 0 }) => (isPast(expiresAt + TOKEN_RETENTION_MS) ? id : []))
    if (ids.length > 0) await store.commit({ type: 'purge', ids }, options)
  }
}

/** Drops whole operations, oldest first, so that `undo` never restores only a part of one. */
async function pruneHistory(deps: AccountDeps, account: string, options: AbortOptions): Promise<void> {
  const { store, settings, clock, steadyClock } = deps
  const { retentionMs, gracePeriodMs } = settings.history ?? defaultHistorySettings
  const { pins = Number.POSITIVE_INFINITY } = store.find(account)?.quota ?? {}
  let surplus = store.tables.usage(account).history - Math.max(HISTORY_MIN, 4 * pins)
  const scan = () => scanHistory(store.rows, { account, isOldestFirst: true }, options)
  const timeOf = plausibleTimes(clock, ({ former }) => parseOperation(former.operation)?.time ?? 0, scan)
  for await (const chunk of scan()) {
    const operations = new Set<string>()
    let isDone = false
    for (const entry of chunk) {
      isDone = surplus <= 0 && (await timeOf(entry)) + Math.max(retentionMs, gracePeriodMs) > steadyClock.now()
      if (isDone) break
      surplus -= weightOf(entry.former)
      operations.add(parseOperation(entry.former.operation)?.id ?? '')
    }
    const forgets: Command[] = []
    for (const operation of operations)
      for await (const entries of scanHistory(store.rows, { account, operation }, options)) {
        forgets.push(...entries.map(({ index }): Command => ({ type: 'forget', account, index })))
        if (forgets.length >= HISTORY_MIN) await store.commitAll(forgets.splice(0), options)
      }
    await store.commitAll(forgets, options)
    if (isDone) return
  }
}
