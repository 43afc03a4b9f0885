/** An account's undo brings back versions within its quota (docs/reference/accounts.md#what-versions-cost). */

import { type Command, likelyBases, possibleBases } from '@cluster/accounts'
import { type AbortOptions, isClusterError } from '@cluster/interface'
import type { RequestStore } from '@cluster/peer-kit'
import type { AccountDeps } from './deps.ts'
import type { Put } from './plan.ts'

/**
 * Commits versions one at a time, since each is charged what it adds to those that are back. They must come newest first.
 * Once one does not fit, the older ones stay away, so that the name does not stand for them.
 */
export function withinQuota(deps: AccountDeps, account: string, requests: RequestStore): RequestStore {
  const { tables } = deps.store
  const refusals = new Map<string, Error>()
  const needsRoom = (command: Command): command is Put =>
    command.type === 'put' &&
    command.request.keep !== undefined &&
    !command.ignoresQuota &&
    tables.request(account, command.request.id) === undefined
  async function commitOne(command: Command, options: AbortOptions): ReturnType<RequestStore['commit']> {
    if (!needsRoom(command)) return requests.commit([command], options)
    const { name } = command.request
    if (refusals.has(name)) return [{ error: refusals.get(name), isRecorded: false }]
    await deps.policy.catchUp(options)
    const outcomes = await requests.commit([await withDifference(deps, command, options)], options)
    for (const { error } of outcomes) if (isClusterError(error, 'QUOTA_EXCEEDED')) refusals.set(name, error)
    return outcomes
  }
  return {
    ...requests,
    async commit(commands, options) {
      const { pins, bytes } = tables.account(account)?.quota ?? {}
      if ((pins ?? bytes) === undefined || !commands.some(needsRoom)) return requests.commit(commands, options)
      const outcomes = []
      for (const command of commands) outcomes.push(...(await commitOne(command, options)))
      return outcomes
    },
  }
}

/** Adds the smallest difference from the neighbours of the version. */
async function withDifference({ store, comparer }: AccountDeps, put: Put, options: AbortOptions): Promise<Put> {
  const { account, name, cid, createdAt, size = 0 } = put.request
  const { newer = [], older = [] } = Object.groupBy(possibleBases(store.tables, account, name), (other) =>
    other.createdAt > createdAt ? 'newer' : 'older',
  )
  let difference: Put['request']['difference']
  for (const base of [...likelyBases(older, size), ...likelyBases(newer.reverse(), size)]) {
    const { added = Infinity } = await comparer.ask({ cid, base: base.cid }, put.allocations, options)
    if (added < (difference?.bytes ?? Infinity)) difference = { base: base.id, bytes: added }
  }
  return { ...put, request: { ...put.request, difference } }
}
