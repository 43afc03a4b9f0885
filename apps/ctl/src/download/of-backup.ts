import { pinMarks } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'

/** Whether a path lies in a version that `save` has made. Its permissions are the user's own, and no stranger's. */
export async function isOfBackup(client: RestClient, path: string): Promise<boolean> {
  const [, namespace, cid = ''] = path.split('/')
  if (namespace !== 'ipfs') return false
  try {
    const { requests } = await client.requests({ cids: [cid] })
    return requests.some((request) => pinMarks(request).savedFrom !== undefined)
  } catch (err) {
    // Go peers, crdt mode and clusters without named pins have no such list, and no backups.
    if (err instanceof RestError) return false
    throw err
  }
}
