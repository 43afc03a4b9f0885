/** The accounts' part of an administrator's `restore` and `undo`. */

import { type BackupLine, ownerNames, type RequestRecord, scanHistory, scanRequests } from '@cluster/accounts'
import { type AbortOptions, ClusterError, type RestoreOptions, type Rows } from '@cluster/interface'
import type { AccountRestore, AccountUndo, Plan } from '../pins/index.ts'
import type { AccountDeps } from './deps.ts'
import { requestStep, restoreSteps, stepsOfLine } from './steps.ts'

const keyOf = ({ account, id }: RequestRecord): Uint8Array => Buffer.from(`${account} ${id}`)

const isNewToken = ({ store }: AccountDeps, line: BackupLine): boolean =>
  'token' in line && line.token.revokedAt === undefined && store.tables.token(line.token.id) === undefined

/** Accounts and tokens that the backup lacks are always kept, and a revoked token stays revoked. */
export const accountRestore = (deps: AccountDeps): AccountRestore => ({
  steps: restoreSteps(deps, { isAdmin: true }),
  async begin(plan: Plan, options: RestoreOptions & AbortOptions) {
    const seen = await deps.history.stores.temporary()
    return {
      [Symbol.asyncDispose]: async () => seen[Symbol.asyncDispose](),
      async add(lines: readonly BackupLine[]) {
        deps.store.writableLog()
        if (options.refusesNewTokens && lines.some((line) => isNewToken(deps, line)))
          throw new ClusterError('ACCESS_DENIED', {
            why: 'the backup would add an access token, which needs a password instead of a token',
          })
        const keys = lines.flatMap((line) => ('request' in line ? [keyOf(line.request)] : []))
        await seen.level.batch(keys.map((key) => ({ type: 'put', key, value: new Uint8Array() })))
        await plan.add(lines.flatMap((line) => stepsOfLine(deps, line)))
      },
      async end(rows: Rows) {
        const change = options.removesOthers ? 'remove' : 'keep'
        const to = options.signal ? { signal: options.signal } : {}
        for (const name of await ownerNames(rows, to))
          for await (const requests of scanRequests(rows, name, to)) {
            const found = await seen.level.getMany(requests.map(keyOf))
            await plan.add(
              requests.flatMap((request, i) => (found[i] === undefined ? requestStep(change, request) : [])),
            )
          }
      },
    }
  },
})

/** With `account`, only that account's own entries count. */
export const accountUndo = (deps: AccountDeps, account?: string): AccountUndo => ({
  steps: restoreSteps(deps, { isAdmin: account === undefined }),
  async plan(plan, operation, options) {
    const since = account === undefined ? 0 : deps.store.account(account).since
    let isFound = false
    // The newest entry comes first, and a later step overwrites it, so each request gets its oldest version.
    for await (const chunk of scanHistory(deps.store.rows, { account, operation }, options)) {
      const entries = chunk.filter(({ index }) => index > since)
      isFound ||= entries.length > 0
      const lines = entries.map(
        ({ former }): BackupLine =>
          former.request === undefined
            ? { account: former.account }
            : { request: former.request, allocations: former.allocations },
      )
      // The name may belong to a new account by now, which must not inherit anything.
      const taken = entries.find(
        ({ owner, former }) => former.account && isOther(deps, owner, former.account.createdAt),
      )
      if (taken !== undefined) throw new ClusterError('ACCOUNT_EXISTS', { account: taken.owner })
      await plan.add(lines.flatMap((line) => stepsOfLine(deps, line)))
    }
    return isFound
  },
})

const isOther = ({ store }: AccountDeps, name: string, createdAt: number): boolean =>
  (store.find(name)?.createdAt ?? createdAt) !== createdAt
