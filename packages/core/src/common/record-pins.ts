/** Keeps ordinary changes away from the pins in which the gateway stores its sites and takedowns. */

import { ClusterError, kindOf, type Pin, rulesOf } from '@cluster/interface'

/** Throws PIN_INVALID for a record: a script that unpins what it does not know must not lift a takedown. */
export function assertNoRecord(pin: Pin | undefined): void {
  const managed = pin && rulesOf(pin).managed
  if (pin === undefined || managed === undefined) return
  const { what, command } = managed
  throw new ClusterError('PIN_INVALID', {
    why: `${pin.cid} stores ${what} (${pin.name}): change or remove it with \`ipfs-cluster-ctl ${command}\``,
  })
}

/** Throws PIN_INVALID if a restore would take an address from the account that has it now. */
export function assertSameOwner(stored: Pin | undefined, { metadata }: Pin): void {
  if (stored === undefined || kindOf(stored) !== 'site') return
  const { account, generation } = stored.metadata
  if (account === metadata.account && generation === metadata.generation) return
  throw new ClusterError('PIN_INVALID', {
    why: `${stored.name} now belongs to another account, ${account}: to restore it, first run \`ipfs-cluster-ctl sites rm\``,
  })
}
