import { encode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { expect } from 'vitest'
import { within } from './checks.ts'
import type { TestCluster } from './cluster.ts'
import type { Peer } from './peer.ts'
import { addText, cidOf, pin, pinnedEverywhere, unpin } from './pins.ts'
import { noiseFile, statusOf } from './small-disk.ts'

const DAG_CBOR = 0x71
export const MARKER = 'the only copy of'

/** `lose` damages the contents of these pins on the first of two peers, whose IPFS node goes on listing them. */
export async function expectRemovalToRefetch(
  { peers }: TestCluster,
  lose: (cids: readonly string[]) => Promise<void>,
): Promise<void> {
  const [staying, leaving] = peers
  if (staying === undefined || leaving === undefined) throw new RangeError('two peers')
  const texts = [1, 2, 3].map((n) => `${MARKER} ${n}`)
  const cids = await Promise.all(texts.map((text) => addText(leaving, 'file', text)))
  for (const cid of cids) await pinnedEverywhere(leaving, cid, peers)
  await lose(cids)
  await staying.ctlOk('peers', 'rm', '--allow-one-copy', leaving.id)
  await leaving.exited()
  // Unlike `cat`, this cannot fetch from a Kubo that has outlived its peer.
  expect(await staying.ctl('verify', '--full')).toMatchObject({ code: 0 })
  expect(await Promise.all(cids.map((cid) => staying.ctlOk('cat', cid)))).toEqual(texts)
}

/** Pins content of which only a part exists, on the only peer of a cluster. Its `pin_timeout` must be short. */
export async function expectGcToKeepAPart(cluster: TestCluster, peer: Peer): Promise<void> {
  const store = async (name: string, bytes: number) =>
    (await peer.ctlOk('add', '-Q', '--wait', await noiseFile(cluster, name, bytes))).trim()
  const collect = async (...flags: string[]) => {
    const { peer_map } = JSON.parse(await peer.ctlOk('--enc=json', 'ipfs', 'gc', ...flags))
    expect(peer_map[peer.id].error).toBeUndefined()
    return peer_map[peer.id].keys.map(({ key }: { key: string }) => hashOf(key))
  }
  const [part, garbage] = [await store('part', 600_000), await store('garbage', 100)]
  // A collection would wait a minute for new uploads that are not pinned, but not once it has seen their pins.
  await collect()
  const root = encode([CID.parse(part), CID.parse(cidOf('nobody has this'))])
  const unavailable = CID.createV1(DAG_CBOR, identity.digest(root)).toString()
  await pin(peer, unavailable)
  // A running download protects its blocks by itself.
  await within(10_000, [peer], async () =>
    expect((await statusOf(peer, unavailable)).peer_map[peer.id]?.status).toBe('pin_error'),
  )
  for (const cid of [part, garbage]) await unpin(peer, cid)
  const removed: string[] = []
  const collectUntil = (cid: string, ...flags: string[]) =>
    within(10_000, [peer], async () => {
      removed.push(...(await collect(...flags)))
      expect(removed).toContain(hashOf(cid))
    })
  await collectUntil(garbage)
  expect([...removed, ...(await collect())]).not.toContain(hashOf(part))
  await collectUntil(part, '--force')
}

const hashOf = (cid: string): string => Buffer.from(CID.parse(cid).multihash.digest).toString('hex')
