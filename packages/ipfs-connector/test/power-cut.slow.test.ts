import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import type { Block } from '@cluster/interface'
import { node, rawBlock } from '@cluster/ipfs-connector/testing'
import { eventually, MemoryLogger, SeededRandom } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { ALL, format1Folder, LARGE, SMALL } from './format-1.ts'
import { collect, packBytes, stored, tempFolder } from './nodes.ts'
import { CRASHES, crash, type Moment, watch, writeFiles } from './power-cut.ts'

vi.mock('node:fs/promises', async (original) => (await import('./power-cut.ts')).observed(await original()))

const NO_LIMIT = Number.MAX_SAFE_INTEGER

interface Dag {
  readonly root: string
  readonly blocks: readonly Block[]
}

/** What had been acknowledged at a moment. */
interface Promised {
  readonly blocks: readonly Block[]
  readonly pins: readonly Dag[]
}

/** Opens the repository after each kind of crash at each moment. `all` and `dags` are all that it can have. */
async function expectToSurvive(
  moments: readonly (readonly [Moment, Promised])[],
  { all, dags }: { all: readonly Block[]; dags: readonly Dag[] },
  then: (repo: Repo, log: MemoryLogger, folder: string) => Promise<void>,
): Promise<void> {
  const folder = join(await tempFolder(), 'repo')
  const random = new SeededRandom(1)
  const tried = new Map<string, Promised>()
  for (const [i, [moment, promised]] of moments.entries()) {
    for (const kind of CRASHES) {
      const where = `${kind} after step ${i}, ${moment.step}`
      const files = crash(moment, kind, random)
      const state = [...files].map(([path, bytes]) => `${path} ${crc32(bytes)}`).join()
      if (tried.get(state) === promised) continue
      tried.set(state, promised)
      writeFiles(files, folder)
      const damages: string[] = []
      const log = new MemoryLogger()
      const repo = await Repo.open(folder, NO_LIMIT, (why) => damages.push(why), { log })
      const present = new Set<string>()
      let size = 0
      for (const block of all) {
        if (!(await repo.has(stored(block).key))) continue
        expect((await repo.get(stored(block).key))?.length, where).toBe(block.data.length)
        present.add(block.cid)
        size += block.data.length
      }
      const needed = [...promised.blocks]
      for (const dag of dags) {
        const pin = await repo.pin(dag.root)
        if (promised.pins.includes(dag)) expect(pin, where).toMatchObject({ isSuspect: false })
        if (pin !== undefined) needed.push(...dag.blocks)
      }
      const lost = needed.map(({ cid }) => cid).filter((cid) => !present.has(cid))
      expect({ lost, damages, size: repo.size }, where).toEqual({ lost: [], damages: [], size })
      await then(repo, log, folder)
      await repo.close()
      await rm(folder, { recursive: true })
    }
  }
}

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

it('a crash at any step of the migration, or of the way back, loses nothing, and the migration resumes', async () => {
  const folder = join(await format1Folder(), 'repo')
  const moments: [Moment, Promised][] = []
  const dags = [LARGE, SMALL]
  const promised = { blocks: ALL, pins: dags }
  const migrated = (log: MemoryLogger) =>
    eventually(() => log.lines.some(({ text }) => text.startsWith('migrated')) || log.lines.length === 0)
  {
    using _ = watch(folder, (moment) => moments.push([moment, promised]))
    const log = new MemoryLogger()
    const repo = await Repo.open(folder, NO_LIMIT, undefined, { log })
    await migrated(log)
    await repo.close()
    await Repo.downgrade(folder, () => {})
  }
  expect(moments.map(([{ step }]) => step)).toContain('truncate 00000001.pack')
  await expectToSurvive(moments, { all: ALL, dags }, async (repo, log, copy) => {
    await migrated(log)
    expect(await packBytes(copy)).toBeGreaterThan(repo.size)
  })
})
