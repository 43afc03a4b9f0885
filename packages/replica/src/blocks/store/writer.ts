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
import { isIdentity, parseCid } from '@cluster/interface/forms'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { type BatchedCall, Deadline } from '@cluster/runtime'
import { borrowBuffers, keepable } from '@cluster/runtime/buffers'
import type { CID } from 'multiformats/cid'
import type { Ledger } from '../../tracker/ledger.ts'
import type { WriteGate } from './gate.ts'
import type { Lease, Leases } from './leases.ts'
import { encodeNode, rawLinks } from './node-format.ts'
import { refsOf, type StoredCopies } from './stored-copies.ts'

/**
 * A pin that relies on blocks which were not sent is given up after this long without progress, and the caller then
 * sends them. Kubo would search the network for a missing one, and hold up every collection meanwhile.
 */
const STALL_MS = 10_000
/** Kubo loses a request for a block now and then, and repeats it only after 30 s. Sending the rest of a batch is cheap. */
const BATCH_STALL_MS = 2_000
/** What IPFS fetches by itself shows only in measurements of the disk. With less room, it gets only blocks that are counted. */
const FETCH_ROOM = 1_000_000_000

/** Blocks of one upload, all in memory. */
export interface Batch {
  readonly lease: Lease
  readonly blocks: readonly Block[]
  /** The blocks that the sender has left out, since this peer had them. */
  readonly omitted: readonly BlockRef[]
  /** Whether this peer has already checked `blocks` against their CIDs. */
  readonly isHashed?: boolean | undefined
  /** Including the omitted blocks. */
  readonly bytes: number
}

export interface WriterDeps {
  /** Without the guard for disk space, which would report the nodes of a lease as pins that do not fit. */
  readonly ipfs: IpfsPort
  readonly capacity: { room(options: AbortOptions): Promise<number> }
  readonly ledger: Pick<Ledger, 'set'>
  readonly clock: Clock
}

type Deps = WriterDeps & { readonly gate: WriteGate; readonly leases: Leases; readonly copies: StoredCopies }

/** The only path on which this peer writes uploaded blocks to IPFS. The batches share one node, which each of their leases retains. */
export function writeBatches(deps: Deps, batches: readonly Batch[], options: AbortOptions): Promise<void> {
  const { ipfs, gate, copies, clock } = deps
  const omitted = batches.flatMap((batch) => batch.omitted)
  const sent = batches.flatMap((batch) => batch.blocks)
  const lookup = { ...options, readsAll: batches.some(({ lease }) => lease.verifies) }
  const isHashed = batches.every((batch) => batch.isHashed)
  const isPinned = batches.some(({ lease }) => ipfs.leaseProtection(lease) === 'pin')
  const put = async (node: Block) => {
    const expired = () => new ClusterError('CONTENT_NOT_HERE', { cid: omitted[0]?.cid ?? '' })
    using stall = new Deadline(clock, omitted.length > 0 ? STALL_MS : 0, { signal: options.signal, expired })
    const { signal } = stall
    const blocks = isPinned || !isIdentity(parseCid(node.cid)) ? [...sent, node] : sent
    if (blocks.length > 0) await ipfs.blockPut(each(blocks), { signal, pinsLast: isPinned, isHashed })
    if (isPinned) await ipfs.pin(pinOf(node.cid), { signal, isOffline: true })
  }
  return copies.write(refsOf(sent), lookup, async (corrupt) => {
    await gate.pass(async () => {
      await copies.assertPresent(omitted, lookup)
      const links = rawLinks(batches.flatMap(cidsOf))
      await withNode(deps, batches, { links, isPinned }, put)
    }, options)
    for (const block of sent)
      if (corrupt.has(block.cid)) await copies.replace({ cid: block.cid, data: keepable(block.data) }, options)
  })
}

/** Writes the batches of several uploads together. An error of one fails no other. */
export async function writeGroup(
  deps: Deps,
  calls: readonly BatchedCall<Batch, void>[],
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

/** Has IPFS fetch the omitted blocks of a batch. Throws CONTENT_NOT_HERE if the caller has to send them. */
export function fetchBatch(deps: Deps, batch: Batch, options: AbortOptions): Promise<void> {
  const fetch = { links: rawLinks(cidsOf(batch)), bytes: batch.bytes, bytesMax: Infinity, stallMs: BATCH_STALL_MS }
  return deps.copies.write(batch.omitted, { ...options, readsAll: batch.lease.verifies }, async (corrupt) => {
    // IPFS would not fetch a block of which it has a corrupt copy.
    if (corrupt.size > 0 || !(await tryFetch(deps, batch.lease, fetch, options)))
      throw new ClusterError('CONTENT_NOT_HERE', { cid: batch.omitted[0]?.cid ?? '' })
  })
}

interface Fetch {
  readonly links: readonly CID[]
  /** The size, if it is known. */
  readonly bytes?: number
  readonly bytesMax: number
  readonly stallMs?: number
  readonly members?: ReadAhead | undefined
  /** Set if most blocks are probably stored, which makes an attempt worthwhile with little room too. */
  readonly isMostlyStored?: boolean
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
  { links, bytes = 0, bytesMax, stallMs = STALL_MS, members, isMostlyStored }: Fetch,
  options: AbortOptions,
): Promise<boolean | undefined> {
  const { ipfs, gate, capacity, clock } = deps
  if (ipfs.leaseProtection() !== 'pin') return false
  const roomAtStart = await capacity.room(options)
  const isTight = roomAtStart < FETCH_ROOM
  if (isTight && !isMostlyStored) return false
  const attempt = async (closing: AbortSignal): Promise<boolean | undefined> => {
    using stall = new Deadline(clock, stallMs, options)
    const full = new AbortController()
    const signal = AbortSignal.any([stall.signal, full.signal, closing])
    const fetch = async (node: Block) => {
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
      await withNode(deps, [{ lease, blocks: [], omitted: [], bytes }], { links, isPinned: true }, fetch)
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

/** Gives the leases a new node, and records it before `write` stores it, so that it is found after a crash. */
async function withNode(
  { leases, ledger }: Deps,
  batches: readonly Batch[],
  { links, isPinned }: { readonly links: readonly CID[]; readonly isPinned: boolean },
  write: (node: Block) => Promise<void>,
): Promise<void> {
  for (const { lease } of batches) leases.running(lease.upload)
  const [terms] = batches.flatMap(({ lease: { upload, key, expiresAt, bytesMax }, bytes }) =>
    key === '' ? [] : [{ 'ipfs-cluster-upload': upload, key, expires: expiresAt, bytes, bytesMax }],
  )
  const { cid, data } = encodeNode(links, terms)
  const writing = ledger.set(cid, { state: 'temporary' }).then(() => write({ cid, data }))
  const written = writing.then(
    () => true,
    () => false,
  )
  for (const batch of batches)
    leases.attach(batch.lease, { cid, isPinned, written }, isPinned ? [] : [cid, ...cidsOf(batch)])
  await writing
  for (const { lease, bytes } of batches) lease.bytes += bytes
}

const cidsOf = ({ blocks, omitted }: Batch): readonly CidText[] => [...blocks, ...omitted].map(({ cid }) => cid)

async function* each<T>(values: readonly T[]): AsyncIterable<T> {
  yield* values
}
