import type { CidText, PeerId, Pin } from '@cluster/interface'
import { jsonObjects, type Read, toPin } from './exported-pins.ts'
import { fieldsOf, type Place, Refusal } from './place.ts'

const MODES = ['recursive', 'direct']
const PIN_LS = '/api/v0/pin/ls?stream=true&names=true&type='

export const kuboId = async (kubo: Place): Promise<PeerId> => String(fieldsOf(await kubo.json('POST', '/api/v0/id')).ID)

/** Asks a Kubo about one CID. Without a type, it would walk all pins in search of an indirect one. */
export async function kuboHas(kubo: Place, cid: CidText): Promise<boolean> {
  for (const mode of MODES) {
    try {
      await kubo.json('POST', `/api/v0/pin/ls?type=${mode}&arg=${cid}`)
      return true
    } catch (err) {
      if (!(err instanceof Refusal && err.message.includes('is not pinned'))) throw err
    }
  }
  return false
}

/** Yields the pins that were made in a Kubo, with their names, which it has since 0.26. */
export async function* kuboPins(kubo: Place): AsyncGenerator<Read<Pin>> {
  const allocations = [await kuboId(kubo)]
  for (const mode of MODES) {
    // Kubo makes no pins while its list is read. So the whole list is read first, before the cluster makes its pins.
    const chunks = await Array.fromAsync(kubo.read('POST', PIN_LS + mode))
    yield* jsonObjects(chunks, (value) => {
      const { Cid: cid, Name: name } = fieldsOf(value)
      return toPin({ cid, name, mode, allocations })
    })
  }
}
