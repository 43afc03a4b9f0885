import { ClusterError } from '@cluster/interface'
import { decodeDagPb } from '@cluster/peer-kit'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { blockReader } from './dag-check.ts'
import type { Job, Root } from './job.ts'

/** A larger DAG is neither a bare mount point nor the output of a failed dump, and is not searched for data. */
const EMPTY_BYTES_MAX = 64 * 1024
const EMPTY_BLOCKS_MAX = 1_000

const refusal = (why: string): ClusterError => new ClusterError('VERSION_REFUSED', { why })

/** Call this once the blocks are stored. Throws VERSION_REFUSED. */
export async function assertFitForVersion(job: Job, roots: readonly Root[]): Promise<void> {
  const [root] = roots
  if (root === undefined || roots.length > 1)
    throw refusal(`a version has one root, but the upload has ${roots.length}. Fix: wrap them in a directory`)
  // An edit may remove the last file on purpose.
  if (job.addOptions.ifCurrent === undefined && (await isEmpty(job, root)))
    throw refusal(
      'the input is empty, and would displace a good version. Fix: check the path, and that its disk is mounted',
    )
}

/** Whether no file has any bytes. */
async function isEmpty(job: Job, { cid: root, size = 0 }: Root): Promise<boolean> {
  if (size > EMPTY_BYTES_MAX) return false
  const read = blockReader(job)
  const found = [parseCid(root)]
  for (const cid of found) {
    const block = isIdentity(cid) ? cid.multihash.digest : await read(cid)
    if (block.length === 0) continue
    const node = cid.code === dagPb.code ? decodeDagPb(block) : undefined
    if (node === undefined || hasBytes(node) || found.length + node.Links.length > EMPTY_BLOCKS_MAX) return false
    found.push(...node.Links.map(({ Hash }) => Hash))
  }
  return true
}

function hasBytes({ Data = new Uint8Array() }: dagPb.PBNode): boolean {
  try {
    const entry = UnixFS.unmarshal(Data)
    return entry.type !== 'symlink' && entry.fileSize() > 0n
  } catch {
    // The node is not UnixFS, so its data is the content.
    return Data.length > 0
  }
}
