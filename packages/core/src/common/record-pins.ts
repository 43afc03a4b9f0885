/** Recognizes the pins in which the gateway stores its sites and takedowns, so that ordinary changes leave them alone. */

import { ClusterError, isRecord as isMarked, type Pin } from '@cluster/interface'
import { isOnlyRequested } from './own-pins.ts'

export { RECORD } from '@cluster/interface'
export const RECORD_KIND = 'pin-record-kind'
export const RECORD_KEY = 'pin-record-key'

/** The metadata of an account's request never reaches the pinset, so only administrators can write a record. */
export const isRecord = (pin: Pin): boolean => isMarked(pin) && !isOnlyRequested(pin)

/** Whether the pin is a record that is complete in the pinset. Only an imported denylist has blocks. */
export const isInlineRecord = (pin: Pin): boolean => isRecord(pin) && pin.metadata[RECORD_KIND] !== 'list'

const isSite = (pin: Pin): boolean => pin.metadata[RECORD_KIND] === 'site'

/** Why a bulk change keeps the record. */
export const recordNote = (pin: Pin): string => (isSite(pin) ? 'a site' : 'a takedown')

/** Throws PIN_INVALID for a record: a script that unpins what it does not know must not lift a takedown. */
export function assertNoRecord(pin: Pin | undefined): void {
  if (pin === undefined || !isRecord(pin)) return
  const command = isSite(pin) ? 'sites' : 'denylist'
  throw new ClusterError('PIN_INVALID', {
    why: `${pin.cid} stores ${recordNote(pin)} (${pin.name}): change or remove it with \`ipfs-cluster-ctl ${command}\``,
  })
}

/** Throws PIN_INVALID if a restore would take an address from the account that has it now. */
export function assertSameOwner(stored: Pin | undefined, { metadata }: Pin): void {
  if (stored === undefined || !isRecord(stored) || !isSite(stored)) return
  const { account, generation } = stored.metadata
  if (account === metadata.account && generation === metadata.generation) return
  throw new ClusterError('PIN_INVALID', {
    why: `${stored.name} now belongs to another account, ${account}: to restore it, first run \`ipfs-cluster-ctl sites rm\``,
  })
}
