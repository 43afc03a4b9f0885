import { node, rawBlock } from '@cluster/ipfs-connector/testing'
import { SeededRandom } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { collect, packBytes, spyOnFiles, stored, tempFolder } from './nodes.ts'
import { crash, type Moment, watch, writeFiles } from './power-cut.ts'
import { type Dag, expectToSurvive, NO_LIMIT, type Promised } from './survival.ts'

vi.mock('node:fs/promises', async (original) => (await import('./power-cut.ts')).observed(await original()))

it('a crash at any step of storing, pinning and collecting loses nothing that was acknowledged', async () => {
  const dagOf = (name: string): Dag => {
    const leaves = Array.from({ length: 6 }, (_, i) => rawBlock(`${name} ${i}`.padEnd(700)))
    const root = node(Object.fromEntries(leaves.map((leaf, i) => [`${i}`, leaf])))
    return { root: root.cid, blocks: [...leaves, root] }
  }
  const [kept, unpinned, fetched, added] = [dagOf('kept'), dagOf('unpinned'), dagOf('fetched'), dagOf('added')]
  const folder = await tempFolder()
  const moments: [Moment, Promised][] = []
  let promised: Promised = { blocks: [], pins: [] }
  {
    using _ = watch(folder, (moment) => moments.push([moment, promised]))
    const acknowledge = (now: Promised) => {
      promised = now
      const [last] = moments.at(-1) ?? []
      if (last !== undefined) moments.push([last, now])
    }
    const repo = await Repo.open(folder, NO_LIMIT, undefined, { packBytes: 4_000 })
    for (const [i, block] of kept.blocks.entries())
      await repo.put([block, ...unpinned.blocks.slice(i, i + 1)].map(stored))
    await repo.sync()
    acknowledge({ blocks: [...kept.blocks, ...unpinned.blocks], pins: [] })
    await Promise.all([repo.putPin(kept.root, -1), repo.putPin(unpinned.root, -1)])
    acknowledge({ blocks: [], pins: [kept, unpinned] })
    for (const block of fetched.blocks) await repo.put([stored(block)])
    await repo.putPin(fetched.root, -1)
    acknowledge({ blocks: [], pins: [kept, fetched] })
    await repo.removePin(unpinned.root)
    expect(await collect(repo)).toBe(unpinned.blocks.length)
    await repo.put([...added.blocks, ...unpinned.blocks].map(stored))
    await repo.sync()
    acknowledge({ blocks: [...added.blocks, ...unpinned.blocks], pins: [kept, fetched] })
    await repo.close()
  }
  const steps = new Set(moments.map(([{ step }]) => step.split(' ')[0]))
  expect(steps).toEqual(new Set(['create', 'writev', 'datasync', 'sync', 'database', 'delete']))
  const dags = [kept, unpinned, fetched, added]
  await expectToSurvive(moments, { all: dags.flatMap(({ blocks }) => blocks), dags }, async (repo, _, copy) => {
    for (const { root } of dags) await repo.removePin(root)
    await collect(repo)
    expect([repo.size, await packBytes(copy)]).toEqual([0, 0])
  })
})

it('a crash loses nothing that was acknowledged if blocks are appended during each fsync', async () => {
  const dags = ['a', 'b', 'c', 'd'].map((name): Dag => {
    const block = rawBlock(name.padEnd(700))
    return { root: block.cid, blocks: [block] }
  })
  const all = dags.flatMap(({ blocks }) => blocks)
  const folder = await tempFolder()
  const moments: [Moment, Promised][] = []
  let promised: Promised = { blocks: [], pins: [] }
  {
    const datasync = await spyOnFiles('datasync')
    using _ = watch(folder, (moment) => moments.push([moment, promised]))
    const repo = await Repo.open(folder, NO_LIMIT)
    await repo.put(all.slice(0, 1).map(stored))
    for (const [i, dag] of dags.entries()) {
      datasync.mockImplementationOnce(() => repo.put(all.slice(i + 1, i + 2).map(stored)))
      // A sync alone does not write the index, so its blocks must lie beyond the length that the last pin has written.
      const isPinned = i % 2 === 0
      await (isPinned ? repo.putPin(dag.root, -1) : repo.sync())
      promised = { blocks: all.slice(0, i + 1), pins: isPinned ? [...promised.pins, dag] : promised.pins }
      const [last] = moments.at(-1) ?? []
      if (last !== undefined) moments.push([last, promised])
    }
    await repo.close()
  }
  await expectToSurvive(moments, { all, dags }, async () => {})
})

it('a block that survived a kill in the page cache is made durable before a pin relies on it', async () => {
  const folder = await tempFolder()
  const block = rawBlock('unsynced')
  let last: Moment | undefined
  const first = await Repo.open(folder, NO_LIMIT)
  {
    using _ = watch(folder, (moment) => (last = moment))
    await first.put([stored(block)])
  }
  await first.close()
  const killed = await tempFolder()
  if (last !== undefined) writeFiles(crash(last, 'kill', new SeededRandom(1)), killed)
  const steps: string[] = []
  using _ = watch(killed, ({ step }) => steps.push(step.split(' ')[0] ?? ''))
  const repo = await Repo.open(killed, NO_LIMIT)
  expect(await repo.has(stored(block).key)).toBe(true)
  await repo.close()
  expect(steps).toEqual(['datasync', 'sync', 'sync', 'database'])
})
