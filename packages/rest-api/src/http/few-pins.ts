import type { Operations } from '@cluster/interface'
import { type AbortOptions, type CidText, type Pin, type PinCriteria, PinType } from '@cluster/interface'

/** For more pins than this, one status request per pin may take longer than a listing from every peer. */
const FEW = 200

/**
 * The CIDs of the pins that meet the criteria, if the pinset's index can find them and there are only a few. Otherwise
 * undefined, and the caller should filter the statuses of all pins.
 */
export async function fewPins(
  api: Pick<Operations, 'pins'>,
  criteria: PinCriteria,
  { signal }: AbortOptions,
  matches: (pin: Pin) => boolean = () => true,
): Promise<readonly CidText[] | undefined> {
  const { name, metadata = [], since, until } = criteria
  if (metadata.length === 0 && [name, since, until].every((each) => each === undefined)) return undefined
  const cids: CidText[] = []
  for await (const pins of api.pins(PinType.all, { criteria, ...(signal && { signal }) })) {
    for (const pin of pins) if (matches(pin) && cids.push(pin.cid) > FEW) return undefined
  }
  return cids
}
