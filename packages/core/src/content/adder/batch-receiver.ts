import {
  type AbortOptions,
  type Block,
  type BlockRef,
  type CidText,
  type Clock,
  ClusterError,
  type IpfsConnector,
  IpfsPinStatus,
  isClusterError,
  isOneOf,
  pinOf,
} from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/interface/forms'
import { Deadline } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { Capacity } from '../../capacity/capacity.ts'
import type { SwarmLinks } from '../../peers/index.ts'
import type { UploadLeases } from '../../retention/index.ts'
import {
  type BatchMessage,
  type BatchSupport,
  type BeginUpload,
  BLOCK_STATE,
  type CompleteDags,
  type UploadRoots,
} from '../../rpc/uploads.ts'
import { confirms, type Ledger } from '../../tracker/ledger.ts'
import type { BlockIntake } from './block-intake.ts'
import { blockStates, replaceBlock } from './corrupt-blocks.ts'

/**
 * IPFS gives up a fetch after this long without a block, and the caller then sends the blocks itself. Kubo loses a
 * request for a block now and then, and repeats it only after 30 s. Sending the rest of a batch is cheap, unlike a DAG.
 */
const STALL_MS = { batch: 2_000, dags: 10_000 }
/** Fetched bytes show only in measurements of the disk. With less room, the caller sends the blocks, which are counted. */
const FETCH_ROOM = 1_000_000_000
const CORRUPT_MAX = 100_000
const RECURSIVE = { maxDepth: -1 }

type FetchLimits = { readonly stallMs: number; readonly bytesMax: number }

export interface BatchReceiverDeps {
  /** Without the guard for disk space, which would report the nodes of a lease as pins that do not fit. */
  readonly ipfs: IpfsConnector
  readonly capacity: Pick<Capacity, 'room' | 'filled'>
  readonly intake: BlockIntake
  readonly leases: UploadLeases
  readonly ledger: Pick<Ledger, 'get' | 'isDamaged' | 'hasDamage'>
  readonly links: Pick<SwarmLinks, 'reaches'>
  readonly clock: Clock
}

/** The destination's side of a large upload (docs/internals/content.md#how-an-upload-travels). */
export class BatchReceiver {
  readonly #deps: BatchReceiverDeps
  /** Blocks that are stored, but corrupt. IPFS would not overwrite them unasked. */
  readonly #corrupt = new Set<CidText>()

  constructor(deps: BatchReceiverDeps) {
    this.#deps = deps
  }

  /** Returns a `BLOCK_STATE` for each block. */
  async missingBlocks(blocks: readonly BlockRef[], options: AbortOptions = {}): Promise<Uint8Array> {
    const states = await blockStates(this.#deps.ipfs, blocks, options)
    for (const [i, { cid }] of blocks.entries()) if (states[i] === BLOCK_STATE.corrupt) this.#rememberCorrupt(cid)
    return states
  }

  async beginUpload({ source, ...upload }: BeginUpload, options: AbortOptions = {}): Promise<BatchSupport> {
    const { ipfs, intake, leases, links } = this.#deps
    // The nodes of a lease could never be unpinned.
    if (ipfs.keepsPins) return 'none'
    intake.assertStaying()
    leases.begin(upload)
    return source !== undefined && (await links.reaches(source, options)) ? 'fetch' : 'push'
  }

  /** Resolves once all blocks of a batch are on disk and leased. Throws CONTENT_NOT_HERE if some are neither sent nor found. */
  async storeBatch(messages: AsyncIterable<BatchMessage>, options: AbortOptions = {}): Promise<void> {
    const { ipfs, intake, leases, ledger } = this.#deps
    const iterator = messages[Symbol.asyncIterator]()
    const header: BatchMessage['header'] = (await iterator.next()).value?.header
    if (header === undefined) throw new ClusterError('BAD_REQUEST', { why: 'the batch has no header' })
    // IPFS would not fetch a block of which it has a corrupt copy.
    const corruptAt = header.fetches
      ? (await this.missingBlocks(header.blocks, options)).indexOf(BLOCK_STATE.corrupt)
      : -1
    if (corruptAt >= 0) throw new ClusterError('CONTENT_NOT_HERE', { cid: header.blocks[corruptAt]?.cid ?? '' })
    const replacements: Block[] = []
    const isCorrupt = async ({ cid, data }: Block) => {
      if (ledger.hasDamage) await this.missingBlocks([{ cid, size: data.length }], options)
      return this.#corrupt.has(cid)
    }
    async function* blocksWith(node: Block): AsyncGenerator<Block> {
      for await (const { block } of { [Symbol.asyncIterator]: () => iterator }) {
        if (block === undefined) continue
        if (await isCorrupt(block)) replacements.push(block)
        yield block
      }
      yield node
    }
    const store = async (node: Block) => {
      await intake.putLeased(blocksWith(node), { ...options, pinsLast: !header.fetches })
      for (const block of replacements) {
        await replaceBlock(ipfs, block, options)
        this.#corrupt.delete(block.cid)
      }
      if (!header.fetches) await ipfs.pin(pinOf(node.cid), { ...options, isOffline: true })
      else if (!(await this.#fetch(node, { stallMs: STALL_MS.batch, bytesMax: Number.POSITIVE_INFINITY }, options)))
        throw new ClusterError('CONTENT_NOT_HERE', { cid: node.cid })
    }
    // IPFS finds a block by its hash, and does not follow the links of a raw one, whose children may not be here yet.
    const cids = header.blocks.map(({ cid }) => parseCid(cid)).filter((cid) => !isIdentity(cid))
    const links = cids.map(({ multihash }) => CID.createV1(raw.code, multihash))
    const bytes = header.blocks.reduce((sum, { size }) => sum + size, 0)
    await intake
      .during(() => leases.extend(header.upload, { links, bytes }, store), options)
      .catch((err: unknown) => {
        if (!isClusterError(err, 'PEER_FULL')) throw err
        // The space guard sees one batch at a time. If it refuses the first block, it knows of nothing to collect.
        if (leases.hasBlocks(header.upload)) this.#deps.capacity.filled()
        // This peer is dropped from the upload, and is about to collect garbage, perhaps before the upload has ended.
        leases.end(header.upload, [])
        throw err
      })
  }

  /** Fetches what this peer lacks of the DAGs, and leases them. Returns false if IPFS has not found all blocks. */
  async completeDags({ upload, roots, bytesMax }: CompleteDags, options: AbortOptions = {}): Promise<boolean> {
    const { intake, leases, ledger } = this.#deps
    const links: CID[] = []
    for (const root of roots) {
      // IPFS would take the corrupt blocks for present.
      if (await ledger.isDamaged(root)) return false
      if (confirms(await ledger.get(root), RECURSIVE) && (await this.#isPinned(root, options)))
        leases.relyOn(upload, root)
      else links.push(parseCid(root))
    }
    const store = async (node: Block) => {
      await intake.putLeased(ReadableStream.from([node]), options)
      return this.#fetch(node, { stallMs: STALL_MS.dags, bytesMax: bytesMax + node.data.length }, options)
    }
    return intake.during(async () => links.length === 0 || leases.extend(upload, { links, bytes: 0 }, store), options)
  }

  /** Call this after the roots are in the pinset. Returns whether their blocks have been protected until now. */
  async endUpload({ upload, roots }: UploadRoots, options: AbortOptions = {}): Promise<boolean> {
    const pinnedRoots = this.#deps.leases.end(upload, roots)
    if (pinnedRoots === undefined) return false
    for (const root of pinnedRoots) if (!(await this.#isPinned(root, options))) return false
    return true
  }

  /** Pins a node, for which IPFS fetches its descendants. Returns false if that stalls, or needs too much space. */
  async #fetch(node: Block, { stallMs, bytesMax }: FetchLimits, options: AbortOptions): Promise<boolean> {
    const { ipfs, capacity, clock } = this.#deps
    if ((await capacity.room(options)) < FETCH_ROOM) return false
    using stall = new Deadline(clock, stallMs, options)
    const full = new AbortController()
    const signal = AbortSignal.any([stall.signal, full.signal])
    try {
      await ipfs.pin(pinOf(node.cid), {
        signal,
        onProgress({ bytes = 0 }) {
          stall.restart()
          // Without a signal, a measurement cannot fail.
          void capacity.room({}).then((room) => (room < FETCH_ROOM || bytes > bytesMax) && full.abort())
        },
      })
      return true
    } catch (err) {
      options.signal?.throwIfAborted()
      if (!signal.aborted && isOneOf(err, ['IPFS_UNREACHABLE', 'STOPPED'])) throw err
      // Whatever else IPFS fails at will recur, with its proper error, when the caller sends the blocks.
      return false
    }
  }

  #rememberCorrupt(cid: CidText): void {
    const [oldest] = this.#corrupt.size < CORRUPT_MAX ? [] : this.#corrupt
    if (oldest !== undefined) this.#corrupt.delete(oldest)
    this.#corrupt.add(cid)
  }

  async #isPinned(cid: CidText, options: AbortOptions): Promise<boolean> {
    return (await this.#deps.ipfs.pinLsCid({ cid, ...RECURSIVE }, options)) === IpfsPinStatus.recursive
  }
}
