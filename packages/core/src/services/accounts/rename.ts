/** Renames versions. The ID of a version derives from its name, so another request takes its place. */

import { type Command, ifUnchanged, type RequestRecord, type StoredRequest, type Tables } from '@cluster/accounts'
import type { AbortOptions } from '@cluster/interface'
import type { AccountDeps } from './deps.ts'
import type { Put } from './plan.ts'

/**
 * The commands that complete a rename once `put` holds the content under the new name. Creation times are unique, so the
 * new version gets that of the old one, and with it its place in the order, only after the old one is gone.
 */
export const finishRename = (old: RequestRecord, put: Put, operation: string): readonly Command[] => [
  ifUnchanged(old, { type: 'remove', account: old.account, id: old.id, operation }),
  ifUnchanged(put.request, { ...put, operation: undefined }, { ignoresTime: true }),
]

/** The address of a site that serves one of the names. */
export async function siteServing(
  { sites }: AccountDeps,
  account: string,
  names: readonly string[],
  options: AbortOptions,
): Promise<string | undefined> {
  const site = (await sites.of(account).list(options)).find(({ name }) => name !== undefined && names.includes(name))
  return site?.host ?? site?.subdomain
}

/** The version that `former` has become by a rename. */
export function renamedTo(tables: Tables, former: RequestRecord): StoredRequest | undefined {
  const now = former.keep === undefined ? undefined : tables.requestAt(former.account, former.createdAt)
  const isRenamed =
    now?.keep !== undefined && now.id !== former.id && now.cid === former.cid && now.mode === former.mode
  return isRenamed ? now : undefined
}

/** Like `renamedTo`, unless a site now depends on it. */
export async function renamedVersion(
  deps: AccountDeps,
  former: RequestRecord,
  options: AbortOptions,
): Promise<RequestRecord | undefined> {
  const now = renamedTo(deps.store.tables, former)
  if (now === undefined) return undefined
  return (await siteServing(deps, now.account, [now.name], options)) === undefined ? now : undefined
}
