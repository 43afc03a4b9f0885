import { ADMIN_ACCOUNT, QUOTA_NAMES } from '@cluster/interface'
import type { Command, CommandOf, Outcome } from './commands.ts'
import { eraseEntry, putEntry } from './entry-commands.ts'
import { KEYS } from './keys.ts'
import type { Former, StoredAccount } from './records.ts'
import {
  putRequest,
  recordComparison,
  recountRequests,
  removeRequest,
  reportRequest,
  restoreFailure,
} from './request-commands.ts'
import { writeFormer } from './request-store.ts'
import { purgeTokens, putToken, redeemToken, revokeToken, touchTokens } from './token-commands.ts'
import type { Transaction } from './transaction.ts'

/**
 * Applies the command of the log entry at `index`. The result depends only on the state and the command, and applying a
 * command again right away changes nothing more.
 */
export function applyCommand(tx: Transaction, index: number, command: Command): Outcome {
  tx.index = index
  tx.operation = 'operation' in command ? command.operation : undefined
  if (!tx.tables.isInUse) tx.set(KEYS.inUse, true)
  switch (command.type) {
    case 'account':
      return putAccount(tx, command)
    case 'quota':
      return withAccount(tx, command.name, (account) => setQuota(tx, account, command))
    case 'close':
      return withAccount(tx, command.name, (account) => closeAccount(tx, account, command))
    case 'drop':
      return dropAccount(tx, command)
    case 'token':
      return putToken(tx, command)
    case 'revoke':
      return revokeToken(tx, command)
    case 'members':
      tx.set(KEYS.members, command.members)
      return {}
    case 'put':
      return command.request.entry ? putEntry(tx, command, command.request.entry) : putRequest(tx, command)
    case 'erase':
      return eraseEntry(tx, command)
    case 'remove':
      return removeRequest(tx, command)
    case 'report':
      return reportRequest(tx, command)
    case 'forget':
      writeFormer(tx, command.account, command.index)
      return {}
    case 'version':
      tx.set(KEYS.version, Math.max(tx.tables.version, command.version))
      return {}
    case 'recount':
      return recountRequests(tx, command)
    case 'recounted':
      tx.set(KEYS.recounted, true)
      return {}
    case 'suspend':
      return withAccount(tx, command.name, (account) => setSuspended(tx, account, account.suspendedAt ?? command.at))
    case 'resume':
      return withAccount(tx, command.name, (account) => setSuspended(tx, account, undefined))
    case 'redeem':
      return redeemToken(tx, command)
    case 'touch':
      return touchTokens(tx, command)
    case 'purge':
      return purgeTokens(tx, command)
    case 'failed':
      return restoreFailure(tx, command)
    case 'compared':
      return recordComparison(tx, command)
  }
}

const notFound = (account: string): Outcome => ({ refusal: { code: 'ACCOUNT_NOT_FOUND', data: { account } } })

function withAccount(tx: Transaction, name: string, apply: (account: StoredAccount) => Outcome): Outcome {
  const account = tx.tables.account(name)
  return account === undefined ? notFound(name) : apply(account)
}

function putAccount(tx: Transaction, { account, isRestore, operation }: CommandOf<'account'>): Outcome {
  const { name, createdAt, quota } = account
  const stored = tx.tables.account(name)
  if (name === ADMIN_ACCOUNT || (stored !== undefined && !isRestore && stored.createdAt !== createdAt))
    return { refusal: { code: 'ACCOUNT_EXISTS', data: { account: name } } }
  if (stored !== undefined && !isRestore) return {}
  if (!tx.tables.isEnabled) tx.set(KEYS.enabled, true)
  const written: StoredAccount = {
    name,
    createdAt: stored?.createdAt ?? createdAt,
    quota,
    since: stored?.since ?? tx.index,
    // Like a revocation, a suspension is not lifted by restoring an older backup.
    suspendedAt: stored?.suspendedAt ?? account.suspendedAt,
  }
  tx.set(KEYS.account(name), written)
  if (stored === undefined || operation === undefined || QUOTA_NAMES.every((key) => stored.quota[key] === quota[key]))
    return {}
  return recordAccount(tx, 'overwrite', { ...stored, suspendedAt: undefined }, operation)
}

function recordAccount(
  tx: Transaction,
  change: Former['change'],
  { name, createdAt, quota, suspendedAt }: StoredAccount,
  operation: string,
): Outcome {
  writeFormer(tx, name, tx.index, {
    operation,
    change,
    generation: createdAt,
    account: { name, createdAt, quota, suspendedAt },
  })
  return { isRecorded: true }
}

function setQuota(tx: Transaction, account: StoredAccount, { change }: CommandOf<'quota'>): Outcome {
  const quota = { ...account.quota }
  for (const name of QUOTA_NAMES) if (change[name] !== undefined) quota[name] = change[name] ?? undefined
  tx.set(KEYS.account(account.name), { ...account, quota })
  return {}
}

function setSuspended(tx: Transaction, account: StoredAccount, suspendedAt: number | undefined): Outcome {
  tx.set(KEYS.account(account.name), { ...account, suspendedAt })
  return {}
}

function notEmpty(tx: Transaction, account: string): Outcome | undefined {
  const { pins } = tx.tables.usage(account)
  return pins === 0 ? undefined : { refusal: { code: 'ACCOUNT_NOT_EMPTY', data: { account, pins } } }
}

function closeAccount(tx: Transaction, account: StoredAccount, { isForced }: CommandOf<'close'>): Outcome {
  const refused = isForced ? undefined : notEmpty(tx, account.name)
  if (refused === undefined) tx.set(KEYS.account(account.name), { ...account, isClosed: true })
  return refused ?? {}
}

function dropAccount(tx: Transaction, { name, operation }: CommandOf<'drop'>): Outcome {
  const stored = tx.tables.account(name)
  if (!stored?.isClosed) return {}
  const refused = notEmpty(tx, name)
  if (refused !== undefined) return refused
  tx.set(KEYS.account(name), undefined)
  return recordAccount(tx, 'unpin', stored, operation)
}
