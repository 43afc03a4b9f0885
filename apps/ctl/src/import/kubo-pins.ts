import type { CidText, PeerId, Pin } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { jsonObjects, toPin } from './exported-pins.ts'
import { fieldsOf, HttpStatusError, type RemoteSource } from './remote-source.ts'

const MODES = ['recursive', 'direct']
const PIN_LS = '/api/v0/pin/ls?stream=true&names=true&type='

/** The name that a cluster gives its pins in Kubo. It may be followed by the name of a user's pin that it replaced. */
const MARK = /^ipfs-cluster(?:$|, over the direct pin ?)/

const HAS_MARKS = 'pins named ipfs-cluster show that this Kubo belongs to a cluster and holds only the pins of its peer'

/** Keeps the mark of a cluster from becoming the name of a pin. */
export const withoutMark = (next: Read<Pin>): Read<Pin> =>
  'value' in next && MARK.test(next.value.name)
    ? {
        ...next,
        value: { ...next.value, name: next.value.name.replace(MARK, '') },
        keepsExisting: true,
        whyPartial: HAS_MARKS,
      }
    : next

export const kuboId = async (kubo: RemoteSource): Promise<PeerId> =>
  String(fieldsOf(await kubo.json('POST', '/api/v0/id')).ID)

/**
 * Checks whether Kubo has a CID pinned. Each request specifies the pin type. Without a type, Kubo would traverse all
 * pinned DAGs to see whether the CID is pinned indirectly.
 */
export async function kuboHas(kubo: RemoteSource, cid: CidText): Promise<boolean> {
  for (const mode of MODES) {
    try {
      await kubo.json('POST', `/api/v0/pin/ls?type=${mode}&arg=${cid}`)
      return true
    } catch (err) {
      if (!(err instanceof HttpStatusError && err.message.includes('is not pinned'))) throw err
    }
  }
  return false
}

/** Yields the recursive and direct pins of a Kubo node, with their names (supported since Kubo 0.26). */
export async function* kuboPins(kubo: RemoteSource): AsyncGenerator<Read<Pin>> {
  const allocations = [await kuboId(kubo)]
  for (const mode of MODES) {
    // Read the whole list before yielding any pin, because Kubo cannot pin anything while it is streaming a listing.
    const chunks = await Array.fromAsync(kubo.read('POST', PIN_LS + mode))
    const pins = jsonObjects(chunks, (value) => {
      const { Cid: cid, Name: name } = fieldsOf(value)
      return toPin({ cid, name, mode, allocations })
    })
    for await (const next of pins) yield withoutMark(next)
  }
}
