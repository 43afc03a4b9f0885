// biome-ignore-all lint/style/noRestrictedImports: these are the views for a peer's services

/**
 * The pinset has one pin for a CID, which combines the administrator's own pin with the requests of accounts
 * (docs/reference/accounts.md#pin-requests). So there are two views of it:
 *
 * - The effective pin is what `state` returns, and what peers pin. Placement, the tracker and status go by it. Writing
 *   it back, as a reallocation does, leaves the requests as they are.
 * - The own pin is what this module returns: an ordinary pin, as if no account requested the CID. Pinning, unpinning,
 *   expiry, replacement, restore and undo go by it. A write or an unpin changes only this pin.
 *
 * Without requests the two are the same. Allocations belong to the CID, so both views have the same.
 */

import {
  ADMIN_ACCOUNT,
  type CidText,
  ClusterError,
  ownPinOf,
  type Pin,
  PinType,
  type PinWrite,
  requestersOf,
  type StateReader,
  withoutNamedPins,
  withoutRequesters,
  withRequesters,
} from '@cluster/interface'
import { decodePinRecord } from '@cluster/pinset'

type State = Pick<StateReader, 'get'>

/** Both views of a CID, from one read. */
export async function readPin(state: State, cid: CidText): Promise<Record<'effective' | 'own', Pin | undefined>> {
  const effective = await state.get(cid)
  return { effective, own: effective && ownPinOf(effective) }
}

/** Undefined if the CID is not pinned, or only for requests. */
export const ownPin = async (state: State, cid: CidText): Promise<Pin | undefined> => (await readPin(state, cid)).own

/** The own pins among those of a pinset, a backup or the history. */
export const ownPins = (effective: readonly Pin[]): Pin[] => effective.flatMap((pin) => ownPinOf(pin) ?? [])

/** What a write does to the own pin. Both are the same if it only concerns requests. */
export interface OwnChange {
  readonly before: Pin | undefined
  readonly after: Pin | undefined
}

export const ownChangeOf = ({ cid, pin }: PinWrite, before: Uint8Array | undefined): OwnChange => ({
  before: before && ownPinOf(decodePinRecord(before, cid)),
  after: pin && ownPinOf(pin),
})

/** A client may send back a pin that an API has returned. All of its options then become the administrator's. */
export const asOwnPin = (given: Pin): Pin => withoutRequesters(withoutNamedPins(given))

export const requestingAccounts = (effective: Pin): readonly string[] => requestersOf(effective)

export const isRequested = (effective: Pin): boolean => requestersOf(effective).length > 0

export const isOnlyRequested = (effective: Pin): boolean => ownPinOf(effective) === undefined

/** An account that can edit the pin, if the administrator has neither a pin nor a request of its CID. */
export function editingAccountOf(effective: Pin): string | undefined {
  const accounts = requestersOf(effective)
  return isOnlyRequested(effective) && !accounts.includes(ADMIN_ACCOUNT) ? accounts[0] : undefined
}

/** The own pin, if an unpin or an expiry may remove it. Requests for sharded content rely on its shards. */
export const removablePinOf = (effective: Pin): Pin | undefined =>
  effective.type !== PinType.data && isRequested(effective) ? undefined : ownPinOf(effective)

/** The error for a change that requests do not allow. */
export const requestedError = (effective: Pin): ClusterError =>
  new ClusterError('PIN_REQUESTED', { cid: effective.cid, accounts: [...requestersOf(effective)] })

/** A pin of the same content in which the administrator has no part. */
export const withoutOwnPin = (effective: Pin): Pin =>
  withRequesters(withoutRequesters(effective), requestersOf(effective), undefined)

/** Also names the accounts that request the CID through a wrapper. The result is for clients, not for the pinset. */
export const alsoRequestedBy = (effective: Pin, accounts: readonly string[]): Pin =>
  accounts.length === 0
    ? effective
    : withRequesters(effective, [...new Set([...requestersOf(effective), ...accounts])], ownPinOf(effective))
