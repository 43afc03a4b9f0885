/** Keeps ordinary changes away from the pins in which the gateway stores its sites and takedowns. */

import { ClusterError, type Pin, rulesOf } from '@cluster/interface'

/** Throws PIN_INVALID for a record: a script that unpins what it does not know must not lift a takedown. */
export function assertNoRecord(pin: Pin | undefined): void {
  const managed = pin && rulesOf(pin).managed
  if (pin === undefined || managed === undefined) return
  const { what, command } = managed
  throw new ClusterError('PIN_INVALID', {
    why: `${pin.cid} stores ${what} (${pin.name}): change or remove it with \`ipfs-cluster-ctl ${command}\``,
  })
}
