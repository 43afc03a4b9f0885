import {
  type AbortOptions,
  type Block,
  type BlockRef,
  type CidText,
  type Clock,
  ClusterError,
  isClusterError,
  isOneOf,
  pinOf,
  type ReadAhead,
} from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { type BatchedCall, Deadline } from '@cluster/runtime'
import { borrowBuffers, keepable } from '@cluster/runtime/buffers'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import { sizeOf } from '../../capacity/upload-room.ts'
import type { Ledger } from '../../tracker/ledger.ts'
import { Arrivals } from './arrivals.ts'
import type { WriteGate } from './gate.ts'
import type { Lease, Leases } from './leases.ts'
import { encodeNode, rawLinks } from './node-format.ts'
import type { StoredCopies } from './stored-copies.ts'

/**
 * A pin that relies on blocks which were not sent is given up after this long without progress, and the caller then
 * sends them. Kubo would search the network for a missing one, and hold up every collection meanwhile.
 */
const STALL_MS = 10_000
/** What IPFS fetches by itself shows only in measurements of the disk. With less room, it gets only blocks that are counted. */
const FETCH_ROOM = 1_000_000_000

/** Blocks of one upload. */
export interface Batch {
  readonly lease: Lease
  /** All its blocks, including those that the sender leaves out because this peer has them. */
  readonly refs: readonly BlockRef[]
  readonly blocks: readonly Block[] | Arrivals
  /** Whether this peer has already checked `blocks` against their CIDs. */
  readonly isHashed?: boolean | undefined
  /** Called once IPFS has taken all blocks, which may be well before they are on disk. */
  readonly onTaken?: (() => void) | undefined
}

export type WholeBatch = Batch & { readonly blocks: readonly Block[] }

export interface WriterDeps {
  /** Without the guard for disk space, which would report the nodes of a lease as pins that do not fit. */
  readonly ipfs: IpfsPort
  readonly capacity: { room(options: AbortOptions): Promise<number> }
  readonly ledger: Pick<Ledger, 'set'>
  readonly clock: Clock
}

type Deps = WriterDeps & { readonly gate: WriteGate; readonly leases: Leases; readonly copies: StoredCopies }

/**
 * The only path on which this peer writes uploaded blocks to IPFS. The batches share one node, which each of their leases
 * retains. It comes last, and links to the blocks that have arrived in time. Returns the others.
 */
export async function writeBatches(deps: Deps, batches: readonly Batch[], options: AbortOptions): Promise<BlockRef[]> {
  const { ipfs, gate, copies, leases, clock } = deps
  const refs = batches.flatMap((batch) => batch.refs)
  const found = await copies.check(refs, { ...options, readsAll: batches.some(({ lease }) => lease.verifies) })
  const isHashed = batches.every((batch) => batch.isHashed)
  const isPinned = batches.some(({ lease }) => ipfs.leaseProtection(lease) === 'pin')
  const sent = new Set<CidText>()
  const replacements: Block[] = []
  let late: BlockRef[] = []
  async function* sentBlocks(closing: AbortSignal): AsyncGenerator<Block> {
    for (const { blocks } of batches)
      for await (const block of blocks instanceof Arrivals ? blocks.take(closing) : blocks) {
        sent.add(block.cid)
        if (found.corrupt.has(block.cid)) replacements.push({ cid: block.cid, data: keepable(block.data) })
        yield block
      }
  }
  const put = async (closing: AbortSignal, addNode: AddNode): Promise<void> => {
    for (const { lease } of batches) leases.running(lease.upload).hasBlocks = true
    const expired = () =>
      new ClusterError('CONTENT_NOT_HERE', { cid: refs.find(({ cid }) => !sent.has(cid))?.cid ?? '' })
    using stall = new Deadline(clock, 0, { signal: options.signal, expired })
    const { signal } = stall
    let node: Block | undefined
    async function* blocksAndNode(): AsyncGenerator<Block> {
      yield* sentBlocks(closing)
      const unsent = refs.filter(({ cid }) => !sent.has(cid))
      if (batches.some(({ blocks }) => blocks instanceof Arrivals && !blocks.isExhausted)) late = unsent
      else if (unsent.length > 0) {
        await found.assertPresent(unsent)
        stall.setLimit(STALL_MS)
      }
      if (late.length === 0) for (const { onTaken } of batches) onTaken?.()
      const leased = (all: readonly BlockRef[]) => (late.length > 0 ? all.filter(({ cid }) => sent.has(cid)) : all)
      const shares = batches.map((batch) => ({ lease: batch.lease, refs: leased(batch.refs) }))
      node = await addNode(shares, rawLinks(cidsOf(leased(refs))))
      if (isPinned || sent.size === 0 || !isIdentity(parseCid(node.cid))) yield node
    }
    await ipfs.blockPut(blocksAndNode(), { signal, pinsLast: isPinned, isHashed })
    if (node === undefined) throw new ClusterError('IPFS_FAILED', { why: 'the connector has not taken all blocks' })
    if (isPinned) await ipfs.pin(pinOf(node.cid), { signal, isOffline: true })
  }
  await gate.pass((closing) => withNode(deps, isPinned, (addNode) => put(closing, addNode)), options)
  for (const block of replacements) await copies.replace(block, options)
  for (const cid of sent) found.onStored(cid)
  return late
}

/** Writes the batches of several uploads together. An error of one fails no other. */
export async function writeGroup(
  deps: Deps,
  calls: readonly BatchedCall<WholeBatch, void>[],
  options: AbortOptions,
): Promise<void> {
  // The write goes on if one of its calls is aborted.
  using _ = borrowBuffers(calls.flatMap(({ arg }) => arg.blocks.map(({ data }) => data)))
  try {
    await writeBatches(
      deps,
      calls.map(({ arg }) => arg),
      options,
    )
    for (const call of calls) call.resolve()
  } catch (err) {
    if (calls.length === 1 || options.signal?.aborted || isClusterError(err, 'IPFS_UNREACHABLE')) throw err
    // IPFS stops at the first block that it rejects, and only its message says which one that was.
    await Promise.all(calls.map((call) => writeGroup(deps, [call], options).catch((own: unknown) => call.reject(own))))
  }
}

interface Fetch {
  readonly links: readonly CID[]
  readonly bytesMax: number
  readonly members?: ReadAhead | undefined
}

/**
 * Adds whole DAGs to a lease, for which IPFS fetches the blocks that it lacks. Returns false if that stalls, or needs too
 * much space. A fetch depends on other nodes, so it gives way to a collection, and starts over after it.
 */
export async function fetchDags(deps: Deps, lease: Lease, fetch: Fetch, options: AbortOptions): Promise<boolean> {
  for (;;) {
    const isComplete = await tryFetch(deps, lease, fetch, options)
    if (isComplete !== undefined) return isComplete
  }
}

/** Returns undefined if the fetch has given way to a collection. */
async function tryFetch(
  deps: Deps,
  lease: Lease,
  { links, bytesMax, members }: Fetch,
  options: AbortOptions,
): Promise<boolean | undefined> {
  const { ipfs, gate, capacity, clock } = deps
  if (ipfs.leaseProtection() !== 'pin') return false
  const roomAtStart = await capacity.room(options)
  const isTight = roomAtStart < FETCH_ROOM
  const attempt = async (closing: AbortSignal): Promise<boolean | undefined> => {
    using stall = new Deadline(clock, STALL_MS, options)
    const full = new AbortController()
    const signal = AbortSignal.any([stall.signal, full.signal, closing])
    const fetch = async (addNode: AddNode) => {
      const node = await addNode([{ lease, refs: [] }], links)
      await ipfs.blockPut(each([node]), { signal })
      await ipfs.pin(pinOf(node.cid), {
        signal,
        isOffline: isTight,
        // The other half is left to concurrent uploads, which do not know of these bytes.
        members: isTight && members ? limitedTo(roomAtStart / 2, members, full) : members,
        onProgress({ bytes: fetched = 0 }) {
          stall.restart()
          // Without a signal, a measurement cannot fail.
          void capacity
            .room({})
            .then((room) => ((!isTight && room < FETCH_ROOM) || fetched > bytesMax + node.data.length) && full.abort())
        },
      })
    }
    try {
      await withNode(deps, true, fetch)
      return true
    } catch (err) {
      options.signal?.throwIfAborted()
      if (!signal.aborted && isOneOf(err, ['IPFS_UNREACHABLE', 'STOPPED'])) throw err
      // Whatever else IPFS fails at will recur, with its proper error, when the caller sends the blocks.
      return closing.aborted ? undefined : false
    }
  }
  return gate.pass(attempt, options)
}

/** Aborts `full` instead of supplying more than `bytesMax`. */
function limitedTo(bytesMax: number, members: ReadAhead, full: AbortController): ReadAhead {
  let bytes = 0
  return {
    allow: (buffer) => members.allow(buffer),
    async pull(cids, request) {
      const run = await members.pull(cids, request)
      for (const data of run) bytes += data?.length ?? 0
      if (bytes > bytesMax) full.abort()
      return full.signal.aborted ? [] : run
    },
  }
}

type Share = Pick<Batch, 'lease' | 'refs'>
type AddNode = (shares: readonly Share[], links: readonly CID[]) => Promise<Block>

/** Runs `write`, which gives the leases a new node. That is recorded before it is stored, so that it is found after a crash. */
async function withNode({ leases, ledger }: Deps, isPinned: boolean, write: (addNode: AddNode) => Promise<void>) {
  const written = Promise.withResolvers<boolean>()
  let added: { readonly shares: readonly Share[]; readonly recorded: Promise<void> } | undefined
  let hasFailed = false
  const addNode: AddNode = async (shares, links) => {
    // A connector may read on in its stream after it has given up.
    if (hasFailed) throw new Error('the write has failed')
    for (const { lease } of shares) leases.running(lease.upload)
    const [terms] = shares.flatMap(({ lease: { upload, key, expiresAt, bytesMax }, refs }) =>
      key === '' ? [] : [{ 'ipfs-cluster-upload': upload, key, expires: expiresAt, bytes: sizeOf(refs), bytesMax }],
    )
    const { cid, data } = encodeNode(links, terms)
    added = { shares, recorded: ledger.set(cid, { state: 'temporary' }) }
    for (const { lease, refs } of shares)
      leases.attach(lease, { cid, isPinned, written: written.promise }, isPinned ? [] : [cid, ...cidsOf(refs)])
    await added.recorded
    return { cid, data }
  }
  try {
    await write(addNode)
  } catch (err) {
    hasFailed = true
    void Promise.allSettled([added?.recorded]).then(() => written.resolve(false))
    throw err
  }
  written.resolve(true)
  for (const { lease, refs } of added?.shares ?? []) lease.bytes += sizeOf(refs)
}

const cidsOf = (refs: readonly BlockRef[]): readonly CidText[] => refs.map(({ cid }) => cid)

async function* each<T>(values: readonly T[]): AsyncIterable<T> {
  yield* values
}
