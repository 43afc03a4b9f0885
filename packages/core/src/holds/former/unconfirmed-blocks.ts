import { walkDag } from '@cluster/connector-kit'
import {
  type AbortOptions,
  type CidText,
  ClusterError,
  isClusterError,
  type PeerId,
  type Pin,
  PinType,
  type StateReader,
} from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/interface/forms'
import { decodableLinks } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { PinNeeds, ReplicaChecker } from '@cluster/replica'
import { hadReplica, type Ledger } from '@cluster/replica'
import { inParallel } from '@cluster/runtime/parallel'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { confirmedOf, mayHold, type ObservedPin } from '../../holdings/observed.ts'
import type { ReplicaObserver } from '../../holdings/observer.ts'
import type { Survey } from '../../holdings/survey.ts'

const CONCURRENCY = 4

export interface UnconfirmedDeps {
  readonly self: PeerId
  readonly state: StateReader
  readonly replicas: Pick<ReplicaObserver, 'survey' | 'ownReport' | 'lastSeen'>
  readonly ledger: Pick<Ledger, 'get'>
  readonly checker: Pick<ReplicaChecker, 'hasAllBlocks'>
  readonly needs: Pick<PinNeeds, 'needsRoot'>
  readonly store: { readonly collections: { keep(dag: Pick<Pin, 'cid' | 'maxDepth'>): void } }
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'readBack' | 'protectsRemains' | 'collectsConcurrently'>
}

export interface UnconfirmedOptions extends AbortOptions {
  readonly isFull: boolean
  /** Called for each pin whose blocks are kept because it may have been complete on some member. */
  readonly onKept?: (cid: CidText) => void
}

/**
 * Returns the blocks that this peer stores of each pin without a confirmed replica. They may be all that is left of the
 * content, or the source from which other peers are fetching it. `isFull` gives up the part of a pin that did not fit.
 * Only the other members' reports are taken from the `earlier` survey, since this peer may have found a loss after it.
 */
export async function unconfirmedBlocks(
  deps: UnconfirmedDeps,
  earlier: Survey,
  { isFull, onKept, ...options }: UnconfirmedOptions,
): Promise<ReadonlyMap<CidText, readonly CidText[]>> {
  const { replicas, ledger, needs, store, ipfs } = deps
  const kept = new Map<CidText, readonly CidText[]>()
  const survey = earlier.with(await replicas.ownReport(options))
  const keep = async (observed: ObservedPin) => {
    const { pin } = observed
    if (await ipfs.protectsRemains(pin, options)) return onKept?.(pin.cid)
    const wasWhole = hadReplica(await ledger.get(pin.cid))
    const isNew = !wasWhole && wasNeverComplete(deps, observed)
    const isGivenUp = isFull && isNew && !(await deps.checker.hasAllBlocks(pin, options))
    if (isGivenUp && !needs.needsRoot(pin)) return
    const root = { ...pin, maxDepth: 0 }
    // A concurrent collection walks the DAG itself, since its download goes on. It cannot tell that a block is lost.
    store.collections.keep(isGivenUp ? root : pin)
    const isWalked = !isGivenUp && (wasWhole || !ipfs.collectsConcurrently())
    const blocks = await storedBlocks(ipfs, isWalked ? pin : root, { ...options, wasWhole })
    if (blocks.length === 0) return
    kept.set(pin.cid, blocks)
    if (!isNew) onKept?.(pin.cid)
  }
  for await (const chunk of survey.exceptions()) {
    const unconfirmed = chunk.filter((observed) => confirmedOf(observed) === 0)
    await inParallel(unconfirmed, CONCURRENCY, keep)
  }
  return kept
}

/**
 * Returns the blocks of the shards among `unpinned` that are stored whole. Kubo can pin a shard only once it has fetched
 * what its blocks link to in other shards. Until then, every collection keeps it as if it were pinned.
 */
export async function blocksOfWholeShards(
  { state, ipfs, checker }: UnconfirmedDeps,
  unpinned: readonly CidText[],
  options: AbortOptions,
): Promise<readonly CidText[]> {
  const shards: (readonly CidText[])[] = []
  for (const cid of unpinned) {
    const pin = await state.get(cid)
    if (pin?.type === PinType.shard && (await checker.hasAllBlocks(pin, options)))
      shards.push(await storedBlocks(ipfs, pin, options))
  }
  return shards.flat()
}

/** Whether the reason to keep the blocks has ended for any of the pins that `onKept` has reported. Reads no blocks. */
export async function isAnyCollectable(
  deps: UnconfirmedDeps,
  kept: readonly CidText[],
  options: AbortOptions,
): Promise<boolean> {
  using survey = await deps.replicas.survey(options)
  for (const cid of kept) {
    const pin = await deps.state.get(cid)
    const [observed] = pin === undefined ? [] : await survey.observe([pin])
    if (observed === undefined || confirmedOf(observed) > 0) return true
    if (!hadReplica(await deps.ledger.get(cid)) && wasNeverComplete(deps, observed)) return true
  }
  return false
}

/** Whether no member may hold the pin, and this peer has neither had it, nor stopped its download for lack of a source. */
function wasNeverComplete({ self, replicas }: UnconfirmedDeps, observed: ObservedPin): boolean {
  return [...replicas.lastSeen.corrected(observed).replicas].every(([peer, state]) => {
    if (peer === self) return !['stalled', 'failed', 'repairing', 'damaged'].includes(state)
    return !mayHold(state)
  })
}

/**
 * Returns the blocks that can be reached from the root. Throws GC_MUST_WAIT if others may be hidden below a corrupt
 * block, or below a missing block of a replica that `wasWhole`. A download has nothing below its missing blocks.
 */
export async function storedBlocks(
  ipfs: Pick<IpfsPort, 'blockGet' | 'readBack'>,
  { cid: root, maxDepth }: Pin,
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
