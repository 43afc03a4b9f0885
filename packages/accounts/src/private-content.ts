/** Finds out whether a cluster has content that falls under the rule for backups. */

import type { AbortOptions, Rows } from '@cluster/interface'
import { KEYS, rangeOf } from './keys.ts'
import { isPrivate } from './records.ts'
import { firstRows, ownerNames, scanHistory, scanNamedPins } from './scans.ts'
import { Tables } from './tables.ts'

export type PrivateContent = 'backups' | 'buckets'

/** Whether any account has an entry, or a version that `save` has made. */
export async function privateContent(rows: Rows, options: AbortOptions = {}): Promise<PrivateContent | undefined> {
  if ((await firstRows(rows, { ...rangeOf(KEYS.entries()), ...options }, 1)).length > 0) return 'buckets'
  const tables = new Tables(rows)
  for (const account of await ownerNames(rows, options))
    for await (const chunk of scanNamedPins(rows, account, options))
      for (const { versions } of chunk)
        if (versions.flatMap((createdAt) => tables.requestAt(account, createdAt) ?? []).some(isPrivate))
          return 'backups'
  return undefined
}

/** Whether the history has one. */
export async function formerPrivateContent(
  rows: Rows,
  options: AbortOptions = {},
): Promise<PrivateContent | undefined> {
  for await (const entries of scanHistory(rows, {}, options))
    for (const { request } of entries.map(({ former }) => former)) {
      if (request?.entry !== undefined) return 'buckets'
      if (request?.keep !== undefined && isPrivate(request)) return 'backups'
    }
  return undefined
}
