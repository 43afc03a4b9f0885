/** Accounts and tokens in an administrator's `restore` and `undo`. */

import {
  type BackupLine,
  isUnreleased,
  isWorthKeeping,
  ownerNames,
  type RequestRecord,
  restoreCommandOf,
  scanHistory,
  scanRequestsAndEntries,
  type Tables,
} from '@cluster/accounts'
import { type AbortOptions, ClusterError, pinOf, QUOTA_NAMES, type RestoreOptions } from '@cluster/interface'
import { type AccountRecords, type AccountRestore, claimOf, type Step } from '@cluster/peer-kit'
import { assertMayEnable } from './admin.ts'
import type { AccountDeps } from './deps.ts'
import { AccountMerger, ownerOf, type RecordLine } from './merge.ts'
import { renamedTo } from './rename.ts'
import { formerAccountText } from './store.ts'

const keyOf = ({ account, id }: RequestRecord): Uint8Array => Buffer.from(`${account} ${id}`)

const isStored = (tables: Tables, line: RecordLine): boolean =>
  ('token' in line ? tables.token(line.token.id) : tables.account(line.account.name)) !== undefined

const isNewToken = (tables: Tables, line: BackupLine): boolean =>
  'token' in line && line.token.revokedAt === undefined && !isStored(tables, line)

export const accountRecords = (deps: AccountDeps): AccountRecords => ({
  beginRestore: (options) => beginRestore(deps, options),
  async *undo(operation, options) {
    for await (const chunk of scanHistory(deps.store.rows, { operation }, options))
      for (const { account, generation } of chunk.map(({ former }) => former))
        if (account !== undefined) yield stepsOfLine(deps, { account }, generation)
  },
  async restore({ record, ifMissing }, options) {
    const { tables } = deps.store
    deps.store.writableLog()
    if (record === undefined || 'command' in record) return record && { commands: [record.command] }
    const { line } = record
    if (ifMissing && isStored(tables, line)) return void options.report({ change: 'keep' })
    if ('token' in line) {
      // The log accepts a revoked token without its account, but the next restore would take that account for removed.
      if (record.needsAccount && !options.isDryRun) deps.store.account(line.token.account)
      return { commands: [restoreCommandOf(line)] }
    }
    assertMayEnable(tables, options)
    return { commands: [{ type: 'account', account: line.account, isRestore: true, operation: options.operation }] }
  },
})

/** Accounts and tokens that the backup lacks are always kept, and a revoked token stays revoked. */
async function beginRestore(deps: AccountDeps, options: RestoreOptions & AbortOptions): Promise<AccountRestore> {
  const { tables } = deps.store
  const seen = await deps.history.stores.temporary()
  const generations = new Map<string, number>()
  let merger: AccountMerger | undefined
  return {
    [Symbol.asyncDispose]: async () => seen[Symbol.asyncDispose](),
    async stepsOf(lines, ofClaims) {
      deps.store.writableLog()
      if (options.refusesNewTokens && lines.some((line) => isNewToken(tables, line)))
        throw new ClusterError('ACCESS_DENIED', {
          why: 'the backup would add an access token, which needs a password instead of a token',
        })
      for (const line of lines) if ('account' in line) generations.set(line.account.name, line.account.createdAt)
      const requests = lines.filter((line) => 'request' in line)
      const renamed = (request: RequestRecord) => (merger ? undefined : renamedTo(tables, request))
      if (options.merges) merger ??= await AccountMerger.create(deps, seen, options)
      else {
        const keys = requests.flatMap(({ request }) => [keyOf(renamed(request) ?? request), keyOf(request)])
        await seen.level.batch(keys.map((key) => ({ type: 'put', key, value: new Uint8Array() })))
      }
      const steps: Step[] = []
      for (const line of lines) {
        if ('request' in line) continue
        const generation = generations.get(ownerOf(line))
        const found = stepsOfLine(deps, line, generation)
        steps.push(...(merger ? await merger.ofRecord(line, generation, found[0]) : found))
      }
      // A newer object is about to be removed then, which would leave its key without any.
      const displaces = options.removesOthers && !options.merges
      const formers = requests.flatMap(({ request, allocations, error: failure }) =>
        // A failure in the backup must not release what has been requested again since.
        failure !== undefined && (tables.request(request.account, request.id) ?? renamed(request))
          ? []
          : claimOf(request, { allocations, failure, generation: generations.get(request.account), displaces }),
      )
      for (const step of await ofClaims(formers)) steps.push(merger ? await merger.ofRequest(step) : step)
      return steps
    },
    async *others(rows) {
      const reads = options.signal ? { signal: options.signal } : {}
      for (const name of await ownerNames(rows, reads))
        for await (const requests of scanRequestsAndEntries(rows, name, reads)) {
          const found = await seen.level.getMany(requests.map(keyOf))
          yield requests
            .filter((request, i) => found[i] === undefined && isUnreleased(request) && isWorthKeeping(request))
            .map((each) => claimOf(each))
        }
    },
  }
}

/** The step that brings back an account or a token. There is none if the state matches it already. */
function stepsOfLine({ store }: AccountDeps, line: RecordLine, generation: number | undefined): readonly Step[] {
  const { tables } = store
  const error = store.isOther(ownerOf(line), generation) ? formerAccountText(ownerOf(line)) : undefined
  const step = (phase: 'accounts' | 'tokens', name: string, wanted = line): Step => ({
    change: isStored(tables, line) ? 'change' : 'add',
    pin: pinOf('', { name }),
    what: phase.slice(0, -1),
    record: { phase, line: wanted, needsAccount: generation !== undefined },
    error,
  })
  if ('token' in line) {
    const stored = tables.token(line.token.id)
    const isSame =
      stored !== undefined && (tables.revokedAt(stored) !== undefined || line.token.revokedAt === undefined)
    return isSame ? [] : [step('tokens', line.token.id)]
  }
  const { name, quota, createdAt } = line.account
  const stored = tables.account(name)
  if (stored === undefined || stored.isClosed) return [step('accounts', name)]
  // The backup's suspension is left out: it may have been lifted since, and `undo` could not take it back.
  const isSame = QUOTA_NAMES.every((key) => stored.quota[key] === quota[key])
  return isSame ? [] : [step('accounts', name, { account: { name, quota, createdAt } })]
}
