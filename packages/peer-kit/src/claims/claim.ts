/** A claim is one owner's wish that a CID be stored: an administrator's plain pin, or a request in the account log. */

import { nameOfEntry, type RequestRecord, type StoredRequest } from '@cluster/accounts'
import { dateOf } from '@cluster/accounts/versions'
import type { ConsensusSession, Rows } from '@cluster/interface'
import {
  millisOf,
  nanosOf,
  type PeerId,
  type Pin,
  PinKey,
  pinOf,
  type SizedPin,
  withoutSearchMark,
} from '@cluster/interface'
import { differingKeys } from '@cluster/pinset'

/** Has the options of a pin in either store, so that one rule serves both. */
export interface Claim extends Pin {
  /** Undefined for a plain pin, which administrators own, and which its CID identifies. */
  readonly request?: RequestFacts | undefined
}

interface RequestFacts
  extends Pick<
    RequestRecord,
    'account' | 'id' | 'createdAt' | 'keep' | 'size' | 'isSizeFinal' | 'isWrapped' | 'entry'
  > {
  /** Why it has failed for good. It is then listed, but holds nothing. */
  readonly failure?: string | undefined
  /** For a former request: the `createdAt` of its account, whose name may belong to another one by now. */
  readonly generation?: number | undefined
  /** Sorts the steps of a plan, where versions must be written by age. */
  readonly order?: string | undefined
  /** For a former object: it gets its key back even from a newer one. */
  readonly displaces?: boolean | undefined
}

export type RequestClaim = Claim & { readonly request: RequestFacts }

export const isRequestClaim = (claim: Claim): claim is RequestClaim => claim.request !== undefined

type More = Pick<RequestFacts, 'failure' | 'generation' | 'order' | 'displaces'> & {
  readonly allocations?: readonly PeerId[]
}

/** `allocations` are the peers that a former request had. */
export function claimOf(
  record: RequestRecord & Pick<StoredRequest, 'state' | 'error'>,
  { allocations = [], ...more }: More = {},
): RequestClaim {
  const { account, id, createdAt, keep, size, isSizeFinal, isWrapped, entry, state, error = '' } = record
  const failure = state === 'released' ? error : undefined
  const request = {
    account,
    id,
    createdAt,
    keep,
    size,
    isSizeFinal,
    isWrapped,
    ...(entry && { entry }),
    failure,
    ...more,
  }
  return { ...optionsOf(record, record.metadata), allocations, request }
}

/** The inverse of `claimOf`. */
export function recordOfClaim({
  request: { failure, generation, order, displaces, ...facts },
  ...pin
}: RequestClaim): RequestRecord {
  const { cid, metadata, origins, mode, replicationFactorMin, replicationFactorMax, expireAt } = pin
  const name = facts.entry === undefined ? pin.name : ''
  const expiresAt = expireAt === undefined ? undefined : millisOf(expireAt)
  return { ...facts, cid, name, metadata, origins, mode, replicationFactorMin, replicationFactorMax, expiresAt }
}

/** A request as the APIs show it. The search mark depends on other accounts' requests, so it is left out. */
export function pinOfRequest(record: RequestRecord): SizedPin {
  const { name, keep, size } = record
  const metadata = withoutSearchMark(record.metadata)
  const marked = keep === undefined ? metadata : { ...metadata, [PinKey.versionOf]: name }
  return { ...optionsOf(record, marked), ...(size !== undefined && { size }) }
}

function optionsOf(record: RequestRecord, metadata: Pin['metadata']): Pin {
  const { cid, entry, origins, mode, replicationFactorMin, replicationFactorMax, expiresAt } = record
  const name = entry === undefined ? record.name : nameOfEntry(entry)
  const expireAt = expiresAt === undefined ? undefined : nanosOf(expiresAt)
  const pin = pinOf(cid, { name, metadata, origins, mode, replicationFactorMin, replicationFactorMax, expireAt })
  return { ...pin, timestamp: nanosOf(entry?.modifiedAt ?? dateOf(record)) }
}

const versionOf = ({ request }: Claim) => request?.keep && `${request.keep} ${request.createdAt}`

/** The names of the options that would change if `b` replaced `a`. */
export const changedOptions = (a: Claim, b: Claim): readonly string[] =>
  versionOf(a) === versionOf(b) ? differingKeys(a, b) : [...differingKeys(a, b), 'version']

const NO_ROWS: Rows = { get: () => undefined, async *scan() {} }

/** This peer's copy of the accounts. Without an account log, there are none. */
export const accountRows = ({ accountLog }: Pick<ConsensusSession, 'accountLog'>): Rows => accountLog?.rows ?? NO_ROWS
