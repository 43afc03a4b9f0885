import { nameOfEntry } from '@cluster/accounts'
import {
  type AbortOptions,
  badRequest,
  type ChangeOptions,
  isReservedKey,
  type Pin,
  type PinEdit,
  type PinSelection,
  pinHasText,
  pinOf,
  type RestoredPin,
  rulesOf,
} from '@cluster/interface'
import { type Caller, type Claim, isPast, type Step } from '@cluster/peer-kit'
import type { BulkDeps } from '../deps.ts'
import { withFactors } from '../pin.ts'
import { sharingOf } from '../published.ts'
import { applyBulkChange } from './apply.ts'
import { withEdit } from './edit-claim.ts'
import { cidsOf, storesOf } from './plain-pins.ts'
import { chunksOf, type Plan } from './plan.ts'

/** Changes some options of the selected claims, as one operation (docs/internals/bulk.md#edits). */
export function editPins(
  deps: BulkDeps,
  caller: Caller,
  { selection, edit }: { readonly selection: PinSelection; readonly edit: PinEdit },
  options: { readonly isDryRun?: boolean } & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  const reads = options.signal ? { signal: options.signal } : {}
  const plan = async (steps: Plan): Promise<void> => {
    checkEdit(deps, edit)
    const { selects, missing } = selectorOf(selection)
    const renamed: Claim[] = []
    for (const store of storesOf(deps, caller))
      for await (const chunk of store.list(selection, reads)) {
        const claims = chunk.filter(selects)
        renamed.push(...claims.filter(({ name, request }) => request?.keep && name !== (edit.name ?? name)))
        const other = renamed.find(({ name }) => name !== renamed[0]?.name)
        if (other !== undefined)
          throw badRequest(
            `cannot rename the versions of ${JSON.stringify(other.name)}: versions of another name are selected too. Rename one name at a time`,
          )
        await steps.add(claims.map((pin) => ({ change: 'change', pin, what: '', edit })))
      }
    for await (const rest of otherVersions(caller, [...renamed], reads)) {
      renamed.push(...rest)
      await steps.add(rest.map((pin) => ({ change: 'change', pin, what: '', edit: { name: edit.name } })))
    }
    await caller.requests.assertMayRename(renamed, edit.name ?? '', reads)
    for (const chunk of chunksOf(missing())) await steps.add(chunk)
  }
  // A grace period for an account's renamed versions would take space that no quota accounts for.
  const purges = caller.account !== undefined
  return applyBulkChange(deps, caller, { command: sharingOf(edit) ?? 'edit', plan }, { ...options, purges })
}

/** A name moves with all of its versions. Otherwise the old name would stand for older content. */
async function* otherVersions({ requests }: Caller, versions: readonly Claim[], options: AbortOptions) {
  const name = versions[0]?.name
  if (name === undefined) return
  const ids = new Set(versions.map(({ request }) => request?.id))
  for await (const chunk of requests.list({ names: [name] }, options))
    yield chunk.filter((claim) => claim.name === name && claim.request?.keep && !ids.has(claim.request.id))
}

/** Refuses what would fail for every pin. */
function checkEdit(deps: BulkDeps, edit: PinEdit): void {
  const { metadata = {}, ...others } = edit
  const keys = Object.keys(metadata)
  if (keys.length === 0 && Object.values(others).every((value) => value === undefined))
    throw badRequest('nothing to change: give a name, replication factors, an expiry or metadata')
  const reserved = keys.find((key) => key === '' || isReservedKey(key))
  if (reserved !== undefined) throw badRequest(`the metadata key "${reserved}" is reserved: use another key`)
  if (isPast(edit.expireAt ?? undefined, deps.clock)) throw badRequest('the expiry of a pin must be in the future')
  if (edit.replicationFactorMin !== undefined && edit.replicationFactorMax !== undefined)
    withFactors(deps, withEdit(pinOf(''), edit))
}

/** `missing` returns a failed step for each CID and name that `selects` has not seen. */
function selectorOf(selection: PinSelection) {
  const { cids = [], names = [], pins = [], filter } = selection
  const anyName = new Set(cids)
  const pairs = new Set(pins.map(({ cid, name }) => `${cid} ${name}`))
  const hasCid = ({ cid, name }: Pin) => anyName.has(cid) || pairs.has(`${cid} ${name}`)
  const unseen = (texts: readonly string[]) => new Map(texts.map((text) => [text, false]))
  const seen = { cid: unseen(cidsOf(selection)), name: unseen(names) }
  const fields = ['cid', 'name'] as const
  return {
    selects(claim: Claim): boolean {
      if (filter !== undefined) return matches(filter, claim)
      const bucket = claim.request?.entry?.bucket
      // The name of a bucket stands for all of its objects.
      const named = [claim.name, ...(bucket === undefined ? [] : [nameOfEntry({ bucket })])].filter((name) =>
        seen.name.has(name),
      )
      const isByCid = bucket === undefined && hasCid(claim)
      for (const name of named) seen.name.set(name, true)
      if (isByCid) seen.cid.set(claim.cid, true)
      return isByCid || named.length > 0
    },
    *missing(): Generator<Step> {
      for (const field of fields)
        for (const [text, isSeen] of seen[field]) {
          const error = `none of your pins has this ${field === 'cid' ? 'CID' : field}`
          if (!isSeen) yield { change: 'keep', pin: pinOf(text), what: '', error }
        }
    },
  }
}

function matches({ search, metadata = {}, after, before }: NonNullable<PinSelection['filter']>, pin: Pin): boolean {
  const { timestamp } = pin
  if (!rulesOf(pin).matchesFilters) return false
  return (
    (search === undefined || pinHasText(pin, search)) &&
    Object.entries(metadata).every(([key, value]) => pin.metadata[key] === value) &&
    (after === undefined || (timestamp !== undefined && timestamp >= after)) &&
    (before === undefined || (timestamp !== undefined && timestamp <= before))
  )
}
