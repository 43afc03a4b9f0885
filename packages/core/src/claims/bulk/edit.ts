import {
  type AbortOptions,
  type ChangeOptions,
  ClusterError,
  isReservedKey,
  type Pin,
  type PinEdit,
  PinKey,
  type PinSelection,
  pinHasText,
  pinOf,
  type RestoredPin,
  rulesOf,
} from '@cluster/interface'
import { isPast, ownPins } from '@cluster/peer-kit'
import { isPart } from '@cluster/pinset'
import type { BulkDeps } from '../deps.ts'
import { withFactors } from '../pin.ts'
import type { AccountEdit } from './account-steps.ts'
import { applyBulkChange } from './apply.ts'
import { withEdit } from './edit-pin.ts'
import { BATCH_MAX, type Plan, type Step } from './plan.ts'

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

/** Changes some options of the selected pins, as one operation (docs/internals/bulk.md#edits). */
export function editPins(
  deps: BulkDeps,
  { selection, edit }: { readonly selection: PinSelection; readonly edit: PinEdit },
  options: { readonly isDryRun?: boolean } & ChangeOptions = {},
  accounts: AccountEdit,
): AsyncGenerator<readonly RestoredPin[]> {
  const reads = options.signal ? { signal: options.signal } : {}
  const plan = async (steps: Plan): Promise<void> => {
    checkEdit(deps, edit)
    const { selects, missing } = selectorOf(selection)
    for await (const chunk of accounts.isExclusive ? [] : candidates(deps, selection, reads)) {
      const pins = ownPins(chunk).filter((pin) => !isPart(pin) && selects(pin))
      await steps.add(pins.map((pin) => ({ change: 'change', pin, what: '', edit })))
    }
    await accounts.plan(steps, selects, reads)
    for (const chunk of chunksOf(missing())) await steps.add(chunk)
  }
  // A grace period for an account's renamed versions would take space that no quota accounts for.
  const purges = accounts.isExclusive
  return applyBulkChange(deps, { command: commandOf(edit), plan, accounts: accounts.steps }, { ...options, purges })
}

/** The history shows a share and its stop as what they are. */
function commandOf({ metadata = {}, ...others }: PinEdit): string {
  const { [PinKey.published]: mark, [PinKey.publishHidden]: _, ...rest } = metadata
  if (mark === undefined || Object.values({ ...others, ...rest }).some((value) => value !== undefined)) return 'edit'
  return mark === null ? 'unshare' : 'share'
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

const cidsOf = ({ cids = [], pins = [] }: PinSelection) => [...new Set([...cids, ...pins.map(({ cid }) => cid)])]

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
    selects(pin: Pin): boolean {
      if (filter !== undefined) return matches(filter, pin)
      const found = fields.filter((field) => (field === 'cid' ? hasCid(pin) : seen.name.has(pin.name)))
      for (const field of found) seen[field].set(pin[field], true)
      return found.length > 0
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

/** Yields at least the selected pins of the pinset. */
async function* candidates(
  { state }: BulkDeps,
  selection: PinSelection,
  options: AbortOptions,
): AsyncGenerator<readonly Pin[]> {
  const { names = [], filter } = selection
  if (filter !== undefined) return yield* state.list(options)
  for (const name of names) yield* state.list({ criteria: { name }, ...options })
  for (const chunk of chunksOf(cidsOf(selection)))
    yield (await Promise.all(chunk.map((cid) => state.get(cid)))).filter((pin) => pin !== undefined)
}

function* chunksOf<T>(items: Iterable<T>): Generator<readonly T[]> {
  const chunk: T[] = []
  for (const item of items) if (chunk.push(item) === BATCH_MAX) yield chunk.splice(0)
  yield chunk
}
