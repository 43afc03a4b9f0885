import { type AbortOptions, type PeerId, type Pin, PinType } from '@cluster/interface'
import { isRequested } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import type { MoveDeps } from '../deps.ts'
import type { NamedPin } from '../versions.ts'
import type { Sizer } from './sizer.ts'

/** What a rebalance moves as a whole: the versions of a name, or any other pin by itself. */
export interface Unit {
  readonly pins: readonly Pin[]
  readonly named: NamedPin | undefined
}

/** The peers of any of the pins. */
export const peersOf = (allocations: readonly (readonly PeerId[])[]): readonly PeerId[] => [
  ...new Set(allocations.flat()),
]

/** Versions share most of their blocks, so a unit counts as its largest pin. Undefined if no size is known. */
export function largestOf(sizes: readonly (number | undefined)[]): number | undefined {
  const known = sizes.filter((size) => size !== undefined)
  return known.length === 0 ? undefined : Math.max(...known)
}

/** Divides the pins that have allocations into units. A version of several names is in only one. */
export async function* unitsOf(
  { state, versions }: MoveDeps,
  sizer: Sizer,
  options: AbortOptions,
): AsyncIterable<readonly (Unit & { readonly size: number | undefined })[]> {
  const seen = new CidSet()
  const unitOf = async (pin: Pin): Promise<Unit> => {
    const named = pin.type === PinType.data ? await versions.nameOf(pin, options) : undefined
    const others = (await versions.pinsOf(named)).filter(({ cid }) => cid !== pin.cid && !seen.has(cid))
    const pins = [pin, ...others]
    for (const { cid } of pins) seen.add(cid)
    return { pins, named }
  }
  try {
    for await (const chunk of state.list(options)) {
      const units: Unit[] = []
      for (const pin of chunk.filter(({ allocations }) => allocations.length > 0)) {
        if (!isRequested(pin)) units.push({ pins: [pin], named: undefined })
        else if (!seen.has(pin.cid)) units.push(await unitOf(pin))
      }
      const pins = units.flatMap((unit) => unit.pins)
      const sizes = [...(await sizer.sizesOf(pins, options))]
      yield units.map((unit) => ({ ...unit, size: largestOf(sizes.splice(0, unit.pins.length)) }))
    }
  } finally {
    seen.clear()
  }
}
