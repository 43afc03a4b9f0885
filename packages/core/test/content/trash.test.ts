import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { trashFolder } from '../../src/node/trash-folder.ts'
import { Trash } from '../../src/replication/retention/index.ts'
import { levelHistoryStores, memoryHistoryStores } from '../../src/storage/history/stores.ts'
import { cidOf } from '../support/cids.ts'
import { completeFake } from '../support/connector.ts'
import { FakeIpfs } from '../support/fake-ipfs.ts'

const [a, b] = [cidOf('a'), cidOf('b')]

function setup(repoSize = 0n) {
  const ipfs = Object.assign(new FakeIpfs(), { repo: { repoSize, storageMax: 1n } })
  const clock = { ms: 0, monotonic: () => clock.ms }
  const store = memoryHistoryStores()
  return {
    clock,
    store,
    open: (opened: Pick<typeof store, 'open'> = store) =>
      Trash.open({ store: opened, ipfs: completeFake(ipfs), clock, gracePeriodMs: 800, logger: new MemoryLogger() }),
  }
}

const spared = async (trash: Trash) => Array.fromAsync(trash.beginCollection({ isAutomatic: true }).spare?.() ?? [])

it.each(['stops', 'crashes'])('adds up the running time of a peer that often %s, without its downtime', async (how) => {
  const { clock, open } = setup()
  let trash = await open()
  trash.add(a)
  await trash.whenSaved(a)
  for (let run = 0; run < 3; run++) {
    expect([await trash.isDue({}), await spared(trash)]).toEqual([false, [a]])
    clock.ms += 300
    await (how === 'stops' ? trash.stop() : trash.isDue({}))
    clock.ms += 1_000_000
    trash = await open()
  }
  expect([await trash.isDue({}), await spared(trash)]).toEqual([true, []])
})

it('spares everything for one period if the repository is older than the trash', async () => {
  const { clock, open } = setup(1n)
  await open()
  const trash = await open()
  clock.ms = 799
  await expect(spared(trash)).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
  clock.ms = 800
  expect([await trash.isDue({}), await spared(trash)]).toEqual([true, []])
  await trash.beginCollection({ isAutomatic: true }).end()
  expect(await trash.isDue({})).toBe(false)
})

it('gives a new period to a root that is removed again during a collection', async () => {
  const { clock, open } = setup()
  const trash = await open()
  for (const cid of [a, b]) trash.add(cid)
  await trash.whenSaved(a)
  clock.ms = 900
  const { spare, end } = trash.beginCollection({ isAutomatic: true })
  trash.add(a)
  expect(await Array.fromAsync(spare?.() ?? [])).toEqual([a])
  await end()
  expect(await spared(trash)).toEqual([a])
})

it('reports a failed write, and makes up for it', async () => {
  const { store, open } = setup()
  const trash = await open()
  vi.spyOn(await store.open(() => {}), 'batch').mockImplementationOnce(() => {
    throw new Error('no space')
  })
  trash.add(a)
  await expect(trash.whenSaved(a)).rejects.toMatchObject({ code: 'DISK_FAILED' })
  await trash.whenSaved(a)
  expect(await spared(await open())).toEqual([a])
})

it('survives a restart, but spares everything after a run of a release without a trash', async () => {
  const path = await mkdtemp(join(tmpdir(), 'trash-'))
  onTestFinished(() => rm(path, { recursive: true }))
  const historyPath = join(path, 'history')
  const { open } = setup(1n)
  const openHistory = async () => (await levelHistoryStores(historyPath).open(() => {})).close()
  const run = async <T>(work: (trash: Trash) => Promise<T>) => {
    const store = trashFolder({ path, historyPath })
    await openHistory()
    const trash = await open(store)
    return work(trash).finally(() => trash.stop())
  }
  await run(async (trash) => {
    await trash.beginCollection({ isAutomatic: false }).end()
    trash.add(a)
  })
  expect(await run(spared)).toEqual([a])
  await openHistory()
  await expect(run(spared)).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
})
