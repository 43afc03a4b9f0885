import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AddSource, PinType, pinOf } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import { encodePinRecord } from '@cluster/pinset'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { formatOperation } from '../../../peer-kit/src/operation.ts'
import { defaultHistorySettings } from '../../../peer-kit/src/settings/history.ts'
import { migrateTrash } from '../../../replica/src/history/former-trash.ts'
import { History } from '../../../replica/src/history/history.ts'
import { levelHistoryStores, plansIn } from '../../../replica/src/history/stores.ts'
import { cidOf } from '../../../replica/test/support/cids.ts'
import { DagIpfs } from '../../../replica/test/support/dag-ipfs.ts'
import { FakeIpfs } from '../../../replica/test/support/fake-ipfs.ts'
import { addOptions } from '../../../replica/test/support/uploads.ts'
import { AutoGc } from '../../src/holds/index.ts'
import { ALL, flat, once } from '../accounts/support.ts'
import { now, pass, reaches, run, until, virtualPeer } from '../support/virtual-peer.ts'

const GRACE_MS = 8_000
const settings = { ...defaultHistorySettings, gracePeriodMs: GRACE_MS }
const [a, b, c] = [cidOf('a'), cidOf('b'), cidOf('c')]

describe('a data directory', () => {
  async function folder() {
    const path = await mkdtemp(join(tmpdir(), 'deadline-'))
    onTestFinished(() => rm(path, { recursive: true }))
    const historyPath = join(path, 'history')
    const clock = new VirtualClock()
    const logger = new MemoryLogger()
    const write = async (store: string, records: Record<string, string>) => {
      await using level = await levelHistoryStores(store).open(() => {})
      for (const [key, value] of Object.entries(records)) await level.put(Buffer.from(key), Buffer.from(value))
    }
    const start = async <T>(work: (autoGc: AutoGc, history: History) => Promise<T>) => {
      await migrateTrash({ path, historyPath }, { settings, clock, logger })
      const history = await History.open({ stores: levelHistoryStores(historyPath), settings, clock, logger })
      const ipfs = Object.assign(new FakeIpfs(), { blockSizes: async () => [1] })
      const deps = { history, ipfs, clock, logger, steadyClock: clock, gracePeriodMs: GRACE_MS }
      const autoGc = await AutoGc.open({ ...deps, state: { get: async () => undefined } })
      return work(autoGc, history).finally(() => history.close())
    }
    /** The files of release 1.2.0, which has run for 100 s: `c` is held for undo, and `a` and `b` are in the trash. */
    const writeFormer = async ({ isComplete }: { isComplete: boolean }) => {
      await write(historyPath, { [`h${c}`]: `7 0123456789ab ${clock.now() + 500} -1 ${PinType.data} 0` })
      await write(join(path, 'trash'), { '!': '{"now":100000}', [a]: '99000', [b]: 'garbled' })
      if (isComplete) await mkdir(join(plansIn(historyPath), 'trash-is-complete'), { recursive: true })
    }
    return { path, clock, start, writeFormer }
  }

  const spared = async (autoGc: AutoGc) => {
    autoGc.beginCollection('automatic', {})
    return (await Array.fromAsync(autoGc.list())).flat().map(({ root }) => root)
  }

  it('counts the period from a removal that its peer has missed, but believes no other earlier time', async () => {
    const { clock, start } = await folder()
    await start(async (_, history) => history.opened(0))
    const stoppedAt = clock.now()
    await clock.advance(3 * GRACE_MS)
    const deadlines = await start(async (_, history) =>
      [stoppedAt + 1_000, stoppedAt - 1_000].map((time, i) => {
        const cid = cidOf(`removed ${i}`)
        const operation = formatOperation({ id: '0123456789ab', command: 'unpin', user: '', time, hasGrace: false })
        const write = { index: i + 1, term: 1, cid, key: cidToBytes(cid), value: undefined, pin: undefined, operation }
        history.record(write, encodePinRecord(pinOf(cid)))
        return history.gracePeriods.get(cid)?.until
      }),
    )
    expect(deadlines).toEqual([stoppedAt + 1_000 + GRACE_MS, clock.now() + GRACE_MS])
  })

  it('of release 1.2.0 keeps each root for as long as that release would have', async () => {
    const { path, clock, start, writeFormer } = await folder()
    await writeFormer({ isComplete: true })
    const leftMs = async (_: AutoGc, { gracePeriods }: History) =>
      [a, b, c].map((cid) => (gracePeriods.get(cid)?.until ?? 0) - clock.now())
    for (const _ of [1, 2]) expect(await start(leftMs)).toEqual([GRACE_MS - 1_000, GRACE_MS, GRACE_MS + 500])
    expect(await start(async (_, history) => [a, c].map((cid) => history.grace.isInGracePeriod(cid)))).toEqual([
      false,
      true,
    ])
    expect((await start(spared)).sort()).toEqual([a, b, c].sort())
    expect(existsSync(join(path, 'trash'))).toBe(false)
  })

  it('whose trash another release has not kept is not collected for one period', async () => {
    const { start, writeFormer } = await folder()
    await writeFormer({ isComplete: false })
    await expect(start(spared)).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
  })
})

it('seven versions, one in each grace period, need room for nine, and the history has the deadline of each', async () => {
  const ipfs = new FakeIpfs()
  const node = new DagIpfs(ipfs)
  const { cluster } = await virtualPeer({ ipfs, settings: { cluster: { autoGc: true, history: settings } } })
  const admin = cluster.viewOf('admin', ALL)
  const copies: number[] = []
  const cids: string[] = []
  for (let night = 0; night < 13; night++) {
    const endOfNight = now() + GRACE_MS
    const source: AddSource = { type: 'file', path: 'backup', content: once(`night ${night}`) }
    const upload = cluster.add(ReadableStream.from([source]), addOptions({ name: 'docs', keep: 7 }))
    const { cid = '', version = '' } = (await run(Array.fromAsync(upload))).at(-1) ?? {}
    cids.push(cid)
    copies.push(cids.filter((each) => node.has(each)).length)
    await reaches(admin, version, 'pinned')
    await pass(endOfNight - now())
  }
  expect(Math.max(...copies)).toBe(9)
  const [newest] = await cluster.operations()
  await run(flat(cluster.undo(newest?.operation ?? '')))
  await until(async () => expect(await cluster.operations()).toMatchObject({ 0: { isUndone: true } }))
})
