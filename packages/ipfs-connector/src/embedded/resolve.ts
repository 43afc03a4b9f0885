import { type CidText, ClusterError, errorText } from '@cluster/interface'
import { walkPath } from 'ipfs-unixfs-exporter'
import { CID } from 'multiformats/cid'

/**
 * Each level of a HAMT consumes at least one bit of a 64-bit hash. The UnixFS exporter would search deeper, recursively
 * and in quadratic time.
 */
const SHARD_LEVELS_MAX = 64

/**
 * Resolves an /ipfs or /ipld path to a CID. The path can traverse any kind of UnixFS directory, and dag-cbor. Throws
 * IPFS_FAILED.
 */
export const resolvePath = async (path: string, get: (cid: CID) => Promise<Uint8Array>): Promise<CidText> => {
  const rest = path.split('/').slice(2)
  let readsInStep = 0
  const blocks = {
    async *get(cid: CID): AsyncGenerator<Uint8Array> {
      if (++readsInStep > SHARD_LEVELS_MAX)
        throw new Error(`a directory has more than ${SHARD_LEVELS_MAX} levels of shards`)
      yield await get(cid)
    },
  }
  try {
    let [found, beyond]: [CID | undefined, readonly string[]] = [undefined, []]
    for await (const { cid, remainder } of walkPath(rest.join('/'), blocks)) {
      found = cid
      beyond = remainder
      readsInStep = 0
    }
    // The UnixFS exporter ignores any path segments that follow a file name, so reject such segments here.
    if (found === undefined || beyond.length > 0) throw new Error(`no link named "${beyond[0]}" under ${found}`)
    return CID.decode(found.bytes).toString()
  } catch (cause) {
    if (cause instanceof ClusterError) throw cause
    throw new ClusterError('IPFS_FAILED', { why: `cannot resolve ${path}: ${errorText(cause)}` }, { cause })
  }
}
