import type { CidText } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { cidFromBytes, parseCid } from '@cluster/runtime/forms'
import * as raw from 'multiformats/codecs/raw'
import * as z from 'zod'
import type { KuboRpc } from './rpc.ts'

/** Kubo reads a block to tell its size, so a longer burst could time out on a slow disk. */
const BURST_BLOCKS = 64
const RAW_PREFIX = Uint8Array.of(1, raw.code)

const stat = z.object({ Size: z.number() })
const statPath = (cid: CidText): string => `block/stat?arg=${cid}&offline=true`

/**
 * Looks up the sizes of stored blocks. `block/stat` takes one CID, so its requests are pipelined. `refs` names the
 * missing ones among many CIDs for a fraction of that cost, and goes first while most blocks turn out to be missing.
 */
export class BlockSizes {
  readonly #rpc: KuboRpc
  readonly #timeoutMs: number
  #expectsMissing = true

  constructor(rpc: KuboRpc, timeoutMs: number) {
    this.#rpc = rpc
    this.#timeoutMs = timeoutMs
  }

  /**
   * A block that Kubo cannot read counts as missing. Kubo is not asked about one that `isCorrupt`. That has the size 0,
   * since an upload that took it for missing would rely on a write which Kubo skips.
   */
  async of(
    blocks: readonly CidText[],
    isCorrupt: (cid: CidText) => boolean,
    signal: AbortSignal | undefined,
  ): Promise<readonly (number | undefined)[]> {
    const sizes: (number | undefined)[] = []
    for (let at = 0; at < blocks.length; at += BURST_BLOCKS) {
      const cids = blocks.slice(at, at + BURST_BLOCKS).map((cid) => (isCorrupt(cid) ? undefined : rawCidOf(cid)))
      const found = await this.#lookUp(
        cids.filter((cid) => cid !== undefined),
        signal,
      )
      for (const cid of cids) sizes.push(cid === undefined ? 0 : found.get(cid))
    }
    return sizes
  }

  async #lookUp(cids: readonly CidText[], signal: AbortSignal | undefined) {
    const sizes = new Map<CidText, number | undefined>()
    let rest = cids
    const scan = (text: string) => {
      for (const [, cid = '', size] of text.matchAll(/"Key":"(\w+)","Size":(\d+)\}/g)) sizes.set(cid, Number(size))
      for (const [, cid = ''] of text.matchAll(/could not find (\w+)"/g)) sizes.set(cid, undefined)
      rest = rest.filter((cid) => !sizes.has(cid))
    }
    if (rest.length > 1 && this.#expectsMissing) scan(await this.#refs(rest, signal))
    // A single request is cheaper on a pooled connection.
    if (rest.length > 1) scan(await unlessAborted(this.#rpc.burst(rest.map(statPath)), signal))
    for (const cid of rest) sizes.set(cid, await this.#stat(cid, signal))
    this.#expectsMissing = cids.filter((cid) => sizes.get(cid) === undefined).length > cids.length / 2
    return sizes
  }

  async #refs(cids: readonly CidText[], signal: AbortSignal | undefined): Promise<string> {
    const path = `refs?arg=${cids.join('&arg=')}&offline=true`
    using deadline = this.#rpc.deadline(`refs of ${cids.length} blocks`, this.#timeoutMs, signal)
    return new TextDecoder().decode(
      await this.#rpc.bytes({ path, deadline, kind: 'short', isExpectedError: () => true }),
    )
  }

  async #stat(cid: CidText, signal: AbortSignal | undefined): Promise<number | undefined> {
    const path = statPath(cid)
    using deadline = this.#rpc.deadline(path, this.#timeoutMs, signal)
    const stats = this.#rpc.objects(stat, { path, deadline, kind: 'short', isExpectedError: () => true })
    return (await Array.fromAsync(stats)).flat()[0]?.Size
  }
}

/** Kubo names a block in this form, whatever it was asked for. */
const rawCidOf = (cid: CidText): CidText => cidFromBytes(Buffer.concat([RAW_PREFIX, parseCid(cid).multihash.bytes]))
