import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import type { Block } from '@cluster/interface'
import { MemoryLogger, SeededRandom } from '@cluster/testkit'
import { expect } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { stored, tempFolder } from './nodes.ts'
import { CRASHES, crash, type Moment, writeFiles } from './power-cut.ts'

export const NO_LIMIT = Number.MAX_SAFE_INTEGER

export interface Dag {
  readonly root: string
  readonly blocks: readonly Block[]
}

/** What had been acknowledged at a moment. */
export interface Promised {
  readonly blocks: readonly Block[]
  readonly pins: readonly Dag[]
}

/** Opens the repository after each kind of crash at each moment. `all` and `dags` are all that it can have. */
export async function expectToSurvive(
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
