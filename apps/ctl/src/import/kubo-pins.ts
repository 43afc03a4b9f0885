import type { CidText, PeerId, Pin } from '@cluster/interface'
import { jsonObjects, type Read, toPin } from './exported-pins.ts'
import { fieldsOf, HttpStatusError, type RemoteSource } from './remote-source.ts'

const MODES = ['recursive', 'direct']
const PIN_LS = '/api/v0/pin/ls?stream=true&names=true&type='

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
    yield* jsonObjects(chunks, (value) => {
      const { Cid: cid, Name: name } = fieldsOf(value)
      return toPin({ cid, name, mode, allocations })
    })
  }
}
