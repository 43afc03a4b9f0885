import { resolvePath as follow } from '@cluster/exporter'
import { type CidText, ClusterError, errorText, isClusterError } from '@cluster/interface'
import type { CID } from 'multiformats/cid'

/**
 * Resolves an /ipfs or /ipld path to a CID. The path can traverse any kind of UnixFS directory, and dag-cbor. Throws
 * IPFS_FAILED.
 */
export const resolvePath = async (path: string, get: (cid: CID) => Promise<Uint8Array>): Promise<CidText> => {
  try {
    const { cid, isInside, name } = await follow(get, path)
    if (isInside) throw new Error(`no link named "${name}" under ${cid}`)
    return cid.toString()
  } catch (cause) {
    const isMissing = isClusterError(cause, 'PATH_NOT_FOUND')
    if (cause instanceof ClusterError && !isMissing) throw cause
    const why = `cannot resolve ${path}: ${isMissing ? 'no such file or directory' : errorText(cause)}`
    throw new ClusterError('IPFS_FAILED', { why }, { cause })
  }
}
