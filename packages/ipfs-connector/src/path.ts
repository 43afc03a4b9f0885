import { type CidText, ClusterError, isPathNamespace } from '@cluster/interface'
import { canonicalCid } from '@cluster/interface/forms'

/**
 * Reads a content path: `/ipfs/…`, `/ipns/…`, `/ipld/…`, or a CID, which is taken for `/ipfs/CID`. If there is nothing
 * after the CID, `cid` is set, and the path need not be resolved. Throws BAD_REQUEST.
 */
export const plainPath = (text: string): { path: string; cid: CidText | undefined } => {
  const parts = text.split('/').filter((part) => part !== '')
  const named = text.startsWith('/') && isPathNamespace(parts[0] ?? '')
  const [space, root, ...rest] = named ? parts : ['ipfs', ...parts]
  if (space === undefined || root === undefined)
    throw new ClusterError('BAD_REQUEST', { why: `invalid path ${JSON.stringify(text)}` })
  if (space === 'ipns') return { path: `/${[space, root, ...rest].join('/')}`, cid: undefined }
  const cid = canonicalCid(root)
  return { path: `/${[space, cid, ...rest].join('/')}`, cid: rest.length === 0 ? cid : undefined }
}

/** The CID of a resolved path. Throws IPFS_FAILED for a path whose content can still change, such as `/ipns/…`. */
export const rootOf = (path: string): CidText => {
  const [space, root] = path.split('/').filter((part) => part !== '')
  if (root === undefined || (space !== 'ipfs' && space !== 'ipld')) {
    throw new ClusterError('IPFS_FAILED', {
      why: `IPFS resolved to ${JSON.stringify(path)}, which is no fixed content`,
    })
  }
  return canonicalCid(root)
}
