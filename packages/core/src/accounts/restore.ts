/** The accounts' part of an administrator's `restore` and `undo`. */

import {
  type BackupLine,
  type Former,
  isHolding,
  ownerNames,
  type RequestRecord,
  scanHistory,
  scanRequests,
} from '@cluster/accounts'
import { type AbortOptions, ClusterError, type RestoreOptions, type Rows } from '@cluster/interface'
import type { AccountRestore, AccountUndo, Plan, Step } from '../claims/index.ts'
import type { AccountDeps } from './deps.ts'
import { AccountMerger } from './merge.ts'
import { ageKey, renamedTo } from './rename.ts'
import { ownerOf, type Purpose, requestStep, restoreSteps, stepsOfLine } from './steps.ts'
import { withinQuota } from './undo-versions.ts'

const keyOf = ({ account, id }: RequestRecord): Uint8Array => Buffer.from(`${account} ${id}`)

const isNewToken = ({ store }: AccountDeps, line: BackupLine): boolean =>
  'token' in line && line.token.revokedAt === undefined && store.tables.token(line.token.id) === undefined

/** Accounts and tokens that the backup lacks are always kept, and a revoked token stays revoked. */
export const accountRestore = (deps: AccountDeps): AccountRestore => ({
  steps: restoreSteps(deps, { isAdmin: true }),
  async begin(plan: Pick<Plan, 'add'>, options: RestoreOptions & AbortOptions) {
    const seen = await deps.history.stores.temporary()
    const generations = new Map<string, number>()
    let merger: AccountMerger | undefined
    return {
      [Symbol.asyncDispose]: async () => seen[Symbol.asyncDispose](),
      async add(lines: readonly BackupLine[]) {
        deps.store.writableLog()
        if (options.refusesNewTokens && lines.some((line) => isNewToken(deps, line)))
          throw new ClusterError('ACCESS_DENIED', {
            why: 'the backup would add an access token, which needs a password instead of a token',
          })
        for (const line of lines) if ('account' in line) generations.set(line.account.name, line.account.createdAt)
        if (options.merges) merger ??= await AccountMerger.create(deps, seen, options)
        else {
          const keys = lines.flatMap((line) =>
            'request' in line
              ? [keyOf(renamedTo(deps.store.tables, line.request) ?? line.request), keyOf(line.request)]
              : [],
          )
          await seen.level.batch(keys.map((key) => ({ type: 'put', key, value: new Uint8Array() })))
        }
        const steps: (Step | undefined)[] = []
        for (const line of lines) {
          const generation = generations.get(ownerOf(line))
          const [step] = stepsFor(deps, line, generation, merger ? 'merge' : 'restore')
          steps.push(merger ? await merger.stepOf(line, generation, step) : step)
        }
        await plan.add(steps.filter((step) => step !== undefined))
      },
      async end(rows: Rows) {
        const change = options.removesOthers ? 'remove' : 'keep'
        const to = options.signal ? { signal: options.signal } : {}
        for (const name of await ownerNames(rows, to))
          for await (const requests of scanRequests(rows, name, to)) {
            const found = await seen.level.getMany(requests.map(keyOf))
            await plan.add(
              requests.flatMap((request, i) =>
                found[i] === undefined && isHolding(request) ? requestStep(change, request) : [],
              ),
            )
          }
      },
    }
  },
})

/** With `account`, only that account's own requests count, and not its quota. */
export const accountUndo = (deps: AccountDeps, account?: string): AccountUndo => ({
  steps:
    account === undefined
      ? restoreSteps(deps, { isAdmin: true })
      : withinQuota(deps, account, restoreSteps(deps, { isAdmin: false })),
  async plan(plan, operation, { checksContent, ...options }) {
    let isFound = false
    const stepsOf = (former: Former): readonly Step[] => {
      const steps = stepsFor(deps, lineOf(former), former.generation, 'undo')
      if (steps.length > 0 || !checksContent || former.request === undefined) return steps
      return [{ ...requestStep('keep', former.request, lineOf(former)), isRestored: true }]
    }
    // All entries of a version need the same key, although its time may differ among them.
    const keys = new Map<string, string>()
    const newestFirst = (step: Step, { request }: Former): Step => {
      if (account === undefined || request?.keep === undefined) return step
      const key = keys.get(request.id) ?? ageKey(request, 'newest')
      keys.set(request.id, key)
      return { ...step, account: { ...step.account, key } }
    }
    // The newest entry comes first, and a later step overwrites it, so each request gets its oldest version.
    for await (const chunk of scanHistory(deps.store.rows, { account, operation }, options)) {
      const entries = chunk.filter(
        ({ owner, former }) =>
          account === undefined || (former.request !== undefined && !isOther(deps, owner, former.generation)),
      )
      isFound ||= entries.length > 0
      await plan.add(entries.flatMap(({ former }) => stepsOf(former).map((step) => newestFirst(step, former))))
    }
    return isFound
  },
})

const lineOf = (former: Former): BackupLine =>
  former.request === undefined
    ? { account: former.account }
    : { request: former.request, allocations: former.allocations }

const isOther = ({ store }: AccountDeps, name: string, generation: number | undefined): boolean =>
  generation !== undefined && (store.find(name)?.createdAt ?? generation) !== generation

/** The name may belong to a new account by now, which must not inherit the former one's quota, tokens or pins. */
function stepsFor(
  deps: AccountDeps,
  line: BackupLine,
  generation: number | undefined,
  purpose: Purpose,
): readonly Step[] {
  const steps = stepsOfLine(deps, line, purpose)
  const owner = ownerOf(line)
  if (!isOther(deps, owner, generation)) return steps
  const error = `it belongs to a former account named ${JSON.stringify(owner)}: remove the current one to restore it`
  return steps.map((step) => ({ ...step, error }))
}
