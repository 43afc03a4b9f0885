// biome-ignore-all lint/style/noRestrictedImports: the state machine combines requests with the own pin

/** Read-only lookups between named pins and the CIDs of their versions. */

import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  type CidText,
  finderOf,
  type Pin,
  type PinCriteria,
  type Rows,
  requestersOf,
} from '@cluster/interface'
import { REQUESTERS_MAX } from './combine.ts'
import { createdAtOf, KEYS, rangeOf } from './keys.ts'
import { isListed, isUnreleased, type StoredRequest } from './records.ts'
import { firstRows, scanRequests } from './scans.ts'
import { Tables } from './tables.ts'

/** Only this many of an account's requests for one CID, the newest, give it their names. */
const REQUESTS_MAX = 100

const isVersion = (request: StoredRequest | undefined): request is StoredRequest =>
  request?.keep !== undefined && isListed(request) && isUnreleased(request)

const namesOf = (requests: readonly (StoredRequest | undefined)[]): readonly string[] => [
  ...new Set(requests.filter(isVersion).map(({ name }) => name)),
]

/** The account's named pins that have the CID as a version, the most recently set first. */
export async function versionNames(
  rows: Rows,
  account: string,
  cid: CidText,
  { signal }: AbortOptions,
): Promise<readonly string[]> {
  const tables = new Tables(rows)
  const keys = await firstRows(rows, { ...rangeOf(KEYS.cid(account, cid)), ...(signal && { signal }) }, REQUESTS_MAX)
  return namesOf(keys.map(([key]) => tables.requestAt(account, createdAtOf(key))))
}

/** Rules out most pins without reading a row. Every request of the administrators is a version of a named pin. */
export function mayBeAdminVersion(rows: Rows, pin: Pick<Pin, 'cid' | 'metadata'>): boolean {
  const requesters = requestersOf(pin)
  if (requesters.length < REQUESTERS_MAX) return requesters.includes(ADMIN_ACCOUNT)
  return new Tables(rows).needs(pin.cid).some(([account]) => account === ADMIN_ACCOUNT)
}

/** The versions of the administrators' named pins whose name is `name`, or contains `text`. */
export async function adminVersionCids(
  rows: Rows,
  { name, text }: PinCriteria,
  options: AbortOptions = {},
): Promise<ReadonlySet<CidText>> {
  const tables = new Tables(rows)
  const cids = new Set<CidText>()
  if (name)
    for await (const chunk of rows.scan({ ...rangeOf(KEYS.name(ADMIN_ACCOUNT, name)), ...options }))
      for (const [key] of chunk) {
        const request = tables.requestAt(ADMIN_ACCOUNT, createdAtOf(key))
        if (isVersion(request)) cids.add(request.cid)
      }
  const hasText = finderOf(text ?? '')
  if (text)
    for await (const chunk of scanRequests(rows, ADMIN_ACCOUNT, options))
      for (const request of chunk) if (isVersion(request) && hasText(request.name)) cids.add(request.cid)
  return cids
}
