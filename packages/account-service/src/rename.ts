/** Renames versions. The ID of a version derives from its name, so another request takes its place. */

import {
  type Command,
  higher,
  ifUnchanged,
  type RequestRecord,
  type StoredRequest,
  scanHistory,
  type Tables,
  TIME_MAX,
  versionsOf,
} from '@cluster/accounts'
import type { AbortOptions } from '@cluster/interface'
import { ClusterError } from '@cluster/interface'
import { parseOperation, type RequestClaim } from '@cluster/peer-kit'
import type { AccountDeps } from './deps.ts'
import type { Put } from './plan.ts'

/** Sorts the steps of versions by age. */
export const ageKey = ({ account, id, createdAt }: RequestRecord, first: 'oldest' | 'newest'): string =>
  `${account} ${`${first === 'oldest' ? createdAt : TIME_MAX - createdAt}`.padStart(15, '0')} ${id}`

/**
 * The command that starts a rename. The copy stores nothing new, so it needs no room, unless the quota has yet to accept
 * the version for good. The copies that an interrupted rename leaves cannot pile up, since they count for other names.
 */
export function startRename(tables: Tables, old: StoredRequest, put: Put): Put {
  const { account, name, isSizeFinal, replicationFactorMax: max } = put.request
  const { pins = Infinity, replication = -1 } = tables.account(account)?.quota ?? {}
  const isAccepted = isSizeFinal && old.state === undefined && old.credit === undefined
  const hasReplicas = max === old.replicationFactorMax || higher(replication, max) === replication
  const hasPins = tables.usage(account).pins - tables.named(account, name).versions.length <= pins
  return isAccepted && hasReplicas && hasPins ? { ...put, ignoresQuota: true } : put
}

/**
 * The commands that complete a rename once `put` holds the content under the new name. Creation times are unique, so the
 * new version gets that of the old one, and with it its place in the order, only after the old one is gone.
 */
export const finishRename = (old: RequestRecord, put: Put, operation: string): readonly Command[] => [
  ifUnchanged(old, { type: 'remove', account: old.account, id: old.id, operation }),
  ifUnchanged(put.request, { ...put, operation: undefined }, { ignoresTime: true }),
]

/** The address of a site that serves one of the names. */
async function siteServing(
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
): Promise<StoredRequest | undefined> {
  const now = renamedTo(deps.store.tables, former)
  if (now === undefined) return undefined
  return (await siteServing(deps, now.account, [now.name], options)) === undefined ? now : undefined
}

const refusal = (from: string, why: string): ClusterError =>
  new ClusterError('BAD_REQUEST', { why: `cannot rename the versions of ${JSON.stringify(from)}: ${why}` })

export async function assertMayRename(
  deps: AccountDeps,
  versions: readonly RequestClaim[],
  to: string,
  options: AbortOptions,
) {
  if (versions[0] === undefined) return
  const [from, { account }] = [versions[0].name, versions[0].request]
  const { tables } = deps.store
  if (to === '') throw refusal(from, 'a version needs a name')
  const site = await siteServing(deps, account, [from, to], options)
  if (site !== undefined)
    throw refusal(
      from,
      `that would change what the site ${site} serves. Run "sites rm ${site}", rename, and then serve the new name with "sites add"`,
    )
  // An interrupted rename leaves copies and moved versions under the new name, and can be repeated.
  const isCopy = (taken: RequestRecord) =>
    versions.some(({ cid, request }) => cid === taken.cid && request.keep === taken.keep)
  const others = new Set(versionsOf(tables, account, to).flatMap((taken) => (isCopy(taken) ? [] : taken.cid)))
  for await (const chunk of others.size > 0 ? scanHistory(deps.store.rows, { account }, options) : [])
    for (const { change, request, operation } of chunk.map(({ former }) => former))
      if (change === 'unpin' && request?.name === from && parseOperation(operation)?.command === 'edit')
        others.delete(request.cid)
  if (others.size > 0)
    throw refusal(from, `${JSON.stringify(to)} has versions too, which --keep would then remove. Choose another name`)
}
