import { type AbortOptions, type CidText, type Clock, isClusterError, type Random } from '@cluster/interface'
import { decodeDagPb } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { Deadline, unlessAborted } from '@cluster/runtime'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'

const SAMPLES = 32
/** With fewer samples than this, no estimate is made. */
const SAMPLES_MIN = 8
/**
 * Safety margin for sampling error (three standard deviations). It is subtracted from the estimated fraction of missing
 * bytes, unless every sampled block is missing.
 */
const MARGIN = 0.25
/** Sampling timeout. Shorter than the time after which the tracker considers a pin stalled. */
const LIMIT_MS = 3_000
/** Sample offsets advance by this fraction of the DAG's size, which spreads them evenly for any number of samples. */
const GOLDEN_RATIO = 0.618_033_988_749_895
/**
 * Tells leaves from inner nodes in a UnixFS file. For a leaf, the encoded size exceeds the content size by less than
 * this many bytes. For an inner node, the difference is larger.
 */
const LEAF_OVERHEAD_MAX = 32
const LEVELS_MAX = 64

export interface SamplerDeps {
  ipfs: Pick<IpfsPort, 'blockGet'>
  clock: Clock
  random: Random
}

/** A subtree, and the range of the DAG's bytes that it covers. */
interface Subtree {
  readonly cid: CidText
  readonly start: number
  readonly size: number
  /**
   * Whether the subtree is a single leaf block, judging by the link in its parent. A leaf has no links, so the sampler
   * does not need to download it.
   */
  readonly isLeaf: boolean
}

interface Visited {
  readonly wasStored: boolean
  readonly children: readonly Subtree[]
}

/**
 * Estimates how many bytes of a dag-pb DAG are not stored locally, erring on the low side. It follows paths from the
 * root to a sample of evenly spaced leaves, so its cost does not depend on the DAG's size. A leaf does not count if it
 * is already stored or duplicates another leaf. Sampling stops once `fetchBytesMax` bytes have been fetched. Returns 0
 * if there are too few samples.
 */
export async function estimateMissingBytes(
  deps: SamplerDeps,
  { cid, size, fetchBytesMax }: { cid: CidText; size: number; fetchBytesMax: number },
  { signal }: AbortOptions,
): Promise<number> {
  using deadline = new Deadline(deps.clock, LIMIT_MS, { signal })
  const sampler = new Sampler(deps.ipfs, deadline.signal)
  const phase = deps.random.next()
  let samples = 0
  let missing = 0
  try {
    for (; samples < SAMPLES && sampler.fetchedBytes <= fetchBytesMax; samples++) {
      const offset = ((phase + samples * GOLDEN_RATIO) % 1) * size
      if (await sampler.isMissing({ cid, start: 0, size, isLeaf: false }, offset)) missing++
    }
  } catch {
    // A slow or unreadable block ends the sampling. The pin request itself will report the problem.
    signal?.throwIfAborted()
  }
  if (samples < SAMPLES_MIN) return 0
  return missing === samples ? size : Math.round(size * Math.max(missing / samples - MARGIN, 0))
}

class Sampler {
  fetchedBytes = 0
  readonly #ipfs: SamplerDeps['ipfs']
  readonly #signal: AbortSignal
  readonly #visited = new Map<CidText, Visited>()
  /**
   * The byte offset in the DAG at which each CID was first seen. The same CID at another offset is a duplicate block.
   */
  readonly #firstStart = new Map<CidText, number>()

  constructor(ipfs: SamplerDeps['ipfs'], signal: AbortSignal) {
    this.#ipfs = ipfs
    this.#signal = signal
  }

  /**
   * Whether the leaf block at `offset` would have to be stored. Always descends to the leaf, because an inner node can
   * be stored without its children.
   */
  async isMissing(root: Subtree, offset: number): Promise<boolean> {
    let subtree = root
    for (let level = 0; level < LEVELS_MAX; level++) {
      const { wasStored, children } = this.#visited.get(subtree.cid) ?? (await this.#visit(subtree))
      const child = children.find(({ start, size }) => offset < start + size) ?? children.at(-1)
      if (child === undefined) return !wasStored
      if (this.#firstStart.get(child.cid) !== child.start) return false
      subtree = child
    }
    return false
  }

  async #visit({ cid, start, isLeaf }: Subtree): Promise<Visited> {
    const stored = await this.#get(cid, true).catch((err: unknown) => {
      if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
    })
    const block = isLeaf ? undefined : (stored ?? (await this.#get(cid, false)))
    if (stored === undefined) this.fetchedBytes += block?.length ?? 0
    const visited = { wasStored: stored !== undefined, children: block ? childrenOf(block, start) : [] }
    for (const child of visited.children)
      if (!this.#firstStart.has(child.cid)) this.#firstStart.set(child.cid, child.start)
    this.#visited.set(cid, visited)
    return visited
  }

  #get(cid: CidText, isOffline: boolean): Promise<Uint8Array> {
    return unlessAborted(this.#ipfs.blockGet(cid, { isOffline, signal: this.#signal }), this.#signal)
  }
}

function childrenOf(block: Uint8Array, from: number): readonly Subtree[] {
  const node = decodeDagPb(block)
  const contentSizes = contentSizesOf(node?.Data)
  let end = from
  return (node?.Links ?? []).map(({ Hash, Tsize: size = 0 }, i) => {
    const overhead = size - Number(contentSizes[i] ?? Number.NEGATIVE_INFINITY)
    end += size
    const isLeaf = Hash.code !== dagPb.code || overhead < LEAF_OVERHEAD_MAX
    return { cid: Hash.toString(), start: end - size, size, isLeaf }
  })
}

/** Returns the content size under each link of a UnixFS file node, or an empty array for any other node. */
function contentSizesOf(data: Uint8Array | undefined): readonly bigint[] {
  try {
    return data === undefined ? [] : UnixFS.unmarshal(data).blockSizes
  } catch {
    return []
  }
}
