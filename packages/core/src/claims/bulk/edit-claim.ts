/** What an edit does to one claim. */

import { type AbortOptions, type PinEdit, withOwnCid } from '@cluster/interface'
import { type Claim, type ClaimStore, changedOptions, type Preparing, type StepOptions } from '@cluster/peer-kit'
import { checkNewLink } from '@cluster/publishing'
import type { WriteDeps } from '../deps.ts'
import { unlessFailed } from './former-claim.ts'

export function withEdit(claim: Claim, edit: PinEdit): Claim {
  const metadata = Object.entries({ ...claim.metadata, ...withOwnCid(claim.cid, edit.metadata ?? {}) })
  return {
    ...claim,
    name: edit.name ?? claim.name,
    replicationFactorMin: edit.replicationFactorMin ?? claim.replicationFactorMin,
    replicationFactorMax: edit.replicationFactorMax ?? claim.replicationFactorMax,
    expireAt: edit.expireAt === null ? undefined : (edit.expireAt ?? claim.expireAt),
    metadata: Object.fromEntries(metadata.filter((entry): entry is [string, string] => entry[1] !== null)),
    origins: edit.origins ?? claim.origins,
  }
}

export async function prepareEdit(
  deps: WriteDeps,
  store: ClaimStore,
  { claim, edit }: { readonly claim: Claim; readonly edit: PinEdit },
  options: StepOptions,
): Preparing {
  const stored = unlessFailed(await store.get(claim))
  if (stored === undefined) return void options.report({ change: 'keep', what: 'not pinned' })
  const editOf = async (latest: Claim, attempt: AbortOptions) => {
    const edited = store.checked(withEdit(latest, edit), latest)
    await checkNewLink(deps, edited, latest, { ...attempt, ...(claim.request && { account: claim.request.account }) })
    return edited
  }
  const edited = await editOf(stored, options)
  const keys = changedOptions(stored, edited)
  if (keys.length === 0) return void options.report({ change: 'keep' })
  const write = await store.update({ stored, edited, again: editOf }, options)
  if (write !== undefined) options.report({ what: keys.join(', ') })
  return write
}
