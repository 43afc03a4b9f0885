import { randomBytes } from 'node:crypto'
import { unlessAborted } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as z from 'zod'
import { type BlockDisk, type CidBlock, inspect, type Refusal } from '../dag/block-disk.ts'
import { blockPut, fileBody } from './blocks.ts'
import type { Release } from './release.ts'
import type { KuboRpc } from './rpc.ts'

const DEFAULT_CACHE_KEYS = 65_536
/** To turn over a cache of this size takes Kubo about a minute. */
const MAX_CACHE_KEYS = 2 ** 20
const KEYS_PER_REQUEST = 1_024
/** A client that reads the block between the eviction and the write puts it back into the cache. */
const MAX_EVICTIONS = 3
/** A CIDv1 in base16 up to its digest: raw, sha2-256. */
const CID_PREFIX = 'f01551220'

const kuboConfig = z.object({
  Datastore: z.object({
    BlockKeyCacheSize: z.number().nullish(),
    BloomFilterSize: z.number().nullish(),
    WriteThrough: z.boolean().nullish(),
  }),
})

export interface OverwriterDeps {
  rpc: KuboRpc
  release: Release
  read: BlockDisk['read']
  timeoutMs: number
}

/**
 * Overwrites damaged blocks in place (docs/content.md#how-a-block-is-replaced-in-kubo). `block/rm` is no option: it stops
 * all adds and pins while it walks every pin, waits there for blocks that nobody has, and cannot be cancelled while it
 * waits for its lock.
 *
 * Kubo writes a block again unless its cache of block keys says that it has it, and reading the damaged block has put it
 * there. No command clears that cache, so lookups of other keys evict the entry. They take no lock and store nothing.
 */
export class Overwriter {
  readonly #deps: OverwriterDeps
  #idle: Promise<unknown> = Promise.resolve()

  constructor(deps: OverwriterDeps) {
    this.#deps = deps
  }

  /** Calls run one at a time, so that one eviction serves all that wait. */
  overwrite(blocks: readonly CidBlock[], signal: AbortSignal): Promise<Refusal | undefined> {
    const result = this.#idle.then(() => this.#overwrite(blocks, signal))
    this.#idle = Promise.allSettled([result])
    return unlessAborted(result, signal)
  }

  async #overwrite(blocks: readonly CidBlock[], signal: AbortSignal): Promise<Refusal | undefined> {
    signal.throwIfAborted()
    let left = await this.#write(blocks, signal)
    if (left.length === 0) return undefined
    const refusal = (why: string): Refusal => ({ cids: left.map(({ cid }) => cid), why })
    const cache = await this.#cache(signal)
    if ('obstacle' in cache) return refusal(`Kubo does not overwrite blocks ${cache.obstacle}`)
    for (let round = 0; round < MAX_EVICTIONS && left.length > 0; round++) {
      await this.#evict(cache.keys, signal)
      left = await this.#write(left, signal)
    }
    return left.length === 0 ? undefined : refusal('Kubo has not overwritten it')
  }

  /** Returns the blocks that are still bad: Kubo also reports success for a write that it has skipped. */
  async #write(blocks: readonly CidBlock[], signal: AbortSignal): Promise<readonly CidBlock[]> {
    // Kubo stores blocks by their hash alone. As raw blocks, it need not be able to decode them.
    const asRaw = async function* () {
      for (const { cid, data } of blocks) yield { cid: CID.createV1(raw.code, cid.multihash).toString(), data }
    }
    await blockPut(this.#deps.rpc, asRaw(), { signal })
    const left: CidBlock[] = []
    for (const block of blocks) {
      if (!((await inspect(this.#deps, block.cid, signal)) instanceof Uint8Array)) left.push(block)
    }
    return left
  }

  /** The size of the cache, or why an eviction would not help. */
  async #cache(signal: AbortSignal): Promise<{ keys: number } | { obstacle: string }> {
    const { rpc, release, timeoutMs } = this.#deps
    if (!(await release.abilities({ signal })).writesThrough) return { obstacle: 'before release 0.33' }
    using deadline = rpc.deadline('config/show', timeoutMs, signal)
    const { Datastore } = await rpc.json(kuboConfig, { path: 'config/show', deadline, kind: 'short' })
    const keys = Datastore.BlockKeyCacheSize ?? DEFAULT_CACHE_KEYS
    if (Datastore.WriteThrough === false) return { obstacle: 'while Datastore.WriteThrough is false' }
    if (keys > MAX_CACHE_KEYS) return { obstacle: `while Datastore.BlockKeyCacheSize is above ${MAX_CACHE_KEYS}` }
    // The filter answers lookups of absent keys before they reach the cache.
    if (keys > 0 && Datastore.BloomFilterSize)
      return { obstacle: 'while Datastore.BloomFilterSize is set, unless Datastore.BlockKeyCacheSize is 0' }
    return { keys }
  }

  /** Looks up absent blocks. Each is asked for twice, since the cache (2Q) keeps keys that were used again apart. */
  async #evict(keys: number, signal: AbortSignal): Promise<void> {
    const { rpc, timeoutMs } = this.#deps
    const path = 'refs?offline=true'
    for (let done = 0; done < keys; done += KEYS_PER_REQUEST) {
      const digests = randomBytes(32 * KEYS_PER_REQUEST).toString('hex')
      const lines = digests.replace(/.{64}/g, `${CID_PREFIX}$&\n`.repeat(2))
      using deadline = rpc.deadline(path, timeoutMs, signal)
      await rpc.bytes({ path, deadline, kind: 'long', body: fileBody(Buffer.from(lines)) })
    }
  }
}
