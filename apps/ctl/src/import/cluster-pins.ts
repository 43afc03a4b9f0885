import type { CidText, PeerId, Pin } from '@cluster/interface'
import type { Read } from '@cluster/pinset/import-plan'
import { exportedPins, jsonObjects } from './exported-pins.ts'
import { fieldsOf, HttpStatusError, type RemoteSource } from './remote-source.ts'

/** Yields the pinset of a cluster, regardless of its implementation or consensus. */
export const clusterPins = (cluster: RemoteSource): AsyncGenerator<Read<Pin>> =>
  exportedPins(cluster.read('GET', '/allocations?filter=all'))

/** Checks whether a cluster has a CID. Rejects if the response is inconclusive. */
export async function clusterHas(cluster: RemoteSource, cid: CidText, query = '?consistent=true'): Promise<boolean> {
  try {
    await cluster.json('GET', `/allocations/${cid}${query}`)
    return true
  } catch (err) {
    if (!(err instanceof HttpStatusError)) throw err
    // A Go leader does not support consistent reads, so retry with an ordinary read.
    if (err.status === 501 && query !== '') return clusterHas(cluster, cid, '')
    if (isNotFound(err)) return false
    throw err
  }
}

/** Whether a cluster's API is served by a Go peer. Go's version numbers overlap with ours, but it lacks this route. */
export async function isGoCluster(cluster: RemoteSource): Promise<boolean> {
  try {
    await Array.fromAsync(cluster.read('GET', '/health/ready'))
    return false
  } catch (err) {
    if (!(err instanceof HttpStatusError)) throw err
    return isNotFound(err)
  }
}

/** Trusts a 404 only if its body is a cluster API error. A reverse proxy may also return 404 when its backend is down. */
const isNotFound = ({ status, message }: HttpStatusError): boolean => status === 404 && /"code": ?404/.test(message)

/** Maps the ID of each cluster peer to the ID of its IPFS daemon. */
export async function daemonsOf(cluster: RemoteSource): Promise<ReadonlyMap<PeerId, PeerId>> {
  const daemons = new Map<PeerId, PeerId>()
  for await (const next of jsonObjects(cluster.read('GET', '/peers'), fieldsOf)) {
    if ('value' in next) daemons.set(String(next.value.id), String(fieldsOf(next.value.ipfs).id))
  }
  return daemons
}
