/** Accounts in backups and exports: one JSON line per account, token and request, in that order, before the pins. */

import type { AbortOptions, Pin, PinsetView } from '@cluster/interface'
import * as z from 'zod'
import { type Command, parseCommand, versionOf } from './commands.ts'
import { KEYS, subjectOfKey } from './keys.ts'
import {
  accountRecord,
  isUnreleased,
  isWorthKeeping,
  recordOf,
  requestRecord,
  type StoredRequest,
  type TokenRecord,
  tokenRecord,
} from './records.ts'
import { ownerNames, scanAccounts, scanRequestsAndEntries, scanTemporaryTokens, scanTokens } from './scans.ts'
import { Tables } from './tables.ts'
import { targetOf } from './target.ts'
import type { Transaction } from './transaction.ts'

const LINES = {
  account: z.object({ account: accountRecord }),
  token: z.object({ token: tokenRecord }),
  /** With `error`, the request has failed for good. */
  request: z.object({
    request: requestRecord,
    allocations: z.array(z.string()).readonly(),
    error: z.string().optional(),
  }),
}
export type BackupLine = z.infer<(typeof LINES)[keyof typeof LINES]>

const kindOf = (line: object): keyof typeof LINES =>
  'request' in line ? 'request' : 'token' in line ? 'token' : 'account'

/**
 * Version 1 would drop the fields that it does not know, and so resume an account, or pin what has failed. So a line
 * with such fields is nested under its version, as in `{"account":{"v2":LINE}}`, which all earlier versions reject.
 */
function nested(line: BackupLine): object {
  const version = versionOf(restoreCommandOf(line))
  return version > 1 ? { [kindOf(line)]: { [`v${version}`]: line } } : line
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null

function unnested(value: unknown): unknown {
  const inner: unknown = isObject(value) ? Object.values(value)[0] : undefined
  if (!isObject(inner)) return value
  return 'v2' in inner ? inner.v2 : 'v3' in inner ? inner.v3 : value
}

const textOf = (lines: readonly BackupLine[]): string =>
  lines.map((each) => `${JSON.stringify(nested(each))}\n`).join('')

/**
 * A replaced request is saved as an ordinary one. Statuses are left out, since they describe this cluster's IPFS nodes,
 * but final failures are kept. Of the entries, only buckets and their current objects are saved.
 */
export async function* accountLines(
  { rows, pin }: NonNullable<PinsetView['accounts']>,
  options: AbortOptions = {},
): AsyncGenerator<string> {
  const tables = new Tables(rows)
  for await (const accounts of scanAccounts(rows, options))
    yield textOf(accounts.map((account) => ({ account: accountRecord.parse(account) })))
  for (const scan of [scanTokens(rows, options), scanTemporaryTokens(rows, undefined, options)])
    for await (const tokens of scan) yield textOf(tokens.flatMap((token) => linesOfToken(tables, token)))
  for (const name of await ownerNames(rows, options))
    for await (const requests of scanRequestsAndEntries(rows, name, options))
      yield textOf(requests.flatMap((request) => linesOfRequest(tables, request, pin)))
}

/** Upload tokens are left out, because a restore would allow a second use. */
function linesOfToken(tables: Tables, token: TokenRecord): readonly BackupLine[] {
  if (token.maxBytes !== undefined) return []
  // The removal of a closed account has not revoked all of its tokens yet.
  const revokedAt = tables.revokedAt(token) ?? (tables.account(token.account)?.isClosed && token.createdAt)
  return [{ token: { ...token, revokedAt } }]
}

function linesOfRequest(
  tables: Tables,
  request: StoredRequest,
  pin: (cid: string) => Pin | undefined,
): readonly BackupLine[] {
  if (request.state === 'retired' || !isWorthKeeping(request)) return []
  if (isUnreleased(request))
    return [{ request: recordOf(request), allocations: pin(targetOf(request).cid)?.allocations ?? [] }]
  // While the cluster has version 1, each of its members must be able to read its backups.
  return tables.version > 1 ? [{ request: recordOf(request), allocations: [], error: request.error ?? '' }] : []
}

/** The lines for what a transaction has added or changed. They supersede earlier lines for the same records. */
export function linesOfWrites(tx: Transaction): string {
  const latest = new Map<string, string | undefined>()
  for (const { key, value } of tx.rowWrites) {
    // The write that has removed or replaced an object may not be committed.
    const hasLeftSlot = subjectOfKey(key) === 'entry' && (value === undefined || !isWorthKeeping(JSON.parse(value)))
    if (!hasLeftSlot) latest.set(key, value)
  }
  const lines = [...latest].flatMap(([key, value]): readonly BackupLine[] => {
    if (value === undefined) return []
    if (key.startsWith(KEYS.account())) return [{ account: accountRecord.parse(JSON.parse(value)) }]
    if (key.startsWith(KEYS.token()) || key.startsWith(KEYS.temporaryToken()))
      return linesOfToken(tx.tables, JSON.parse(value))
    const subject = subjectOfKey(key)
    if (subject !== 'request' && subject !== 'entry') return []
    return linesOfRequest(tx.tables, JSON.parse(value), (cid) => tx.pin(cid))
  })
  return textOf(lines)
}

/** Throws if the line is invalid. */
export function parseBackupLine(value: unknown): BackupLine {
  const line = unnested(value)
  const parsed = LINES[isObject(line) ? kindOf(line) : 'account'].safeParse(line)
  if (!parsed.success)
    throw new TypeError(parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; '))
  parseCommand(restoreCommandOf(parsed.data))
  return parsed.data
}

/** Whether the text of a line is an S3 key. Unlike a token, it is stored with all that is needed to use it. */
export function hasSecret(text: string): boolean {
  const line = text.startsWith('{"token":') ? parseBackupLine(JSON.parse(text)) : undefined
  return line !== undefined && 'token' in line && line.token.secret !== undefined
}

/** The command that restores a line regardless of quotas. */
export function restoreCommandOf(from: BackupLine): Command {
  if ('account' in from) return { type: 'account', account: from.account, isRestore: true }
  if ('token' in from) return { type: 'token', token: from.token, isRestore: true }
  if (from.error !== undefined) return { type: 'failed', request: from.request, error: from.error }
  return { type: 'put', request: from.request, allocations: from.allocations, how: 'restore', ignoresQuota: true }
}
