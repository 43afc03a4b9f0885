import { MemoryFolder } from '@cluster/consensus-raft'
import { type BulkChange, pinOf } from '@cluster/interface'
import { defaultHistorySettings, type HistorySettings } from '@cluster/peer-kit'
import { MemoryLedger, memoryHistoryStores } from '@cluster/replica'
import { cidOf, FakeIpfs, flat, MemoryFiles } from '@cluster/testkit'
import { clockOffBy, now, pass, run, until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const YEAR = 365 * DAY
const [a, b] = [cidOf('a'), cidOf('b')]

/** A peer that has pinned `a` and `b`, and whose system clock can be set. `now()` is the true time. */
async function machine(history: Partial<HistorySettings> = {}) {
  const off = { ms: 0 }
  const ipfs = new FakeIpfs()
  const disks = {
    ipfs,
    raftFolder: new MemoryFolder(),
    history: memoryHistoryStores(),
    ledger: new MemoryLedger(),
    files: new MemoryFiles(),
  }
  const start = (changed?: Partial<HistorySettings>) => {
    const settings = { cluster: { history: { ...defaultHistorySettings, gracePeriodMs: DAY, ...history, ...changed } } }
    return virtualPeer({ ...disks, clock: clockOffBy(off), settings })
  }
  let peer = await start()
  for (const cid of [a, b]) await run(peer.cluster.pin(pinOf(cid)))
  await until(() => ipfs.pinned.size === 2)
  const entries = () => run(flat(peer.cluster.history()))
  return {
    entries,
    pinned: () => [a, b].filter((cid) => ipfs.pinned.has(cid)),
    /** Returns the true time. A running peer notices the change within a minute. */
    async setClock(ms: number, { restarts = false, changed = {} } = {}): Promise<number> {
      if (restarts) await run(peer.stop())
      off.ms = ms
      if (restarts) peer = await start(changed)
      return now()
    },
    /** Returns the true time. */
    async remove(cid: string): Promise<number> {
      await run(flat(peer.cluster.bulk(ReadableStream.from<BulkChange>([{ type: 'unpin', cid }]))))
      return now()
    },
    deadlineOf: async (cid: string) => (await entries()).find(({ pin }) => pin.cid === cid)?.heldUntil,
  }
}

const within = (ms: number, from: number) => expect.toSatisfy((at: number) => at > from - 1_000 && at <= from + ms)

describe.each([false, true])('a grace period (with restarts: %s)', (restarts) => {
  it('that began with the clock a year ahead lasts one period from the correction', async () => {
    const { setClock, remove, deadlineOf, pinned } = await machine()
    const removedAt = await remove(a)
    await setClock(YEAR, { restarts })
    await remove(b)
    await pass(3 * MINUTE)
    const correctedAt = await setClock(0, { restarts })
    await pass(3 * MINUTE)
    const deadlines = [await deadlineOf(a), await deadlineOf(b)]
    expect(deadlines).toEqual([within(0, removedAt + DAY), within(MINUTE, correctedAt + DAY)])
    await setClock(0, { restarts })
    await pass(MINUTE)
    expect([await deadlineOf(a), await deadlineOf(b)]).toEqual(deadlines)
    expect(pinned()).toEqual([a, b])
  })

  it('loses nothing to a clock that was a year behind', async () => {
    const { setClock, remove, deadlineOf, pinned } = await machine()
    const removedAt = await remove(a)
    await setClock(-YEAR, { restarts })
    await remove(b)
    await pass(3 * MINUTE)
    await setClock(0, { restarts })
    await pass(MINUTE)
    for (const cid of [a, b]) expect(await deadlineOf(cid)).toEqual(within(5_000, removedAt + DAY))
    expect(pinned()).toEqual([a, b])
  })
})

it('a shorter removal_grace_period is not taken for a wrong clock', async () => {
  const { setClock, remove, deadlineOf } = await machine({ gracePeriodMs: 30 * DAY })
  const removedAt = await remove(a)
  await setClock(0, { restarts: true, changed: { gracePeriodMs: HOUR } })
  await pass(MINUTE)
  expect(await deadlineOf(a)).toEqual(within(0, removedAt + 30 * DAY))
})

it('a lasting jump of the clock cuts no grace period short, and is believed once they are over', async () => {
  // For the expiry of pins, a jump is believed after an hour.
  const { setClock, remove, pinned } = await machine({ gracePeriodMs: HOUR + 5 * MINUTE })
  await remove(a)
  await setClock(YEAR)
  await remove(b)
  await pass(HOUR + 4 * MINUTE)
  expect(pinned()).toEqual([a, b])
  await pass(4 * MINUTE)
  expect(pinned()).toEqual([])
})

it('an entry from the future leaves the history with the next one, and no sooner', async () => {
  const { setClock, remove, entries } = await machine({ gracePeriodMs: MINUTE, retentionMs: 5 * MINUTE })
  await setClock(YEAR)
  await remove(a)
  await setClock(0)
  await remove(b)
  await pass(5 * MINUTE - 1_000)
  expect(await entries()).toHaveLength(2)
  await pass(MINUTE + 1_000)
  expect(await entries()).toHaveLength(0)
})
