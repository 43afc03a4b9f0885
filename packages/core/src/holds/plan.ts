import { walkDag } from '@cluster/connector-kit'
import {
  type AbortOptions,
  type CidText,
  ClusterError,
  isClusterError,
  type Logger,
  type Pin,
} from '@cluster/interface'
import { decodableLinks } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { Hold } from '@cluster/replica'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import { inParallel } from '@cluster/runtime/parallel'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { HoldRegistry } from './registry.ts'

const CONCURRENCY = 4

export interface PlanDeps {
  readonly holds: Pick<HoldRegistry, 'add'>
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'readBack' | 'collectsConcurrently' | 'assertCanKeepBlocks'>
  readonly logger: Logger
}

/** What a collection keeps besides the pins of IPFS. It is complete before anything is deleted. */
export class CollectionPlan {
  /** The held DAGs of which blocks are stored, and those blocks. */
  readonly roots = new Set<CidText>()
  readonly blocks = new Set<CidText>()
  /** The blocks of uploads, which are known without a read. */
  readonly leased: CidText[] = []
  /** The pins that keep blocks here only until a replica is confirmed. A full peer then collects again. */
  readonly unconfirmed: CidText[] = []
  readonly #deps: PlanDeps

  constructor(deps: PlanDeps) {
    this.#deps = deps
  }

  /** Throws GC_MUST_WAIT if some blocks cannot be found. */
  async keep(holds: AsyncIterable<readonly Hold[]>, options: AbortOptions): Promise<void> {
    for await (const chunk of holds) await inParallel(chunk, CONCURRENCY, (hold) => this.#keep(hold, options))
  }

  /** Throws GC_MUST_WAIT if there are blocks so far, and IPFS cannot keep them. */
  assertPossible(): void {
    const { ipfs, logger } = this.#deps
    const [cid] = this.roots
    if (cid === undefined) return
    ipfs.assertCanKeepBlocks(
      `this peer may have the only copy of ${cid} or of a part of it, since no peer has confirmed a replica. \`ipfs gc --force\` deletes it`,
    )
    logger.info('garbage collection keeps the blocks of pins that have no confirmed replica', {
      pins: this.roots.size,
      example: cid,
    })
  }

  async #keep(hold: Hold, options: AbortOptions): Promise<void> {
    const { holds, ipfs } = this.#deps
    const { root, depth, reason, copy } = hold
    if (copy === 'pinned') return void this.unconfirmed.push(root)
    // A concurrent collection walks the DAG itself, since its download goes on. It cannot tell that a block is lost.
    if (copy !== undefined) holds.add(hold)
    const maxDepth = copy === 'growing' && ipfs.collectsConcurrently() ? 0 : depth
    const blocks = await storedBlocks(ipfs, { cid: root, maxDepth }, { ...options, wasWhole: copy === 'was-whole' })
    if (blocks.length === 0) return
    for (const block of blocks) this.blocks.add(block)
    this.roots.add(root)
    if (reason === 'unconfirmed') this.unconfirmed.push(root)
  }
}

/**
 * Returns the blocks that can be reached from the root. Throws GC_MUST_WAIT if others may be hidden below a corrupt
 * block, or below a missing block of a replica that `wasWhole`. A download has nothing below its missing blocks.
 */
export async function storedBlocks(
  ipfs: Pick<IpfsPort, 'blockGet' | 'readBack'>,
  { cid: root, maxDepth }: Pick<Pin, 'cid' | 'maxDepth'>,
  { signal = new AbortController().signal, wasWhole = false }: { readonly wasWhole?: boolean } & AbortOptions,
): Promise<readonly CidText[]> {
  const stored: CidText[] = []
  const visit = async (cid: CID, _key: unknown, isLeaf: boolean) => {
    if (isIdentity(cid)) return cid.multihash.digest
    try {
      const data = await ipfs.blockGet(cid.toString(), { isOffline: true, signal })
      stored.push(cid.toString())
      return data
    } catch (err) {
      if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
    }
    if (isLeaf || cid.code === raw.code) return undefined
    // `blockGet` does not tell a corrupt block from a missing one.
    const isCorrupt = (await ipfs.readBack({ cid: cid.toString(), maxDepth: 0 }, { signal })).hasCorruptBlock
    if (!isCorrupt && !wasWhole) return undefined
    const why = `block ${cid} of ${root} is ${isCorrupt ? 'corrupt' : 'missing'} and no peer has confirmed a replica, so the blocks below it would be deleted. Wait for the repair, add the content again or unpin it; \`ipfs gc --force\` deletes them`
    throw new ClusterError('GC_MUST_WAIT', { why })
  }
  await walkDag({ root: parseCid(root), depth: maxDepth, signal, visit, links: decodableLinks })
  return stored
}
