import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { AddOptions } from '@cluster/interface'
import { eventually, FakeClusterApi, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { backupStatus, keepBackups, ScheduledBackups } from '../src/backup/scheduled.ts'
import { temporaryFolder } from './folder.ts'

const HOUR_MS = 3_600_000
const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

function started(more: { isPinned?: boolean; folder?: string } = {}) {
  const folder = more.folder ?? join(temporaryFolder(), 'backups')
  const clock = new VirtualClock(Date.UTC(2026, 11, 20, 10))
  const logger = new MemoryLogger()
  const control = new AbortController()
  const cluster = Object.assign(new FakeClusterApi({ clock }), {
    fails: false,
    async *backup() {
      yield 'some pins\n'
      if (this.fails) throw new Error('no leader')
    },
  })
  cluster.added = () => [{ name: '', cid: CID, bytes: 1n, size: 1n, allocations: [] }]
  const settings = { intervalMs: HOUR_MS, folder, keep: 2, isPinned: false, ...more }
  const configFolder = temporaryFolder()
  const status = () => backupStatus({ settings, configFolder, clock }, HOUR_MS)
  const ended = keepBackups({ cluster, settings, configFolder, clock, logger }, control.signal)
  const stop = async () => {
    control.abort()
    await ended
  }
  onTestFinished(stop)
  const files = () => readdirSync(folder).sort()
  /** Waits until a backup file exists. Files are written in real time, so advancing the virtual clock is not enough. */
  const until = (name: string) => eventually(() => files().includes(name), { intervalMs: 1 })
  return { folder, clock, cluster, logger, files, until, stop, status }
}

it('backs up the pinset immediately and at every interval, and deletes the oldest files', async () => {
  const { folder, clock, files, until, stop } = started()
  await until('pins-20261220T100000Z.backup')
  writeFileSync(join(folder, 'other file'), '')
  for (const hour of [11, 12]) {
    await clock.advance(HOUR_MS)
    await until(`pins-20261220T${hour}0000Z.backup`)
  }
  const kept = ['other file', 'pins-20261220T110000Z.backup', 'pins-20261220T120000Z.backup']
  await eventually(() => files().length === 3, { intervalMs: 1 })
  expect(files()).toEqual(kept)
  expect(readFileSync(join(folder, kept[1] ?? ''), 'utf8')).toBe('some pins\n')
  await stop()
  // A restarted peer resumes the schedule.
  const again = started({ folder })
  await again.clock.advance(HOUR_MS / 2)
  expect(again.files()).toEqual(kept)
})

it('applies new settings immediately', async () => {
  const { folder, clock, cluster, logger, files } = started()
  const control = new AbortController()
  onTestFinished(() => control.abort())
  const backups = new ScheduledBackups({ cluster, configFolder: temporaryFolder(), clock, logger }, control.signal)
  const other = join(folder, 'other')
  const settings = { intervalMs: 0, folder: other, keep: 1, isPinned: false }
  backups.configure(settings)
  backups.configure({ ...settings, intervalMs: HOUR_MS })
  const name = 'pins-20261220T100000Z.backup'
  await eventually(() => files().includes('other') && readdirSync(other).includes(name), { intervalMs: 1 })
  backups.configure({ ...settings, intervalMs: 0 })
  await clock.advance(3 * HOUR_MS)
  expect(readdirSync(other)).toEqual([name])
})

it('a failed backup leaves no file, is reported, and is retried', async () => {
  const { cluster, clock, logger, files, until, status } = started()
  await until('pins-20261220T100000Z.backup')
  cluster.fails = true
  await clock.advance(HOUR_MS)
  await eventually(() => logger.lines.some(({ level }) => level === 'error'), { intervalMs: 1 })
  expect(files()).toEqual(['pins-20261220T100000Z.backup'])
  expect(await status()).toEqual({ intervalMs: HOUR_MS, lastSuccessMs: clock.now() - HOUR_MS, error: 'no leader' })
  cluster.fails = false
  await clock.advance(HOUR_MS / 6)
  await until('pins-20261220T111000Z.backup')
  await expect.poll(status).toEqual({ intervalMs: HOUR_MS, lastSuccessMs: clock.now(), error: undefined })
})

it('a backup can be pinned in the cluster, for as long as its file is kept', async () => {
  const { cluster, clock, logger } = started({ isPinned: true })
  await eventually(() => logger.lines.some(({ fields }) => fields?.cid === CID), { intervalMs: 1 })
  const [add] = cluster.adds
  expect(add?.options).toMatchObject({
    name: 'pins-20261220T100000Z.backup',
    expireAt: BigInt(clock.now() + 2 * HOUR_MS) * 1_000_000n,
  } satisfies Partial<AddOptions>)
})

it('the new backup is kept although others are dated in the future', async () => {
  const folder = temporaryFolder()
  const future = ['pins-20300101T000000Z.backup', 'pins-20310101T000000Z.backup']
  const old = ['pins-20200101T000000Z.backup', 'pins-20210101T000000Z.backup']
  for (const name of [...old, ...future]) writeFileSync(join(folder, name), '')
  const { clock, files, status } = started({ folder })
  const schedule = vi.spyOn(clock, 'schedule')
  await eventually(() => schedule.mock.calls.length === 1, { intervalMs: 1 })
  await clock.advance(HOUR_MS)
  await eventually(() => schedule.mock.calls.length === 2, { intervalMs: 1 })
  expect(files()).toEqual([old[1], 'pins-20261220T110000Z.backup', ...future])
  expect((await status()).lastSuccessMs).toBe(clock.now())
})
