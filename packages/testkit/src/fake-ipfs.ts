import {
  type AbortOptions,
  type Block,
  type CidText,
  ClusterError,
  type GcKey,
  type GcOptions,
  type IpfsConnector,
  type IpfsId,
  IpfsPinStatus,
  type MultiaddrText,
  type PeerId,
  type Pin,
  type PinCallOptions,
  type PinProgress,
  type ReadBack,
  type ReadBackOptions,
  type RepoStat,
} from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/runtime/forms'

/** An in-memory fake of an IPFS daemon, with fault injection. */
export class FakeIpfs implements IpfsConnector {
  pinsHoldUpGc = true
  keepsPins = false
  refusesStrangers = true
  canKeepBlocks = true
  canSpareRoots = true
  /** The blocks that the last garbage collection was told to keep. */
  kept: readonly CidText[] = []
  readonly pinned = new Map<CidText, IpfsPinStatus>()
  readonly blocks = new Map<CidText, Uint8Array>()
  /** The start and end of every call that changes pins, in order. */
  readonly journal: string[] = []
  readonly paths = new Map<string, CidText>()
  /** Requests to pin these CIDs hang, as if no provider had the content. */
  readonly stuck = new Set<CidText>()
  readonly failingPins = new Map<CidText, Error>()
  readonly failingUnpins = new Map<CidText, Error>()
  /** The progress callback of each hanging pin request. A test can call it to simulate progress. */
  readonly progress = new Map<CidText, (progress: PinProgress) => void>()
  away = false
  /** If set, all calls hang until they are aborted. */
  hung = false
  /** If set, listing all pins never finishes. */
  slowList = false
  failingList: Error | undefined
  /** If set, aborted pins still complete later, when the test calls `arriveLate`. */
  finishesLate = false
  readonly #late = new Map<CidText, IpfsPinStatus>()
  swarm: readonly PeerId[] = []
  repo: RepoStat = { repoSize: 1_000n, storageMax: 10_000n }
  garbage: readonly GcKey[] = []
  running = 0
  mostRunning = 0
  /** CIDs with a call in progress. Two concurrent calls for one CID are a bug in the caller. */
  readonly busy = new Set<CidText>()
  readonly overlaps: CidText[] = []
  peerId: PeerId

  constructor(peerId: PeerId = 'ipfs') {
    this.peerId = peerId
  }

  async start(): Promise<void> {}
  async stop(): Promise<void> {}

  async id({ signal }: AbortOptions = {}): Promise<IpfsId> {
    await this.#answer(signal)
    return { id: this.peerId, addresses: [`/ip4/10.0.0.1/tcp/4001/p2p/${this.peerId}`], error: '' }
  }

  async pin(pin: Pin, { signal, onProgress, isOffline }: PinCallOptions = {}): Promise<void> {
    const { cid } = pin
    this.journal.push(`pin ${cid}`)
    this.#begin(cid)
    this.running++
    this.mostRunning = Math.max(this.mostRunning, this.running)
    try {
      await this.#answer(signal)
      const failure = this.failingPins.get(cid)
      if (failure !== undefined) throw failure
      if (onProgress !== undefined) this.progress.set(cid, onProgress)
      const kind = pin.maxDepth === 0 ? IpfsPinStatus.direct : IpfsPinStatus.recursive
      if (kind === IpfsPinStatus.direct && this.pinned.get(cid) === IpfsPinStatus.recursive)
        throw new ClusterError('IPFS_FAILED', { why: `${cid} already pinned recursively` })
      if (isOffline && this.stuck.has(cid)) throw new ClusterError('CONTENT_NOT_HERE', { cid })
      try {
        while (this.stuck.has(cid)) await this.#wait(signal)
      } catch (err) {
        if (this.finishesLate) this.#late.set(cid, kind)
        throw err
      }
      this.pinned.set(cid, kind)
    } finally {
      this.running--
      this.busy.delete(cid)
      this.journal.push(`pin ended ${cid}`)
    }
  }

  /** Simulates one batched request, which pins several locally stored CIDs one after another. */
  protected async pinTogether(cids: readonly CidText[], { signal }: AbortOptions): Promise<void> {
    this.journal.push(`pin ${cids.join(' ')}`)
    for (const cid of cids) this.#begin(cid)
    this.running++
    this.mostRunning = Math.max(this.mostRunning, this.running)
    try {
      await this.#answer(signal)
      for (const cid of cids) {
        const failure = this.failingPins.get(cid)
        if (failure !== undefined) throw failure
        if (this.stuck.has(cid)) throw new ClusterError('IPFS_FAILED', { why: `${cid} was not found locally` })
        this.pinned.set(cid, IpfsPinStatus.recursive)
      }
    } finally {
      this.running--
      for (const cid of cids) this.busy.delete(cid)
      this.journal.push(`pin ended ${cids.join(' ')}`)
    }
  }

  /**
   * Completes the pin requests that were aborted. This simulates an abort that reaches IPFS too late to stop the
   * request.
   */
  arriveLate(): void {
    for (const [cid, kind] of this.#late) this.pinned.set(cid, kind)
    this.#late.clear()
  }

  /** Lets a stuck pin complete. */
  release(cid: CidText): void {
    this.stuck.delete(cid)
    this.#wake()
  }

  async unpin(cid: CidText, { signal }: AbortOptions = {}): Promise<void> {
    this.journal.push(`unpin ${cid}`)
    this.#begin(cid)
    try {
      await this.#answer(signal)
      const failure = this.failingUnpins.get(cid)
      if (failure !== undefined) throw failure
      this.pinned.delete(cid)
    } finally {
      this.busy.delete(cid)
    }
  }

  #begin(cid: CidText): void {
    if (this.busy.has(cid)) this.overlaps.push(cid)
    this.busy.add(cid)
  }

  /** Clears all injected faults. */
  heal(): void {
    this.away = false
    this.hung = false
    this.stuck.clear()
    this.failingPins.clear()
    this.failingUnpins.clear()
    this.#wake()
  }

  async pinLsCid({ cid }: Pick<Pin, 'cid' | 'maxDepth'>, { signal }: AbortOptions = {}): Promise<IpfsPinStatus> {
    await this.#answer(signal)
    return this.pinned.get(cid) ?? IpfsPinStatus.unpinned
  }

  async *pinLs({ signal }: AbortOptions = {}): AsyncIterable<{ cid: CidText; status: IpfsPinStatus }> {
    await this.#answer(signal)
    while (this.slowList) await this.#wait(signal)
    if (this.failingList !== undefined) throw this.failingList
    for (const [cid, status] of this.pinned) yield { cid, status }
  }

  async connectSwarms(_addresses: readonly MultiaddrText[]): Promise<void> {}

  async swarmPeers({ signal }: AbortOptions = {}): Promise<readonly PeerId[]> {
    await this.#answer(signal)
    return this.swarm
  }

  async configKey(): Promise<unknown> {
    return undefined
  }

  async repoStat({ signal }: AbortOptions = {}): Promise<RepoStat> {
    await this.#answer(signal)
    return this.repo
  }

  async *repoGc({ signal, keep = [] }: GcOptions = {}): AsyncIterable<GcKey> {
    this.kept = keep
    this.journal.push('gc')
    await this.#answer(signal)
    yield* this.garbage
    this.journal.push('gc ended')
  }

  async resolve(path: string): Promise<CidText> {
    const cid = this.paths.get(path) ?? path.match(/^\/ipfs\/([^/]+)$/)?.[1]
    if (cid === undefined) throw new ClusterError('IPFS_FAILED', { why: `no link in ${path}` })
    return cid
  }

  async blockPut(blocks: AsyncIterable<Block>, { signal }: AbortOptions = {}): Promise<void> {
    let count = 0
    for await (const { cid, data } of blocks) {
      await this.#answer(signal)
      // An inline block, such as the node of a small lease, takes no space.
      if (!isIdentity(parseCid(cid))) this.blocks.set(cid, data)
      count++
    }
    if (count === 0) throw new ClusterError('IPFS_FAILED', { why: 'no blocks' })
  }

  async blockGet(
    cid: CidText,
    { signal, isOffline }: { isOffline?: boolean } & AbortOptions = {},
  ): Promise<Uint8Array> {
    await this.#answer(signal)
    const block = this.lost.has(cid) || this.corrupt.has(cid) ? undefined : this.blocks.get(cid)
    if (block === undefined && isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid })
    if (block === undefined) throw new ClusterError('IPFS_FAILED', { why: `block ${cid} not found` })
    return block
  }

  /** Pinned content whose blocks the disk has lost. */
  readonly lost = new Set<CidText>()
  /** Blocks that are stored, but do not match their hash. */
  readonly corrupt = new Set<CidText>()

  async readBack(
    { cid }: Pick<Pin, 'cid' | 'maxDepth'>,
    { copiesOf, signal }: ReadBackOptions = {},
  ): Promise<ReadBack> {
    await this.#answer(signal)
    const read = { blocks: 1, bytes: 10, repaired: 0, bad: 0, why: '' }
    if (this.corrupt.has(cid)) return { ...read, bad: 1, why: `block ${cid} is corrupt`, hasCorruptBlock: true }
    if (!this.lost.has(cid)) return read
    for await (const copy of copiesOf?.(cid, { signal: signal ?? new AbortController().signal }) ?? []) {
      if (copy.length === 0) continue
      this.lost.delete(cid)
      return { ...read, repaired: 1 }
    }
    return { ...read, blocks: 0, bytes: 0, bad: 1, why: `block ${cid} is missing` }
  }

  async #answer(signal: AbortSignal | undefined): Promise<void> {
    while (this.hung) await this.#wait(signal)
    signal?.throwIfAborted()
    if (this.away)
      throw new ClusterError('IPFS_UNREACHABLE', { address: '/ip4/127.0.0.1/tcp/5001', why: 'connection refused' })
  }

  readonly #waiting = new Set<() => void>()

  #wake(): void {
    for (const wake of this.#waiting) wake()
  }

  #wait(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const wake = () => {
        this.#waiting.delete(wake)
        resolve()
      }
      this.#waiting.add(wake)
      const abort = () => {
        this.#waiting.delete(wake)
        reject(signal?.reason)
      }
      if (signal?.aborted) abort()
      else signal?.addEventListener('abort', abort, { once: true })
    })
  }
}

/** A fake of an external daemon, which supports batched pins to save round trips. */
export class BatchingIpfs extends FakeIpfs {
  pinLocal(cids: readonly CidText[], options: AbortOptions = {}): Promise<void> {
    return this.pinTogether(cids, options)
  }
}
