import { decodePbNode, INLINE_DEPTH_MAX, splitForDecoding } from '@cluster/connector-kit'
import { LEVELS_MAX } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { yieldToEventLoop } from '@cluster/runtime'
import { isIdentity } from '@cluster/runtime/forms'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import { blockReader, idOf } from './dag-check.ts'
import { type Job, refuse } from './job.ts'

/** About 20 MB. The files that it cannot remember are read back from IPFS. */
const FILES_MAX = 1_000_000
const CONCURRENCY = 16

interface Link {
  readonly cid: CID
  /** 0 for a link to another shard of the same directory. */
  readonly levels: 0 | 1
}

/** Returns undefined unless the block is a UnixFS directory, or a shard of one. */
async function directoryLinks(cid: CID, data: Uint8Array): Promise<Link[] | undefined> {
  if (cid.code !== dagPb.code) return undefined
  const slices: dagPb.PBNode[] = []
  try {
    for (const slice of splitForDecoding(cid, data)) {
      if (slices.length > 0) await yieldToEventLoop()
      slices.push(decodePbNode(slice))
    }
    const { type, fanout = 256n } = UnixFS.unmarshal(slices.find(({ Data }) => Data)?.Data ?? new Uint8Array())
    if (type !== 'directory' && type !== 'hamt-sharded-directory') return undefined
    const shardNameLength = type === 'directory' ? -1 : (fanout - 1n).toString(16).length
    return slices
      .flatMap(({ Links }) => Links)
      .map(({ Hash, Name = '' }) => ({ cid: Hash, levels: Name.length === shardNameLength ? 0 : 1 }))
  } catch {
    // A CAR file may hold any block, and no listing enters this one.
    return undefined
  }
}

/**
 * Holds a CAR file to the depth that the importer allows. Only directories count, since a long chain of other blocks,
 * such as a log, has no paths that grow with it.
 */
export class DepthCheck implements Disposable {
  readonly #files = new CidSet()
  /** The depth that the directories of the file would have if each were inside the one before. */
  #bound = 0;

  [Symbol.dispose](): void {
    this.#files.clear()
  }

  /** Call this for each block of the file. */
  async add(cid: CID, data: Uint8Array): Promise<void> {
    if (cid.code !== dagPb.code) return
    const links = await directoryLinks(cid, data)
    if (links !== undefined) this.#bound += links.some((link) => isIdentity(link.cid)) ? 1 + INLINE_DEPTH_MAX : 1
    else if (this.#files.size < FILES_MAX) this.#files.add(idOf(cid))
  }

  /** If not, a file that has its whole DAG needs no `assertShallow`. */
  get hasManyDirectories(): boolean {
    return this.#bound > LEVELS_MAX
  }

  /** Call this once the blocks of the file are stored. It reads each directory once. Throws BAD_REQUEST. */
  async assertShallow(job: Job, root: CID): Promise<void> {
    const read = blockReader(job)
    const heights = new Map<string, number>()
    const open = async (cid: CID) =>
      cid.code !== dagPb.code || this.#files.has(idOf(cid)) || heights.has(idOf(cid))
        ? undefined
        : directoryLinks(cid, isIdentity(cid) ? cid.multihash.digest : await read(cid))
    const heightOf = async (cid: CID, links: readonly Link[] | undefined, level: number): Promise<number> => {
      let height = heights.get(idOf(cid)) ?? 0
      if (level + height > LEVELS_MAX)
        refuse(`the CAR file is more than ${LEVELS_MAX} levels deep. Fix: pack its deepest directories into an archive`)
      if (links === undefined || heights.has(idOf(cid))) return height
      for (let at = 0; at < links.length; at += CONCURRENCY) {
        const batch = links.slice(at, at + CONCURRENCY)
        const opened = await Promise.all(batch.map((link) => open(link.cid)))
        for (const [i, { cid: child, levels }] of batch.entries())
          height = Math.max(height, levels + (await heightOf(child, opened[i], level + levels)))
      }
      heights.set(idOf(cid), height)
      return height
    }
    await heightOf(root, await open(root), 0)
  }
}
