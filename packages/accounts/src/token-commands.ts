import type { CommandOf, Outcome, Refusal } from './commands.ts'
import { KEYS } from './keys.ts'
import { isTemporary, type TokenRecord } from './records.ts'
import type { Tables } from './tables.ts'
import type { Transaction } from './transaction.ts'

/** The limit applies to each token that an administrator issued, so that a leaked one cannot exhaust the account's. */
const DESCENDANTS_MAX = 10_000

const keyOf = (token: TokenRecord): string => (isTemporary(token) ? KEYS.temporaryToken : KEYS.token)(token.id)
const invalid = (why: 'revoked' | 'used'): Refusal => ({ code: 'TOKEN_INVALID', data: { why } })

export function putToken(tx: Transaction, { token, isRestore }: CommandOf<'token'>): Outcome {
  const account = tx.tables.account(token.account)
  const isOrphan = account === undefined || account.isClosed
  if (isOrphan && !(isRestore && token.revokedAt !== undefined))
    return { refusal: { code: 'ACCOUNT_NOT_FOUND', data: { account: token.account } } }
  const stored = tx.tables.token(token.id)
  if (stored === undefined && isTemporary(token)) {
    const refusal = isRestore ? undefined : creationRefusal(tx.tables, token)
    if (refusal !== undefined) return { refusal }
    indexTemporary(tx, token, 1)
  }
  tx.set(keyOf(stored ?? token), { ...(stored ?? token), revokedAt: stored?.revokedAt ?? token.revokedAt })
  return {}
}

function creationRefusal(tables: Tables, token: TokenRecord): Refusal | undefined {
  if (tables.revokedAt(token) !== undefined) return invalid('revoked')
  if (tables.temporaryTokenCount(token.account, token.ancestors?.[0]) < DESCENDANTS_MAX) return undefined
  const why = `the limit of ${DESCENDANTS_MAX} created tokens is reached. Each counts until an hour after its expiry, even if it is revoked: wait, or ask an administrator for another token`
  return { code: 'ACCESS_DENIED', data: { why } }
}

function indexTemporary(tx: Transaction, { id, account, ancestors: [root] = [] }: TokenRecord, change: 1 | -1): void {
  tx.setIndex(KEYS.temporaryTokensOf(account) + id, change > 0)
  tx.set(KEYS.temporaryTokenCount(account, root), tx.tables.temporaryTokenCount(account, root) + change || undefined)
}

export function revokeToken(tx: Transaction, { id, at }: CommandOf<'revoke'>): Outcome {
  const token = tx.tables.token(id)
  if (token === undefined) return { refusal: { code: 'TOKEN_NOT_FOUND', data: { id } } }
  // The record stays, so that restoring a backup cannot revive the token.
  tx.set(keyOf(token), { ...token, revokedAt: token.revokedAt ?? at })
  return {}
}

export function redeemToken(tx: Transaction, { id, upload, at }: CommandOf<'redeem'>): Outcome {
  const token = tx.tables.token(id)
  if (token?.maxBytes === undefined || tx.tables.revokedAt(token) !== undefined) return { refusal: invalid('revoked') }
  if ((token.usedBy ?? upload) !== upload) return { refusal: invalid('used') }
  tx.set(keyOf(token), { ...token, usedBy: upload })
  tx.set(KEYS.lastUse(id), at)
  return {}
}

export function touchTokens(tx: Transaction, { uses }: CommandOf<'touch'>): Outcome {
  for (const [id, at] of uses)
    if (tx.tables.token(id) !== undefined && at > (tx.tables.lastUse(id) ?? 0)) tx.set(KEYS.lastUse(id), at)
  return {}
}

export function purgeTokens(tx: Transaction, { ids }: CommandOf<'purge'>): Outcome {
  for (const id of ids) {
    const token = tx.tables.token(id)
    if (token === undefined || !isTemporary(token)) continue
    indexTemporary(tx, token, -1)
    tx.set(keyOf(token), undefined)
    tx.set(KEYS.lastUse(id), undefined)
  }
  return {}
}
