import { MemoryLogger } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { memoryHistoryStores } from '../../src/history/stores.ts'
import { Trash } from '../../src/retention/index.ts'
import { cidOf } from '../support/cids.ts'
import { FakeIpfs } from '../support/fake-ipfs.ts'

const [a, b] = [cidOf('a'), cidOf('b')]

function setup(repoSize = 0n) {
  const ipfs = Object.assign(new FakeIpfs(), { repo: { repoSize, storageMax: 1n } })
  const clock = { ms: 0, monotonic: () => clock.ms }
  const store = memoryHistoryStores()
  return {
    clock,
    store,
    open: () => Trash.open({ store, ipfs, clock, gracePeriodMs: 800, logger: new MemoryLogger() }),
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
