import { type PinMarks, pinMarks } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { type Owner, parseOwner } from '../side-file.ts'

/** The marks of the versions that `save` has made, and in which a path lies. Their permissions are no stranger's. */
export async function backupsWith(client: RestClient, path: string): Promise<readonly PinMarks[]> {
  const [, namespace, cid = ''] = path.split('/')
  if (namespace !== 'ipfs') return []
  try {
    const { requests } = await client.requests({ cids: [cid] })
    return requests.map(pinMarks).filter(({ savedFrom }) => savedFrom !== undefined)
  } catch (err) {
    // Go peers, crdt mode and clusters without named pins have no such list, and no backups.
    if (err instanceof RestError) return []
    throw err
  }
}

/** The owner that root is to set. Any account can save the same content, so all versions must agree. */
export function savedOwnerOf(backups: readonly PinMarks[]): Owner | undefined {
  const [text, ...others] = new Set(backups.map(({ savedOwner }) => savedOwner))
  const owner = text === undefined || others.length > 0 ? undefined : parseOwner(text)
  // Root's own files need no walk, and can also be restored to a disk without owners.
  return owner?.user.id === 0 && owner.group.id === 0 ? undefined : owner
}
