import { isDataOf, keyOf, linksOf } from '@cluster/connector-kit'
import { ClusterError, type IpfsConnector, IpfsPinStatus } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import type { FakeIpfs } from '@cluster/testkit'
import type { CID } from 'multiformats/cid'

/** The key that each buffer has been found to match. Hashing every block on every walk would dominate the tests. */
const verified = new WeakMap<Uint8Array, string>()

function isIntact(cid: CID, data: Uint8Array): boolean {
  if (!verified.has(data) && isDataOf(cid, data)) verified.set(data, keyOf(cid))
  return verified.get(data) === keyOf(cid)
}

/** Gives a `FakeIpfs` the behaviour of a node that follows links, fetches from its neighbours and collects garbage. */
export class DagIpfs {
  /** By multihash. Like Kubo, `blockPut` overwrites nothing. To corrupt a block, replace its buffer. */
  readonly stored = new Map<string, Uint8Array>()
  /** The bytes that have come through `blockPut`, and from neighbours. */
  putBytes = 0
  fetchedBytes = 0
  neighbours: readonly DagIpfs[] = []
  readonly fake: FakeIpfs

  constructor(fake: FakeIpfs) {
    this.fake = fake
    fake.repo = { repoSize: 0n, storageMax: 10n ** 12n }
    const store = this
    Object.assign(fake, {
      async blockPut(blocks) {
        for await (const { cid, data } of blocks) {
          if (fake.away) throw new ClusterError('IPFS_UNREACHABLE', { address: 'fake', why: 'connection refused' })
          store.putBytes += data.length
          if (store.#read(cid) === undefined) store.stored.set(keyOf(parseCid(cid)), data)
        }
      },
      blockSizes: async (cids) => cids.map((cid) => this.#read(cid)?.length),
      async blockGet(cid) {
        const data = store.#read(cid)
        if (data === undefined || !isIntact(parseCid(cid), data)) throw new ClusterError('CONTENT_NOT_HERE', { cid })
        return data
      },
      async readBack({ cid, maxDepth }, { copiesOf, signal = new AbortController().signal } = {}) {
        // Only the root is repaired.
        for await (const copy of copiesOf?.(cid, { signal }) ?? [])
          if (isDataOf(parseCid(cid), copy)) store.stored.set(keyOf(parseCid(cid)), copy)
        return { blocks: 1, bytes: 1, repaired: 0, bad: maxDepth === 0 || store.has(cid) ? 0 : 1, why: '' }
      },
      async pin({ cid }, { isOffline, signal, onProgress } = {}) {
        let bytes = 0
        for (const link of store.#walk(cid)) {
          const key = keyOf(link)
          if (!store.stored.has(key)) {
            const copy = store.neighbours.find(({ stored }) => stored.has(key))?.stored.get(key)
            if (isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid })
            if (copy === undefined) return unlessAborted(new Promise<never>(() => {}), signal)
            store.stored.set(key, copy)
            store.fetchedBytes += copy.length
          }
          bytes += store.stored.get(key)?.length ?? 0
          onProgress?.({ blocks: undefined, bytes })
          await undefined
          signal?.throwIfAborted()
        }
        fake.pinned.set(cid, IpfsPinStatus.recursive)
      },
      async *repoGc({ spare, keep } = {}) {
        store.collect(spare && (await Array.fromAsync(spare())), keep)
        yield* []
      },
    } satisfies Partial<IpfsConnector>)
  }

  get bytes(): number {
    return this.stored.values().reduce((sum, { length }) => sum + length, 0)
  }

  connectTo(nodes: readonly DagIpfs[]): void {
    this.neighbours = nodes.filter((node) => node !== this)
    this.fake.swarm = this.neighbours.map(({ fake }) => fake.peerId)
  }

  /** Whether all blocks of a DAG are stored and intact. */
  has(root: string): boolean {
    return this.#walk(root).every((cid) => isIntact(cid, this.stored.get(keyOf(cid)) ?? Uint8Array.of(0)))
  }

  /** Collects garbage as Kubo does on its own, without asking the peer. */
  collect(spared: readonly string[] = [], kept: readonly string[] = []): void {
    const pinned = new Set(
      [...this.fake.pinned.keys(), ...spared].values().flatMap((root) => this.#walk(root).map(keyOf)),
    )
    for (const cid of kept) pinned.add(keyOf(parseCid(cid)))
    for (const key of this.stored.keys()) if (!pinned.has(key)) this.stored.delete(key)
  }

  #read(cid: string): Uint8Array | undefined {
    return this.stored.get(keyOf(parseCid(cid)))
  }

  *#walk(root: string): Generator<CID> {
    for (const pending = [parseCid(root)]; pending.length > 0;) {
      const [cid] = pending.splice(-1) as [CID]
      yield cid
      const data = this.stored.get(keyOf(cid))
      if (data !== undefined && isIntact(cid, data)) pending.push(...linksOf(cid, data))
    }
  }
}
