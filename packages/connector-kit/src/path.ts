import { type CidText, ClusterError, isPathNamespace } from '@cluster/interface'
import { canonicalCid } from '@cluster/runtime/forms'

/**
 * Parses a content path: `/ipfs/…`, `/ipns/…`, `/ipld/…`, or a bare CID, which means `/ipfs/CID`. If nothing follows
 * the CID, `cid` is set and the path needs no resolving. Throws BAD_REQUEST.
 */
export const plainPath = (text: string): { path: string; cid: CidText | undefined } => {
  const parts = text.split('/').filter((part) => part !== '')
  const named = text.startsWith('/') && isPathNamespace(parts[0] ?? '')
  const [namespace, root, ...rest] = named ? parts : ['ipfs', ...parts]
  if (namespace === undefined || root === undefined)
    throw new ClusterError('BAD_REQUEST', { why: `invalid path ${JSON.stringify(text)}` })
  if (namespace === 'ipns') return { path: `/${[namespace, root, ...rest].join('/')}`, cid: undefined }
  const cid = canonicalCid(root)
  return { path: `/${[namespace, cid, ...rest].join('/')}`, cid: rest.length === 0 ? cid : undefined }
}

/** Returns the CID of a resolved path. Throws IPFS_FAILED for a mutable path such as `/ipns/…`. */
export const rootOf = (path: string): CidText => {
  const [namespace, root] = path.split('/').filter((part) => part !== '')
  if (root === undefined || (namespace !== 'ipfs' && namespace !== 'ipld')) {
    throw new ClusterError('IPFS_FAILED', {
      why: `IPFS resolved to ${JSON.stringify(path)}, which is not an immutable path`,
    })
  }
  return canonicalCid(root)
}
