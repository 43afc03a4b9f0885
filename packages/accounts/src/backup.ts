/** Accounts in backups and exports: one JSON line per account, token and request, in that order, before the pins. */

import type { AbortOptions, Pin, PinsetView } from '@cluster/interface'
import * as z from 'zod'
import { type Command, parseCommand } from './commands.ts'
import { KEYS, subjectOfKey } from './keys.ts'
import { accountRecord, isHolding, recordOf, requestRecord, type StoredRequest, tokenRecord } from './records.ts'
import { ownerNames, scanAccounts, scanRequests, scanTokens } from './scans.ts'
import { targetOf } from './target.ts'
import type { Transaction } from './transaction.ts'

const LINES = {
  account: z.object({ account: accountRecord }),
  token: z.object({ token: tokenRecord }),
  request: z.object({ request: requestRecord, allocations: z.array(z.string()).readonly() }),
}
export type BackupLine = z.infer<(typeof LINES)[keyof typeof LINES]>

const textOf = (lines: readonly BackupLine[]): string => lines.map((each) => `${JSON.stringify(each)}\n`).join('')

/** A replaced request is saved as an ordinary one. Statuses are left out, since they describe this cluster's IPFS nodes. */
export async function* accountLines(
  { rows, pin }: NonNullable<PinsetView['accounts']>,
  options: AbortOptions = {},
): AsyncGenerator<string> {
  const closed = new Set<string>()
  for await (const accounts of scanAccounts(rows, options)) {
    for (const { name, isClosed } of accounts) if (isClosed) closed.add(name)
    yield textOf(accounts.map(({ name, createdAt, quota }) => ({ account: { name, createdAt, quota } })))
  }
  for await (const tokens of scanTokens(rows, options))
    yield textOf(
      // The removal of a closed account has not revoked all of its tokens yet.
      tokens.map((token) => ({ token: closed.has(token.account) ? { revokedAt: token.createdAt, ...token } : token })),
    )
  for (const name of await ownerNames(rows, options))
    for await (const requests of scanRequests(rows, name, options))
      yield textOf(requests.flatMap((request) => linesOfRequest(request, pin)))
}

const linesOfRequest = (request: StoredRequest, pin: (cid: string) => Pin | undefined): readonly BackupLine[] =>
  isHolding(request) && request.state !== 'retired'
    ? [{ request: recordOf(request), allocations: pin(targetOf(request).cid)?.allocations ?? [] }]
    : []

/** The lines for what a transaction has added or changed. They supersede earlier lines for the same records. */
export function linesOfWrites(tx: Transaction): string {
  const latest = new Map(tx.rowWrites.map(({ key, value }) => [key, value]))
  const lines = [...latest].flatMap(([key, value]): readonly BackupLine[] => {
    if (value === undefined) return []
    if (key.startsWith(KEYS.account())) return [{ account: accountRecord.parse(JSON.parse(value)) }]
    if (key.startsWith(KEYS.token())) return [{ token: JSON.parse(value) }]
    return subjectOfKey(key) === 'request' ? linesOfRequest(JSON.parse(value), (cid) => tx.pin(cid)) : []
  })
  return textOf(lines)
}

/** Throws if the line is invalid. */
export function parseBackupLine(value: unknown): BackupLine {
  const has = (key: string) => typeof value === 'object' && value !== null && key in value
  const parsed = LINES[has('request') ? 'request' : has('token') ? 'token' : 'account'].safeParse(value)
  if (!parsed.success)
    throw new TypeError(parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; '))
  parseCommand(restoreCommandOf(parsed.data))
  return parsed.data
}

/** The command that restores a line regardless of quotas. */
export function restoreCommandOf(from: BackupLine): Command {
  if ('account' in from) return { type: 'account', account: from.account, isRestore: true }
  if ('token' in from) return { type: 'token', token: from.token, isRestore: true }
  return { type: 'put', request: from.request, allocations: from.allocations, how: 'restore', ignoresQuota: true }
}
