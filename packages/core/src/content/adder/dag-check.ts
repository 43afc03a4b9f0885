import { keyOf, splitForDecoding } from '@cluster/connector-kit'
import { ClusterError, isClusterError } from '@cluster/interface'
import { decodableLinks } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import { yieldToEventLoop } from '@cluster/runtime'
import { isIdentity } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import type { Job } from './job.ts'

/** Limits the memory of one check to about 80 MB. The blocks that it cannot remember are read back from IPFS. */
const REMEMBERED_MAX = 4_000_000
const CONCURRENCY = 16

/** Both versions of a CID name the same node, but the same bytes may have other links under another codec. */
export const idOf = (cid: CID): string => `${cid.code}${keyOf(cid)}`

/**
 * Checks that the DAG of a CAR file is complete. A file that has every block that it links to, in any order, passes
 * without a read. Any other, such as an incremental upload, is walked in the IPFS nodes of the cluster.
 */
export class DagCheck implements Disposable {
  readonly #leaves = new CidSet()
  readonly #parents = new CidSet()
  /** The blocks that were linked to before they arrived. `#missing` counts those that still have not. */
  readonly #awaited = new CidSet()
  readonly #visited = new CidSet()
  #missing = 0
  #isFull = false;

  [Symbol.dispose](): void {
    for (const set of [this.#leaves, this.#parents, this.#awaited, this.#visited]) set.clear()
  }

  /** Call this for each block of the file. */
  async add(cid: CID, data: Uint8Array): Promise<void> {
    const id = idOf(cid)
    if (this.#isFull || this.#has(id)) return
    if (this.#awaited.has(id)) this.#missing--
    let isLeaf = true
    await forEachLink(cid, data, (link) => {
      isLeaf = false
      const child = idOf(link)
      if (!this.#has(child) && !this.#awaited.has(child) && this.#remember(this.#awaited, child)) this.#missing++
    })
    this.#remember(isLeaf ? this.#leaves : this.#parents, id)
  }

  isSelfContained(root: CID): boolean {
    return !this.#isFull && this.#missing === 0 && this.#has(idOf(root))
  }

  /** Call this once the blocks of the file are stored. Throws BAD_REQUEST if no peer has a block of the DAG. */
  async assertStored(job: Job, root: CID): Promise<void> {
    const read = blockReader(job)
    // From here on, `#visited` has the room that this set took.
    this.#awaited.clear()
    const pending = [root]
    const visit = async (cid: CID) =>
      forEachLink(cid, await read(cid), (link) => {
        const id = idOf(link)
        if (this.#leaves.has(id) || this.#visited.has(id)) return
        this.#remember(this.#visited, id)
        pending.push(link)
      })
    while (pending.length > 0) await Promise.all(pending.splice(-CONCURRENCY).map(visit))
    // Other peers put off garbage collection for only a minute after they have stored an upload.
    await read(root)
  }

  #has(id: string): boolean {
    return this.#leaves.has(id) || this.#parents.has(id)
  }

  #remember(set: CidSet, id: string): boolean {
    const hasRoom = this.#leaves.size + this.#parents.size + this.#awaited.size + this.#visited.size < REMEMBERED_MAX
    if (hasRoom) set.add(id)
    else this.#isFull = true
    return hasRoom
  }
}

/** Calls `visit` with the links to stored blocks, which includes those in the block's inline children. */
async function forEachLink(cid: CID, data: Uint8Array, visit: (link: CID) => void): Promise<void> {
  for (const slice of splitForDecoding(cid, data)) {
    if (slice.length < data.length) await yieldToEventLoop()
    const links = decodableLinks(cid, slice)
    for (let link = links.pop(); link !== undefined; link = links.pop()) {
      if (!isIdentity(link)) visit(link)
      else for (const inner of decodableLinks(link, link.multihash.digest)) links.push(inner)
    }
  }
}

/** What supplies a block that neither the upload nor the cluster has. It depends on the input, not on the route. */
function missingBlockFix({ addOptions, owner }: Job): string {
  // A DAG that is built from files is whole, so the cluster had the block and has lost it during the upload.
  if (addOptions.format !== 'car') return 'repeat the upload, which then sends that block'
  const whole = 'export the whole DAG into one file'
  // An account may not use no-pin, and shards would protect only the last part.
  if (owner !== undefined || addOptions.shard) return whole
  return `${whole}. To upload a DAG in parts, add all but the last with no-pin`
}

/**
 * Returns a function that reads a block of an upload from whichever peer has it. It throws BAD_REQUEST if none has, or
 * CONTENT_UNAVAILABLE if a peer that may have the block has not answered.
 */
export function blockReader(job: Job, signal = job.signal): (cid: CID) => Promise<Uint8Array> {
  const read = job.deps.reader.open('cluster')
  const input = job.addOptions.format === 'car' ? 'CAR file' : 'upload'
  const lacks = (cid: CID) => `the ${input} is incomplete: it lacks block ${cid}`
  const fix = missingBlockFix(job)
  return async (cid) => {
    const data = await read(cid, { signal }).catch((cause: unknown) => {
      if (!isClusterError(cause, 'CONTENT_UNAVAILABLE')) throw cause
      const why = `${lacks(cid)}, and ${cause.data.why}. Fix: if a peer has the block, try again when it answers. Otherwise, ${fix}`
      throw new ClusterError('CONTENT_UNAVAILABLE', { ...cause.data, why, missingBlock: `${cid}` }, { cause })
    })
    if (data !== undefined) return data
    const why = `${lacks(cid)}, and no peer has that block. Fix: ${fix}`
    throw new ClusterError('BAD_REQUEST', { why, missingBlock: `${cid}` })
  }
}
