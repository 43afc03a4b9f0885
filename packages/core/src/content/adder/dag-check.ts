import { keyOf, splitForDecoding } from '@cluster/connector-kit'
import { type AbortOptions, ClusterError, type PeerId } from '@cluster/interface'
import { isIdentity } from '@cluster/interface/forms'
import { CidSet } from '@cluster/pinset'
import { callAll, PEER_TIMEOUT_MS, within, yieldToEventLoop } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { decodableLinks } from '../../common/links.ts'
import { blockFrom } from '../../rpc/block-from.ts'
import type { AddDeps } from './deps.ts'

/** Limits the memory of one check to about 80 MB. The blocks that it cannot remember are read back from IPFS. */
const REMEMBERED_MAX = 4_000_000
const CONCURRENCY = 16

/** Both versions of a CID name the same node, but the same bytes may have other links under another codec. */
const idOf = (cid: CID): string => `${cid.code}${keyOf(cid)}`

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
  async assertStored(deps: AddDeps, root: CID, options: AbortOptions): Promise<void> {
    const read = blockReader(deps, options, carLacksBlock)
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

const carLacksBlock = (cid: CID, holders: string): string =>
  `the CAR file is incomplete: it lacks block ${cid}, and ${holders}. Export the file again. To upload a DAG in parts, add all but the last with no-pin`

/** Returns a function that reads a block from whichever peer has it. It throws BAD_REQUEST with the text of `lacks`. */
export function blockReader(
  { self, ipfs, remote, peerSet, clock }: AddDeps,
  options: AbortOptions,
  lacks: (cid: CID, holders: string) => string,
): (cid: CID) => Promise<Uint8Array> {
  /** The peer that had the last block probably has the next one too. */
  let source = self
  const ask = (peer: PeerId, cid: CID, to: AbortOptions) => blockFrom({ self, ipfs, remote }, peer, cid, to)
  return async (cid: CID): Promise<Uint8Array> => {
    if (isIdentity(cid)) return cid.multihash.digest
    const silent = new Set(peerSet.storagePeers())
    const first = source
    for (const peers of [[first], [...silent].filter((peer) => peer !== first)])
      for await (const reply of callAll(peers, (peer, to) => ask(peer, cid, to), { ...options, clock })) {
        if ('error' in reply) continue
        silent.delete(reply.peer)
        if (reply.value === undefined) continue
        source = reply.peer
        return reply.value
      }
    const incomplete = (holders: string, cause?: unknown) => {
      options.signal?.throwIfAborted()
      return new ClusterError('BAD_REQUEST', { why: lacks(cid, holders) }, { cause })
    }
    if (silent.size === 0) throw incomplete('no peer has that block')
    // Go peers cannot be asked for a block, but their IPFS nodes can.
    return within(clock, PEER_TIMEOUT_MS, options, (to) => ipfs.blockGet(cid.toString(), to)).catch(
      (cause: unknown) => {
        throw incomplete('IPFS could not fetch that block', cause)
      },
    )
  }
}
