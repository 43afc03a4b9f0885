import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nanosOf, pinOf } from '@cluster/interface'
import { jsonFilesIn } from '@cluster/runtime/files'
import { cidOf, MemoryLogger } from '@cluster/testkit'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { LastConfirmed } from '../../src/holdings/last-confirmed.ts'
import { Report } from '../../src/holdings/report.ts'

const pinAt = (ms: number) => ({ ...pinOf(cidOf(`${ms}`)), timestamp: nanosOf(ms) })
const [old, fetching, later] = [pinAt(1_000), pinAt(2_000), pinAt(6_000)]
const MAINTENANCE_AT = 60_000

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'confirmed-'))
})
afterEach(() => rm(folder, { recursive: true }))

async function start(): Promise<LastConfirmed> {
  const confirmed = new LastConfirmed({ files: jsonFilesIn(folder), logger: new MemoryLogger() })
  await confirmed.load()
  return confirmed
}

function survey(confirmed: LastConfirmed, at: number, { isUp }: { isUp: boolean }): void {
  const report = new Report('b', 10)
  if (isUp) Object.assign(report, { error: '' }).add(fetching.cid, 'fetching')
  confirmed.record(new Map([['b', report]]), at, [])
}

const held = (confirmed: LastConfirmed) => [old, fetching, later].map((pin) => confirmed.held('b', pin, MAINTENANCE_AT))

it('knows after a restart which replicas an absent peer had', async () => {
  const before = await start()
  survey(before, 5_000, { isUp: true })
  survey(before, 9_000, { isUp: false })
  await before.stop()
  expect(held(before)).toEqual([true, false, false])
  expect(held(await start())).toEqual([true, false, false])
})

it('does not count a pin that is restored with an old timestamp', async () => {
  const confirmed = await start()
  survey(confirmed, 5_000, { isUp: true })
  confirmed.written(old, undefined)
  expect(held(confirmed)).toEqual([false, false, false])
})

it('presumes the pins from before the maintenance if the peer has stopped while this one was not running', async () => {
  const before = await start()
  for (const [at, isUp] of [true, false, true].entries()) survey(before, at, { isUp })
  await before.stop()
  const after = await start()
  expect(held(after)).toEqual([true, true, true])
  expect(after.held('b', pinAt(MAINTENANCE_AT), MAINTENANCE_AT)).toBe(false)
})

it('starts with a corrupt file', async () => {
  await writeFile(join(folder, 'absent-replicas.json'), '{"peers":')
  expect((await start()).held('b', old)).toBe(false)
})
