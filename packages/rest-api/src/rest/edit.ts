import { setImmediate } from 'node:timers/promises'
import type { Operations } from '@cluster/interface'
import { badRequest, type CidText, type Clock, parseTypedTime, type UnixNanos } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { parseCidText } from '../http/ids.ts'
import { optionsOfJson } from '../http/parameter-names.ts'
import { parsePinOptions } from '../http/pin-options.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { bodyOf } from './json-body.ts'
import { optionsOf } from './options.ts'

/** Has room for the longest list of CIDs. */
const BODY_LIMIT = 8 << 20
const OPTIONS_LIMIT = 64 * 1024
/** A thousand usual CIDs, or sixty of the longest in base58, which take a millisecond each. */
const CHARACTERS_PER_TURN = 60_000

function timeOf(text: string | undefined): UnixNanos | undefined {
  if (text === undefined) return undefined
  const time = parseTypedTime(text, 'utc')
  if (typeof time === 'bigint') return time
  throw badRequest(`invalid time ${JSON.stringify(text)}: use RFC 3339, or a date such as 2026-12-01`)
}

/** Yields to the event loop, since a long list would delay raft's heartbeats. */
async function parseCids(texts: readonly string[]): Promise<readonly CidText[]> {
  const cids: CidText[] = []
  let characters = 0
  for (const text of texts) {
    cids.push(parseCidText(text))
    characters += text.length
    if (characters < CHARACTERS_PER_TURN) continue
    characters = 0
    await setImmediate()
  }
  return cids
}

async function parsePins(pins: readonly { readonly cid: string; readonly name: string }[]) {
  const cids = await parseCids(pins.map(({ cid }) => cid))
  return cids.map((cid, i) => ({ cid, name: pins[i]?.name ?? '' }))
}

/** Handles `POST /bulk/edit`. */
export async function* editPins(api: Operations, clock: Clock, request: RestRequest) {
  const options = { ...optionsOf(ROUTES.editPins, request.query), signal: request.signal, by: request }
  const { cids, names, pins, filter, set } = await bodyOf(ROUTES.editPins, request, BODY_LIMIT)
  if ((filter === undefined) === ((cids ?? names ?? pins) === undefined))
    throw badRequest('select the pins either with "cids", "names" and "pins", or with "filter"')
  if (JSON.stringify([set, filter]).length > OPTIONS_LIMIT)
    throw badRequest(`"set" and "filter" exceed ${OPTIONS_LIMIT} characters`)
  const selection = filter
    ? { filter: { ...filter, after: timeOf(filter.after), before: timeOf(filter.before) } }
    : { cids: await parseCids(cids ?? []), names, pins: pins && (await parsePins(pins)) }
  const { name, metadata, origins } = set
  const edit = {
    name,
    metadata,
    replicationFactorMin: set.replication_factor_min,
    replicationFactorMax: set.replication_factor_max,
    expireAt: set.expire_at === null ? null : timeOf(set.expire_at),
    origins: origins && parsePinOptions(optionsOfJson({ origins }), clock).origins,
  }
  yield* api.editPins(selection, edit, options)
}
