import type { CidText, PeerId, Pin } from '@cluster/interface'
import { exportedPins, jsonObjects, type Read } from './exported-pins.ts'
import { fieldsOf, type Place, Refusal } from './place.ts'

/** Yields the pinset of a cluster of any kind. */
export const clusterPins = (cluster: Place): AsyncGenerator<Read<Pin>> =>
  exportedPins(cluster.read('GET', '/allocations?filter=all'))

/** Asks a cluster about one CID. Rejects unless the answer is clear. */
export async function clusterHas(cluster: Place, cid: CidText, query = '?consistent=true'): Promise<boolean> {
  try {
    await cluster.json('GET', `/allocations/${cid}${query}`)
    return true
  } catch (err) {
    if (!(err instanceof Refusal)) throw err
    // With a Go leader there are no consistent reads.
    if (err.status === 501 && query !== '') return clusterHas(cluster, cid, '')
    // The 404 of a reverse proxy whose backend is gone has another body.
    if (err.status === 404 && /"code": ?404/.test(err.message)) return false
    throw err
  }
}

/** The IPFS daemon of each peer of a cluster, both by their id. */
export async function daemonsOf(cluster: Place): Promise<ReadonlyMap<PeerId, PeerId>> {
  const daemons = new Map<PeerId, PeerId>()
  for await (const next of jsonObjects(cluster.read('GET', '/peers'), fieldsOf)) {
    if ('value' in next) daemons.set(String(next.value.id), String(fieldsOf(next.value.ipfs).id))
  }
  return daemons
}
