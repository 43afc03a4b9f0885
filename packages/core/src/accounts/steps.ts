/** The account-related steps of restore, undo and bulk changes. */

import {
  type BackupLine,
  type Command,
  differingOptions,
  isListed,
  type RequestRecord,
  restoreCommandOf,
  type Tables,
} from '@cluster/accounts'
import {
  ADMIN_ACCOUNT,
  type ChangeOptions,
  type CidText,
  ClusterError,
  pinMarks,
  pinOf,
  QUOTA_NAMES,
} from '@cluster/interface'
import { laterExpiry, mergedWithOlder, withLinkOf } from '@cluster/peer-kit'
import { type AccountSteps, orWithOneReplica, type Step } from '../claims/index.ts'
import type { AccountDeps } from './deps.ts'
import { place } from './plan.ts'
import { finishRename, renamedTo, renamedVersion, startRename } from './rename.ts'
import { keepOffSites } from './restored-version.ts'
import { pinOfRequest } from './shapes.ts'
import { errorOf } from './store.ts'

/** Anonymous access ends with the first account, so its creator must have another way in. */
export function assertMayEnable(tables: Tables, { by }: ChangeOptions): void {
  if (tables.isEnabled || by?.user !== undefined) return
  throw new ClusterError('ACCESS_DENIED', {
    why: 'the first account ends anonymous access to all APIs, so it must be created by an authenticated user: add one to api.restapi.basic_auth_credentials, run `config reload`, and log in',
  })
}

export const ownerOf = (line: BackupLine): string =>
  'account' in line ? line.account.name : 'token' in line ? line.token.account : line.request.account

function isStored(tables: Tables, line: BackupLine): boolean {
  if ('request' in line) return tables.request(line.request.account, line.request.id) !== undefined
  return ('token' in line ? tables.token(line.token.id) : tables.account(line.account.name)) !== undefined
}

export type Purpose = 'undo' | 'restore' | 'merge'

/** The step that brings back a line of a backup or the history. There is none if the state matches it already. */
export function stepsOfLine(deps: AccountDeps, line: BackupLine, purpose: Purpose): readonly Step[] {
  const { tables } = deps.store
  const step = (phase: 'accounts' | 'tokens', name: string, isNew: boolean, wanted = line): Step => ({
    change: isNew ? 'add' : 'change',
    pin: pinOf('', { name }),
    what: phase.slice(0, -1),
    account: { phase, key: name, line: wanted },
  })
  if ('account' in line) {
    const { name, quota, createdAt } = line.account
    const stored = tables.account(name)
    if (stored === undefined || stored.isClosed) return [step('accounts', name, stored === undefined)]
    // The backup's suspension is left out: it may have been lifted since, and `undo` could not take it back.
    const isSame = QUOTA_NAMES.every((key) => stored.quota[key] === quota[key])
    return isSame ? [] : [step('accounts', name, false, { account: { name, quota, createdAt } })]
  }
  if ('token' in line) {
    const stored = tables.token(line.token.id)
    const isSame =
      stored !== undefined && (tables.revokedAt(stored) !== undefined || line.token.revokedAt === undefined)
    return isSame ? [] : [step('tokens', line.token.id, stored === undefined)]
  }
  return stepsOfRequest(deps, line, purpose)
}

function stepsOfRequest(
  deps: AccountDeps,
  line: Extract<BackupLine, { request: unknown }>,
  purpose: Purpose,
): readonly Step[] {
  const { tables } = deps.store
  const { request: former } = line
  const stored =
    tables.request(former.account, former.id) ?? (purpose === 'restore' ? renamedTo(tables, former) : undefined)
  // A failure in the backup must not release what has been requested again since.
  if (line.error !== undefined && stored !== undefined) return []
  const isPresent = stored !== undefined && stored.state === undefined
  if (isPresent && differingOptions(stored, former).length === 0) return []
  const request = purpose === 'merge' ? former : requestToWrite(deps, former, purpose)
  const link = pinMarks(request).published !== pinMarks(former).published && ({ keepsLink: true } as const)
  if (isPresent && differingOptions(stored, request).length === 0)
    return link || purpose === 'restore' ? [{ ...requestStep('keep', stored), ...link }] : []
  if (request.expiresAt !== undefined && request.expiresAt <= deps.clock.now())
    return [{ ...requestStep('keep', request), what: 'expired' }]
  const change = stored !== undefined && isListed(stored) ? 'change' : 'add'
  return [{ ...requestStep(change, request, { ...line, request }), ...link }]
}

/** Like `asUndone` and `asRestored` for a pin. A restore decides about the link of a missing request in `planLinks`. */
export function requestToWrite(
  { store: { tables }, clock }: AccountDeps,
  former: RequestRecord,
  purpose: Exclude<Purpose, 'merge'>,
): RequestRecord {
  const stored = tables.request(former.account, former.id)
  const now = stored ?? renamedTo(tables, former)
  const current = now?.state === undefined ? now : undefined
  if (purpose === 'undo') {
    const hasExpired = (former.expiresAt ?? Infinity) <= clock.now() && pinMarks(former).uploadFor === undefined
    return withLinkOf(current, hasExpired ? { ...former, expiresAt: current?.expiresAt } : former)
  }
  if (current === undefined) return stored !== undefined && isListed(stored) ? withLinkOf(undefined, former) : former
  const expiresAt = laterExpiry(current.expiresAt, former.expiresAt)
  const { id, createdAt, keep } = current
  return withLinkOf(current, { ...former, ...mergedWithOlder(current, former), expiresAt, id, createdAt, keep })
}

export function requestStep(change: Step['change'], request: RequestRecord, line?: BackupLine): Step {
  const { account, id, cid, name } = request
  const target = line === undefined ? { request: { account, id } } : { line }
  return {
    change,
    pin: pinOf(cid, { name }),
    what: `request of ${account}`,
    account: { key: `${account} ${id}`, ...target },
  }
}

/** Prepares the unpin of one request. One that is gone is no failure, so that an interrupted change can be repeated. */
export function requestRemoval(
  { store }: AccountDeps,
  { cid, ...target }: { readonly account: string; readonly id: string; readonly cid: CidText },
  operation: string,
): Awaited<ReturnType<AccountSteps['prepare']>> {
  const stored = store.tables.request(target.account, target.id)
  if (stored === undefined || !isListed(stored)) return { commands: [], result: { change: 'keep', what: 'not pinned' } }
  if (stored.cid !== cid)
    throw new ClusterError('BAD_REQUEST', { why: `request ${target.id} is for ${stored.cid}, not for ${cid}` })
  return { commands: [{ type: 'remove', ...target, operation }], result: { name: stored.name } }
}

/** Carries out the steps from this file. An administrator's steps ignore quotas. */
export function restoreSteps(deps: AccountDeps, { isAdmin }: { readonly isAdmin: boolean }): AccountSteps {
  return {
    ...committer(deps),
    handles: ({ account, requestId }) => account !== undefined || requestId !== undefined,
    async prepare({ account: { line, request, command } = {}, ifMissing, requestId: id, pin: { cid } }, options) {
      deps.store.writableLog()
      const { operation } = options
      if (id !== undefined) return requestRemoval(deps, { account: ADMIN_ACCOUNT, id, cid }, operation)
      if (request !== undefined) return { commands: [{ type: 'remove', ...request, operation }] }
      if (line === undefined) return { commands: command === undefined ? [] : [command] }
      if (ifMissing && isStored(deps.store.tables, line)) return { commands: [], result: { change: 'keep' } }
      if ('token' in line || ('request' in line && line.error !== undefined))
        return { commands: [restoreCommandOf(line)] }
      if ('account' in line) {
        assertMayEnable(deps.store.tables, options)
        return { commands: [{ type: 'account', account: line.account, isRestore: true, operation }] }
      }
      const renamed = await renamedVersion(deps, line.request, options)
      if (ifMissing && renamed !== undefined) return { commands: [], result: { change: 'keep' } }
      const pin = pinOfRequest(line.request)
      // The former peers may still have the content.
      const placing = { ...options, restoredTo: line.allocations, isWrapped: line.request.isWrapped }
      const { allocations, isUnderReplicated } = await orWithOneReplica(pin.replicationFactorMin, async (min) => ({
        allocations: await place(deps, line.request.account, { ...pin, replicationFactorMin: min }, placing),
        isUnderReplicated: min < pin.replicationFactorMin,
      }))
      const put: Command = {
        type: 'put',
        how: 'restore',
        request: line.request,
        allocations,
        ignoresQuota: isAdmin,
        operation,
      }
      const result = {
        ...(isUnderReplicated && { isUnderReplicated }),
        ...(await keepOffSites(deps, line.request, options)),
      }
      if (renamed === undefined) return { commands: [put], result }
      return {
        commands: [startRename(deps.store.tables, renamed, put)],
        followUp: finishRename(renamed, put, operation),
        result: { ...result, change: 'change' },
      }
    },
  }
}

export const committer = ({ store }: AccountDeps): Pick<AccountSteps, 'commit'> => ({
  async commit(commands, options) {
    const outcomes = await store.commitAll(commands, options)
    return outcomes.map(({ refusal, isRecorded }) => ({ error: refusal && errorOf(refusal), isRecorded }))
  },
})
