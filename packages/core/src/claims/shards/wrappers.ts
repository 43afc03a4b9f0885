import { isPending, queryRequests, Tables, targetOf } from '@cluster/accounts'
import { type AbortOptions, type CidText, ClusterError, PIN_MODES } from '@cluster/interface'
import type { WriteDeps } from '../deps.ts'

export const hasRequests = ({ consensus: { accountLog } }: WriteDeps): boolean =>
  accountLog !== undefined && new Tables(accountLog.rows).isInUse

/** The accounts that hold a CID through a wrapper, sorted. */
export function wrapperOwners({ consensus: { accountLog } }: WriteDeps, cid: CidText): string[] {
  const tables = accountLog && new Tables(accountLog.rows)
  if (!tables?.isInUse) return []
  const needs = PIN_MODES.flatMap((mode) => tables.needs(targetOf({ cid, mode, isWrapped: true }).cid))
  return [...new Set(needs.map(([account]) => account))].sort()
}

/** Throws PIN_REQUESTED while a request for one of these CIDs still depends on the shards for its blocks. */
export async function assertWrappersPinned(
  deps: WriteDeps,
  cids: readonly CidText[],
  options: AbortOptions,
): Promise<void> {
  const rows = deps.consensus.accountLog?.rows
  if (rows === undefined) return
  await deps.policy.catchUp(options)
  for (const cid of cids) {
    const owners = wrapperOwners(deps, cid)
    let cursor: string | undefined
    do {
      const page = await queryRequests(rows, owners, { cids: [cid], cursor }, options)
      const pending = page.requests.find(isPending)
      if (pending !== undefined) throw new ClusterError('PIN_REQUESTED', { cid, accounts: [pending.account] })
      cursor = page.next
    } while (cursor !== undefined)
  }
}
