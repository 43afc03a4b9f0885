import { randomBytes } from 'node:crypto'
import { type BlockDisk, type CidBlock, inspect, keyOf, type ReplaceFailure } from '@cluster/connector-kit'
import { unlessAborted } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as z from 'zod'
import { BlockWriter } from './blocks.ts'
import { fileBody } from './dag-import.ts'
import type { Release } from './release.ts'
import type { KuboRpc } from './rpc.ts'

const DEFAULT_CACHE_KEYS = 65_536
/** Evicting every entry from a cache of this size takes Kubo about a minute. */
const MAX_CACHE_KEYS = 2 ** 20
const KEYS_PER_REQUEST = 1_024
/**
 * Maximum attempts to evict a block's key from Kubo's cache. One may not be enough: if another client of Kubo reads the block
 * before it is overwritten, the key is cached again.
 */
const MAX_EVICTIONS = 3
/** Prefix of a base16 CIDv1 (raw, sha2-256), up to the digest. */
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
 * Overwrites corrupt blocks in place (docs/internals/integrity.md#repairs). Deleting them first with
 * `block/rm` is not an option. That command walks every pin, and no content can be added or pinned meanwhile. It also
 * hangs on unavailable blocks during that walk, and cannot be cancelled while it waits for its lock.
 *
 * Kubo does not write a block whose key is in its block key cache, and reading the corrupt block has put the key there.
 * No command clears that cache, so this class evicts the key by looking up other keys. Lookups take no lock and store
 * nothing.
 */
export class Overwriter {
  readonly #deps: OverwriterDeps
  #idle: Promise<unknown> = Promise.resolve()
  /** The keys that the running call is evicting. */
  readonly #evicting = new Set<string>()

  constructor(deps: OverwriterDeps) {
    this.#deps = deps
  }

  /**
   * Overwrites the given blocks. Concurrent calls run one at a time, so that the queued calls benefit from the cache
   * eviction done by an earlier call.
   */
  overwrite(blocks: readonly CidBlock[], signal: AbortSignal): Promise<ReplaceFailure | undefined> {
    const result = this.#idle.then(() => this.#overwrite(blocks, signal)).finally(() => this.#evicting.clear())
    this.#idle = Promise.allSettled([result])
    return unlessAborted(result, signal)
  }

  /** Whether a block is bad and about to be overwritten. Nothing may read it, which would put its key back in the cache. */
  isReplacing(cid: CID): boolean {
    return this.#evicting.size > 0 && this.#evicting.has(keyOf(cid))
  }

  async untilReplaced(cid: CID, signal: AbortSignal | undefined): Promise<void> {
    while (this.isReplacing(cid)) await unlessAborted(this.#idle, signal)
  }

  async #overwrite(blocks: readonly CidBlock[], signal: AbortSignal): Promise<ReplaceFailure | undefined> {
    signal.throwIfAborted()
    let remaining = await this.#write(blocks, signal)
    if (remaining.length === 0) return undefined
    for (const { cid } of remaining) this.#evicting.add(keyOf(cid))
    const failure = (why: string): ReplaceFailure => ({ cids: remaining.map(({ cid }) => cid), why })
    const cache = await this.#cache(signal)
    if ('obstacle' in cache) return failure(`Kubo does not overwrite blocks ${cache.obstacle}`)
    for (let round = 0; round < MAX_EVICTIONS && remaining.length > 0; round++) {
      await this.#evict(cache.keys, signal)
      remaining = await this.#write(remaining, signal)
    }
    return remaining.length === 0 ? undefined : failure('Kubo did not overwrite it')
  }

  /**
   * Writes the blocks and returns those that are still bad afterwards. Kubo reports success even for writes that it
   * skipped.
   */
  async #write(blocks: readonly CidBlock[], signal: AbortSignal): Promise<readonly CidBlock[]> {
    // Kubo stores blocks by hash alone. Sending them as raw blocks means that Kubo need not decode them.
    const asRaw = async function* () {
      for (const { cid, data } of blocks) yield { cid: CID.createV1(raw.code, cid.multihash).toString(), data }
    }
    await new BlockWriter(this.#deps.rpc).put(asRaw(), { signal })
    const remaining: CidBlock[] = []
    for (const block of blocks) {
      if (!((await inspect(this.#deps, block.cid, signal)) instanceof Uint8Array)) remaining.push(block)
    }
    return remaining
  }

  /** Returns the size of Kubo's block key cache, or the reason why evicting keys would not allow an overwrite. */
  async #cache(signal: AbortSignal): Promise<{ keys: number } | { obstacle: string }> {
    const { rpc, release, timeoutMs } = this.#deps
    if (!(await release.capabilities({ signal })).writesThrough) return { obstacle: 'before release 0.33' }
    using deadline = rpc.deadline('config/show', timeoutMs, signal)
    const { Datastore } = await rpc.json(kuboConfig, { path: 'config/show', deadline, kind: 'short' })
    const keys = Datastore.BlockKeyCacheSize ?? DEFAULT_CACHE_KEYS
    if (Datastore.WriteThrough === false) return { obstacle: 'while Datastore.WriteThrough is false' }
    if (keys > MAX_CACHE_KEYS) return { obstacle: `while Datastore.BlockKeyCacheSize is above ${MAX_CACHE_KEYS}` }
    // With a Bloom filter, lookups of absent keys never reach the cache, so they cannot evict anything.
    if (keys > 0 && Datastore.BloomFilterSize)
      return { obstacle: 'while Datastore.BloomFilterSize is set, unless Datastore.BlockKeyCacheSize is 0' }
    return { keys }
  }

  /**
   * Flushes Kubo's block key cache by looking up nonexistent blocks. Each is requested twice, because the cache (2Q)
   * keeps keys that were used more than once in a separate queue, which must be flushed too.
   */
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
