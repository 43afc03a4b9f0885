import { execFile } from 'node:child_process'
import { cp, mkdtemp, open, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { isClusterError } from '@cluster/interface'
import { cidToBytes } from '@cluster/runtime/forms'
import { cidOf, eventually, flips, MemoryLogger, NEEDS_LINUX, SeededRandom, VirtualClock } from '@cluster/testkit'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { LevelLedger } from '../../src/tracker/level-ledger.ts'

const [A, B, C] = [cidOf('a'), cidOf('b'), cidOf('c')]
let root: string
let ledger: LevelLedger
let clock: VirtualClock

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'ledger-'))
  clock = new VirtualClock()
  ledger = new LevelLedger(join(root, 'pinned'), { clock, logger: new MemoryLogger() })
  await ledger.start()
})
afterEach(async () => {
  await ledger.stop()
  await rm(root, { recursive: true, force: true })
})

const listed = async (of: LevelLedger): Promise<Record<string, string>> =>
  Object.fromEntries((await Array.fromAsync(of.list())).flat())

/** The ledger entries that a restarted peer would find on disk if this process were killed now. */
async function afterKill(): Promise<Record<string, string>> {
  await rm(join(root, 'killed'), { recursive: true, force: true })
  await cp(join(root, 'pinned'), join(root, 'killed'), { recursive: true })
  const other = new LevelLedger(join(root, 'killed'), { clock, logger: new MemoryLogger() })
  await other.start()
  const found = await listed(other)
  await other.stop()
  return found
}

/** Limits the size of the files that this process may write. */
const limitFiles = (bytes: string) =>
  promisify(execFile)('prlimit', ['--pid', String(process.pid), `--fsize=${bytes}:unlimited`])

describe('the ledger on LevelDB', () => {
  it('rules out a CID only while it is open and has no entry for it', async () => {
    await ledger.set(A, 'started')
    await ledger.set(B, 'held')
    expect([A, B, C].map((cid) => ledger.mayHave(cid))).toEqual([true, true, false])
    await ledger.stop()
    expect(ledger.mayHave(C)).toBe(true)
  })

  it('keeps the index of the last pin request through later changes and a restart, until the entry is deleted', async () => {
    await ledger.set(A, 'started', 2 ** 40)
    await ledger.set(A, 'held')
    await ledger.set(B, 'started', 5)
    await ledger.delete(B)
    await ledger.set(B, 'held')
    await ledger.stop()
    await ledger.start()
    await ledger.set(A, 'damaged')
    expect([A, B, C].map((cid) => ledger.requestIndex(cid))).toEqual([2 ** 40, 0, 0])
    expect(await listed(ledger)).toEqual({ [A]: 'damaged', [B]: 'held' })
  })

  it('reads the entries of releases that did not name their pins', async () => {
    const level = join(root, 'earlier')
    const before = new ClassicLevel<Uint8Array, Uint8Array>(level, { keyEncoding: 'view', valueEncoding: 'view' })
    await before.put(cidToBytes(A), Uint8Array.of(1))
    await before.put(cidToBytes(B), Uint8Array.of(2))
    await before.close()
    const later = new LevelLedger(level, { clock, logger: new MemoryLogger() })
    await later.start()
    expect(await listed(later)).toEqual({ [A]: 'started', [B]: 'adopted' })
    expect(later.requestIndex(A)).toBe(0)
    await later.stop()
  })

  it('has a `started` mark on disk before the pin request', async () => {
    await ledger.set(A, 'started')
    expect(await afterKill()).toEqual({ [A]: 'started' })
  })

  it('returns the latest mark, whether flushed or not', async () => {
    await ledger.set(A, 'started')
    await ledger.set(A, 'held')
    expect(await ledger.get(A)).toBe('held')
    expect(await listed(ledger)).toEqual({ [A]: 'held' })
    await ledger.delete(A)
    expect(await ledger.get(A)).toBeUndefined()
    expect(await listed(ledger)).toEqual({})
  })

  it('flushes `held` marks with the next `started` mark', async () => {
    await ledger.set(A, 'held')
    await ledger.set(B, 'started')
    expect(await afterKill()).toEqual({ [A]: 'held', [B]: 'started' })
  })

  it('writes damage marks to disk immediately', async () => {
    await ledger.set(A, 'damaged')
    await ledger.set(B, 'adopted-damaged')
    expect(await afterKill()).toEqual({ [A]: 'damaged', [B]: 'adopted-damaged' })
  })

  it('flushes `held` marks after a delay', async () => {
    await ledger.set(A, 'held')
    expect(await afterKill()).toEqual({})
    await clock.advance(250)
    await eventually(async () => expect(await afterKill()).toEqual({ [A]: 'held' }))
  })

  it('keeps overlapping writes of one CID in order', async () => {
    const writes = Array.from({ length: 200 }, (_, i) =>
      i % 3 === 0 ? ledger.set(A, 'started') : i % 3 === 1 ? ledger.delete(A) : ledger.set(A, 'held'),
    )
    const last = ledger.delete(A)
    await Promise.all([...writes, last])
    expect(await ledger.get(A)).toBeUndefined()
    await ledger.set(B, 'started')
    expect(await afterKill()).toEqual({ [B]: 'started' })
  })

  it('persists marks that are set after the disk was full', NEEDS_LINUX, async () => {
    await ledger.set(A, 'started')
    const files = await readdir(join(root, 'pinned'))
    const log = files.find((name) => name.endsWith('.log')) ?? ''
    const { size } = await stat(join(root, 'pinned', log))
    // Only a few bytes of the next write fit, as on a disk that fills up.
    await limitFiles(String(size + 10))
    try {
      await expect(ledger.set(B, 'started')).rejects.toSatisfy((err) => isClusterError(err, 'DISK_FAILED'))
      expect(await ledger.get(A)).toBe('started')
    } finally {
      await limitFiles('unlimited')
    }
    await ledger.set(C, 'started')
    expect(await afterKill()).toEqual({ [A]: 'started', [B]: 'started', [C]: 'started' })
  })

  it('is either intact, or reset with a warning, whichever bit is flipped', async () => {
    const cids = Array.from({ length: 300 }, (_, n) => cidOf(`pin ${n}`))
    await Promise.all(cids.map((cid) => ledger.set(cid, 'held')))
    // Open the database twice to get a table file: on reopening, LevelDB moves the contents of its log into a table.
    for (const last of [A, B]) {
      await ledger.stop()
      await ledger.start()
      await ledger.set(last, 'presumed')
    }
    await ledger.stop()
    const whole = { ...Object.fromEntries(cids.map((cid) => [cid, 'held'])), [A]: 'presumed', [B]: 'presumed' }
    const { [B]: _, ...withoutLast } = whole
    let noticed = 0
    for await (const flip of flips(join(root, 'pinned'), new SeededRandom(Number(process.env.SEED ?? 1)), 8)) {
      await rm(join(root, 'damaged'), { recursive: true, force: true })
      await cp(join(root, 'pinned'), join(root, 'damaged'), { recursive: true })
      const logger = new MemoryLogger()
      const opened = new LevelLedger(join(root, 'damaged'), { clock, logger })
      await opened.start()
      const found = await listed(opened)
      expect(opened.hasLost, flip).toBe(logger.lines.length > 0)
      if (opened.hasLost) {
        noticed++
        expect(found, flip).toEqual({})
        expect(logger.lines, flip).toMatchObject([{ level: 'warn', text: expect.stringContaining('will be rebuilt') }])
        await opened.set(C, 'held')
        await opened.stop()
        await opened.start()
        // The loss of entries is logged only once, but `hasLost` stays true after reopening.
        expect([opened.hasLost, logger.lines.length, await listed(opened)], flip).toEqual([true, 1, { [C]: 'held' }])
      } else if (Object.keys(found).length < cids.length + 2) expect(found, flip).toEqual(withoutLast)
      else expect(found, flip).toEqual(whole)
      await opened.stop()
    }
    expect(noticed).toBeGreaterThan(16)
    await ledger.start()
  })

  it('is reset on a full listing if it has been corrupted since startup', async () => {
    await ledger.set(A, 'held')
    await ledger.stop()
    await ledger.start()
    expect(await listed(ledger)).toEqual({ [A]: 'held' })
    const table = (await readdir(join(root, 'pinned'))).find((name) => name.endsWith('.ldb')) ?? 'no table'
    // Corrupt the file in place, since LevelDB has it memory-mapped.
    const file = await open(join(root, 'pinned', table), 'r+')
    await file.write(Buffer.from('damage'), 0, 6, 10)
    await file.close()
    expect([await listed(ledger), ledger.hasLost]).toEqual([{}, true])
    await ledger.set(B, 'held')
    expect(await listed(ledger)).toEqual({ [B]: 'held' })
  })

  it('flushes everything on stop', async () => {
    await ledger.set(A, 'held')
    await ledger.stop()
    ledger = new LevelLedger(join(root, 'pinned'), { clock, logger: new MemoryLogger() })
    await ledger.start()
    expect(await listed(ledger)).toEqual({ [A]: 'held' })
  })
})
