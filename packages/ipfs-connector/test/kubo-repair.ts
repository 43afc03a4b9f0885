import { type Block, pinOf, type ReplicaSource } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { node, rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { Kubo } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { expect } from 'vitest'
import { blockOf } from './dag-content.ts'

/** Fails the test if a call gets stuck waiting for one of Kubo's locks. */
export const withTimeout = () => ({ signal: AbortSignal.timeout(20_000) })
/**
 * A repair must flush Kubo's block key cache. With a cache this small, the flush takes only milliseconds. The
 * end-to-end `verify` test covers Kubo's default cache size.
 */
export const SMALL_CACHE = { BlockKeyCacheSize: 1_024 }

export const zeroed = (bytes: Buffer) => Buffer.alloc(bytes.length)

export async function open(config: Record<string, object>) {
  const daemon = await Kubo.start({ config })
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: daemon.api }) })
  const call = async (path: string, data?: Uint8Array): Promise<string> => {
    const body = new FormData()
    if (data !== undefined) body.append('file', new Blob([Uint8Array.from(data)]))
    const answer = await fetch(`${daemon.url}/${path}`, { method: 'POST', ...(data && { body }), ...withTimeout() })
    const text = await answer.text()
    expect(answer.status, text).toBe(200)
    return text
  }
  return {
    daemon,
    kubo,
    call,
    /** Stores the blocks, and pins the last one. */
    async pinned(...blocks: Block[]): Promise<string> {
      const root = blocks.at(-1)?.cid ?? ''
      await kubo.blockPut(stream(blocks), withTimeout())
      await kubo.pin(pinOf(root), withTimeout())
      return root
    },
    check: (root: string) => kubo.readBack(pinOf(root), { isWhole: true, ...withTimeout() }),
    repair: (root: string, copiesOf: ReplicaSource) =>
      kubo.readBack(pinOf(root), { isWhole: true, copiesOf, ...withTimeout() }),
    pins: async () => (await call('pin/ls?type=recursive&names=true&stream=true')).split('\n').toSorted(),
    async close() {
      await kubo.stop()
      await daemon[Symbol.asyncDispose]()
    },
  }
}
export type Node = Awaited<ReturnType<typeof open>>

/** A dag-pb root with a dag-pb leaf, a raw leaf and a dag-cbor node as children. */
export function mixed(seed: string) {
  const below = rawBlock(`${seed} below`)
  const raw = rawBlock(`${seed} raw`)
  const pb = node({ [seed]: below })
  const cbor = blockOf(dagCbor.code, dagCbor.encode({ seed, below: CID.parse(below.cid) }))
  const root = node({ a: pb, b: raw, c: cbor })
  return { raw, pb, cbor, root, blocks: [below, raw, pb, cbor, root] }
}
