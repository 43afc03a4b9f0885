import { hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { ALL, account } from '@cluster/account-service/harness'
import type { Body, BucketApi, ChooseParts, ObjectName, Quota, Scope } from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
import { DagIpfs } from '@cluster/replica/harness'
import { expect } from 'vitest'
import { Peers } from '../history/peers.ts'

export const BUCKET = 'photos'
export const CHUNK = 256 * 1_024
export const GRACE_MS = 8_000

type Content = string | Uint8Array

export const named = (key: string): ObjectName => ({ bucket: BUCKET, key })

/** No two chunks are equal. */
export function bytesOf(size: number, seed: string): Buffer {
  const bytes = Buffer.alloc(size)
  for (let at = 0; at < size; at += CHUNK) bytes.write(`${seed} ${at}`, at)
  return bytes
}

export const bodyOf = (content: Content): Body => ({
  chunks: ReadableStream.from([Buffer.from(content)]),
  size: content.length,
  digests: () => ({ etag: hash('md5', content) }),
})

/** For a write that must be refused before its body is read. */
export const unread = (size?: number): Body => ({
  chunks: { [Symbol.asyncIterator]: () => expect.unreachable('the body is read') },
  size,
  digests: () => expect.unreachable(),
})

export const everyPart: ChooseParts = (_, parts) => ({ parts, etag: `joined-${parts.length}` })

interface SiteOptions {
  readonly count?: number
  readonly quota?: Quota
  readonly cluster?: Partial<ClusterSettings>
}

/** Peers with real raft in virtual time, whose account `alice` has one bucket. */
export async function startSite({ count = 3, quota = {}, cluster = {} }: SiteOptions = {}) {
  const nodes: DagIpfs[] = []
  const prepare = ({ disks }: Peers) => {
    nodes.push(...disks.map(({ ipfs }) => new DagIpfs(ipfs)))
    for (const node of nodes) node.connectTo(nodes)
  }
  const peers = await Peers.start(count, { gracePeriodMs: GRACE_MS }, { cluster, prepare })
  const run = peers.run.bind(peers)
  const via = (index: number, scopes: readonly Scope[] = ALL): BucketApi =>
    peers.at(index).cluster.viewOf('alice', scopes).buckets
  await run(peers.at(0).cluster.accounts.finalizeUpgrade())
  await run(account(peers.at(0).cluster, 'alice', quota))
  await run(via(0).create(BUCKET))
  const last = count - 1
  return {
    peers,
    nodes,
    run,
    via,
    put: (key: string, content: Content, options?: Parameters<BucketApi['put']>[2]) =>
      run(via(0).put(named(key), bodyOf(content), options)),
    /** Reads through another peer than `put` writes through. */
    get: (key: string, index = last) =>
      run(
        via(index)
          .object(named(key))
          .then((object) => buffer(via(index).read(object, undefined))),
      ),
    keys: async () => (await run(via(last).objects(BUCKET, {}))).items.map(({ key }) => key),
    usage: async () => (await run(peers.at(0).cluster.accounts.get('alice'))).usage,
    holdersOf: (cid: string) => nodes.flatMap((node, index) => (node.has(cid) ? [index] : [])),
  }
}

export type Site = Awaited<ReturnType<typeof startSite>>

/** The CID that `add --cid-version 1` gives. */
export async function cidOfAdd({ peers, run }: Site, content: Content): Promise<string | undefined> {
  const outputs = peers.at(0).cluster.add({ path: 'file', content }, { cidVersion: 1, noPin: true })
  return (await run(Array.fromAsync(outputs))).at(-1)?.cid
}

/** The code of each failure, or `done`. */
export const outcomesOf = (writes: readonly Promise<unknown>[]): Promise<string[]> =>
  Promise.all(
    writes.map((write) =>
      write.then(
        () => 'done',
        ({ code }) => code,
      ),
    ),
  )
