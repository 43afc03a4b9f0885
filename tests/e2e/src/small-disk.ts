import { spawnSync } from 'node:child_process'
import { createCipheriv, createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { encode } from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { expect } from 'vitest'
import { within } from './checks.ts'
import type { TestCluster } from './cluster.ts'
import type { Peer } from './peer.ts'
import { pin, pinnedEverywhere } from './pins.ts'

export const MB = 1_000_000
const DAG_CBOR = 0x71

/** Writes a pseudorandom file with no repeated blocks. The name determines the content. */
export async function noiseFile({ folder }: TestCluster, name: string, bytes: number): Promise<string> {
  const cipher = createCipheriv('aes-256-ctr', createHash('sha256').update(name).digest(), Buffer.alloc(16))
  await writeFile(join(folder, name), cipher.update(Buffer.alloc(bytes)))
  return join(folder, name)
}

/** Fills the disk of a directory to the last byte, as another program would. Returns the file that does it. */
export function fillDisk(folder: string): string {
  const file = join(folder, `filler-${performance.now()}`)
  const { stderr } = spawnSync('dd', ['if=/dev/zero', `of=${file}`, 'bs=64k'], { encoding: 'utf8' })
  expect(stderr).toContain('No space left')
  return file
}

interface PinStatus {
  size?: number
  allocations: string[]
  peer_map: Record<string, { status: string; error: string }>
}

export const getJson = async <T>(peer: Peer, path: string): Promise<T> =>
  JSON.parse(await (await fetch(`${peer.restUrl}${path}`)).text())

export const statusOf = (peer: Peer, cid: string): Promise<PinStatus> => getJson(peer, `/pins/${cid}`)

/**
 * Pins 30 MB on a peer with a 24 MB disk. Expects the pin to move to one of the other two peers, which have enough
 * space. The check runs twice: once with a root block that declares the content's size, and once with a root block that
 * does not. `usedBytes` measures the usage of the small disk.
 */
export async function expectOversizedPinsToMove(cluster: TestCluster, usedBytes: () => Promise<number>): Promise<void> {
  const { peers } = cluster
  const [source, small, spare] = peers
  if (source === undefined || small === undefined || spare === undefined) throw new RangeError('three peers')
  const store = async (name: string, bytes: number) =>
    (await source.ctlOk('add', '-Q', '--local', '--no-pin', await noiseFile(cluster, name, bytes))).trim()
  const onSmall = `?replication=2&user-allocations=${source.id},${small.id}`
  const alerted = (cid: string) =>
    within(15_000, peers, async () => {
      for (const peer of peers)
        expect(await getJson(peer, '/health/alerts')).toContainEqual(
          expect.objectContaining({ name: 'no_space', peer: small.id, value: expect.stringContaining(cid) }),
        )
    })
  const pinnedOn = (cid: string, holders: readonly Peer[]) =>
    within(30_000, peers, async () => {
      const { allocations, peer_map } = await statusOf(source, cid)
      expect(allocations.toSorted()).toEqual(holders.map(({ id }) => id).toSorted())
      for (const { id } of holders) expect(peer_map[id]).toMatchObject({ status: 'pinned' })
    })

  const sized = await store('sized', 30 * MB)
  await pin(source, sized, onSmall)
  await alerted(sized)
  expect(await usedBytes(), 'refused before the download').toBeLessThan(2 * MB)

  const link = encode({ content: CID.parse(await store('unsized', 30 * MB)) })
  const unsized = CID.createV1(DAG_CBOR, identity.digest(link)).toString()
  await pin(source, unsized, onSmall)
  await alerted(unsized)
  // A collection during the pin's reallocation may find no replica confirmed. The next one follows a minute later.
  await within(90_000, peers, async () => {
    expect(await usedBytes(), 'the partial blocks are released').toBeLessThan(2 * MB)
  })

  const later = await store('later', MB / 2)
  await pin(source, later)
  await pinnedEverywhere(source, later, peers)

  for (const cid of [sized, unsized]) {
    await pinnedOn(cid, [source, spare])
    await alerted(cid)
    await within(10_000, peers, async () => {
      for (const peer of peers) expect(((await statusOf(peer, cid)).size ?? 0) / MB).toBeCloseTo(30, 1)
    })
  }
  expect(await usedBytes(), 'retries do not fill the disk again').toBeLessThan(3 * MB)
}
