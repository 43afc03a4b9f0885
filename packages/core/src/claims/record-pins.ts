/** Keeps ordinary changes away from the pins in which the cluster stores its sites, takedowns and settings. */

import {
  type AbortOptions,
  ClusterError,
  kindOf,
  type Pin,
  PinKey,
  pinMarks,
  rulesOf,
  type StateReader,
} from '@cluster/interface'

/** Throws PIN_INVALID for a record: a script that unpins what it does not know must not lift a takedown. */
export function assertNoRecord(pin: Pin | undefined): void {
  const managed = pin && rulesOf(pin).managed
  if (pin === undefined || managed === undefined) return
  const { what, command } = managed
  throw new ClusterError('PIN_INVALID', {
    why: `${pin.cid} stores ${what} (${pin.name}): change or remove it with \`ipfs-cluster-ctl ${command}\``,
  })
}

const listNameOf = (pin: Pin): string | undefined => (kindOf(pin) === 'denylist' ? pinMarks(pin).recordKey : undefined)

export async function denylistNames(state: StateReader, options: AbortOptions): Promise<ReadonlySet<string>> {
  const names = new Set<string>()
  for await (const pins of state.list({ criteria: { metadata: [[PinKey.recordKind, 'list']] }, ...options }))
    for (const name of pins.flatMap((pin) => listNameOf(pin) ?? [])) names.add(name)
  return names
}

/** Renames a merged denylist whose name is taken. Only one version of a name is in force, so either side would lose rules. */
export function besideDenylists(names: ReadonlySet<string>, pin: Pin): Pin {
  const taken = listNameOf(pin)
  if (taken === undefined || !names.has(taken)) return pin
  const name = `${taken.slice(0, 48)}-merged-${pin.cid.slice(-8)}`
  return { ...pin, name: `denylist ${name}`, metadata: { ...pin.metadata, [PinKey.recordKey]: name } }
}
