import { keyOf } from '@cluster/connector-kit'
import type { IpfsConnector } from '@cluster/interface'
import { DagIpfs } from '@cluster/replica/harness'
import { unlessAborted } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { addOptions, collect, file, upload } from '@cluster/testkit'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { World } from '../support/world.ts'

/** Each directory has a bad file, so that no two of them are read at the same time. */
const FOLDERS = 6
let world: World
let path: string

beforeEach(async () => {
  world = await World.start(3)
  const nodes = [0, 1, 2].map((index) => new DagIpfs(world.peer(index).ipfs))
  await world.clock.advance(1_000)
  const sources = Array.from({ length: FOLDERS }, (_, i) => [
    { type: 'directory', path: `d/${i}` } as const,
    file(`d/${i}/bad`, `bad ${i}`),
    file(`d/${i}/good`, `intact content ${i}`),
  ]).flat()
  const adding = world.first.cluster.add(upload({ type: 'directory', path: 'd' }, ...sources), addOptions({}))
  const added = await world.run(collect(adding))
  path = `/ipfs/${added.at(-1)?.cid}`
  await world.clock.advance(1_000)
  for (const { stored, fake } of nodes) {
    for (const { name, cid = '' } of added) if (name.endsWith('bad')) stored.delete(keyOf(parseCid(cid)))
    const fromDisk = fake.blockGet
    const blockGet: IpfsConnector['blockGet'] = (cid, options) =>
      options?.isOffline ? fromDisk(cid, options) : unlessAborted(new Promise<never>(() => {}), options?.signal)
    Object.assign(fake, { blockGet })
  }
})
afterEach(() => world.stop())

async function archive(skipsUnreadable: boolean) {
  const dag = await world.first.cluster.dagAt(path)
  return Buffer.concat(await Array.fromAsync(dag.tar({ skipsUnreadable }))).toString()
}

it('marks the files that no peer has, and waits for IPFS only once', async () => {
  const tar = await world.run(archive(true), 40_000)
  expect(tar.match(/intact content/g)).toHaveLength(FOLDERS)
  expect(tar.match(/no reachable peer has an intact copy of this block\0/g)).toHaveLength(FOLDERS)
})

it('lists the entries that no peer has with their error', async () => {
  const listing = world.first.cluster.entriesAt(path, { isRecursive: true, skipsUnreadable: true })
  const entries = (await world.run(Array.fromAsync(listing), 40_000)).flat()
  expect(entries.filter(({ error }) => error).map(({ name }) => name.slice(2))).toEqual(Array(FOLDERS).fill('bad'))
})

it('names a stopped holder, which may have the blocks', async () => {
  const { id } = world.peer(2)
  world.crash(2)
  const tar = await world.run(archive(true), 70_000)
  expect(tar.split(`may have one and do not respond: ${id}\0`)).toHaveLength(FOLDERS + 1)
})

it('fails instead of marking files if no holder answers', async () => {
  const dag = await world.first.cluster.dagAt(path)
  for (const index of [1, 2]) world.crash(index)
  Object.assign(world.first.ipfs, { blockGet: () => new Promise(() => {}) })
  await expect(world.run(Array.fromAsync(dag.tar({ skipsUnreadable: true })))).rejects.toThrow('do not respond')
})

it('fails a plain archive', async () => {
  await expect(world.run(archive(false))).rejects.toMatchObject({ code: 'IPFS_FAILED' })
})
