// biome-ignore lint/correctness/noUndeclaredDependencies: the project that runs the suite supplies Vitest
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { Entry, HardState, SnapshotMeta } from '../core/types.ts'
import type { RaftStorage, StorageWrite } from '../ports.ts'
import { command, commands, configurationEntry, noop, plain, snapshotMeta } from './entries.ts'

export interface StorageSuite {
  readonly name: string
  /** A fresh, unopened storage. */
  create(): Promise<RaftStorage>
  /** Creates a new, unopened storage on the same disk as the closed `storage`, as after a restart. */
  reopen(storage: RaftStorage): Promise<RaftStorage>
  destroy(storage: RaftStorage): Promise<void>
}

const write = (entries: readonly Entry[] = [], rest: Partial<StorageWrite> = {}): StorageWrite => ({
  entries,
  truncateFrom: undefined,
  hardState: undefined,
  ...rest,
})

const state = (term: number, vote?: string): HardState => ({ term, vote })

async function snapshotOf(storage: RaftStorage, meta: SnapshotMeta, ...chunks: string[]): Promise<void> {
  const sink = await storage.createSnapshot(meta)
  for (const chunk of chunks) await sink.write(Buffer.from(chunk))
  await sink.commit()
}

async function newestText(storage: RaftStorage): Promise<string | undefined> {
  const source = await storage.newestSnapshot()
  if (!source) return undefined
  const chunks = await Array.fromAsync(source.read())
  await source.close()
  const data = Buffer.concat(chunks)
  expect(source.size).toBe(data.length)
  return data.toString()
}

/** Conformance tests for `RaftStorage` implementations. */
export function storageSuite(suite: StorageSuite): void {
  describe(`${suite.name} as RaftStorage`, () => {
    let storage: RaftStorage

    beforeEach(async () => {
      storage = await suite.create()
    })
    afterEach(async () => {
      await storage.close()
      await suite.destroy(storage)
    })

    const restart = async () => {
      await storage.close()
      storage = await suite.reopen(storage)
      return storage.open()
    }

    logTests(() => storage, restart)
    snapshotTests(() => storage, restart)
    installTests(() => storage, restart)
  })
}

type Restart = () => ReturnType<RaftStorage['open']>

function logTests(storage: () => RaftStorage, restart: Restart): void {
  test('is initially empty', async () => {
    const nothing = { hardState: state(0), snapshot: undefined, entries: [] }
    expect(await storage().open()).toEqual(nothing)
    expect(await restart()).toEqual(nothing)
  })

  test('round-trips entries of every type, with their data and configurations', async () => {
    await storage().open()
    const configuration = {
      servers: [
        { id: 'a', suffrage: 'voter' as const },
        { id: 'peer-é', suffrage: 'non-voter' as const },
      ],
    }
    const entries: Entry[] = [
      configurationEntry(1, 1, configuration),
      noop(2, 1),
      { index: 3, term: 2, type: 4, data: new Uint8Array(0) },
      { index: 4, term: 2 ** 40, type: 0, data: Uint8Array.from({ length: 3000 }, (_, i) => i % 256) },
    ]
    await storage().write(write(entries))
    expect(plain((await restart()).entries)).toEqual(plain(entries))
  })

  test('keeps the hard state of the latest write', async () => {
    await storage().open()
    await storage().write(write([], { hardState: state(1, 'a') }))
    await storage().write(write([], { hardState: state(7, 'b') }))
    expect((await restart()).hardState).toEqual(state(7, 'b'))
    await storage().write(write([], { hardState: state(8) }))
    expect((await restart()).hardState).toEqual(state(8))
  })

  test('persists the group ID, distinguishing an empty ID from an unknown one', async () => {
    await storage().open()
    const states: readonly HardState[] = [
      { ...state(1), group: '' },
      { ...state(2, 'b'), group: '0123456789abcdef0123456789abcdef', since: 7 },
      { ...state(3, 'b'), since: 2 ** 40 },
      { ...state(4, 'a'), group: 'é', since: 0 },
      state(5, 'a'),
    ]
    for (const hardState of states) {
      await storage().write(write([], { hardState }))
      expect((await restart()).hardState).toStrictEqual(hardState)
    }
  })

  test('appends after a restart', async () => {
    await storage().open()
    await storage().write(write(commands(1, 3, 1)))
    await restart()
    await storage().write(write(commands(4, 5, 2)))
    expect(plain((await restart()).entries)).toEqual(plain([...commands(1, 3, 1), ...commands(4, 5, 2)]))
  })

  test('replaces the end of the log', async () => {
    await storage().open()
    await storage().write(write(commands(1, 5, 1)))
    await storage().write(write(commands(3, 4, 2), { truncateFrom: 3, hardState: state(2, 'a') }))
    await storage().write(write(commands(5, 5, 2)))
    const found = await restart()
    expect(plain(found.entries)).toEqual(plain([...commands(1, 2, 1), ...commands(3, 5, 2)]))
    expect(found.hardState).toEqual(state(2, 'a'))
  })

  test('truncates part or all of the log without appending', async () => {
    await storage().open()
    await storage().write(write(commands(1, 5, 1)))
    await storage().write(write([], { truncateFrom: 4 }))
    expect(plain((await restart()).entries)).toEqual(plain(commands(1, 3, 1)))
    await storage().write(write([], { truncateFrom: 1 }))
    expect((await restart()).entries).toEqual([])
    await storage().write(write(commands(1, 1, 3)))
    expect(plain((await restart()).entries)).toEqual(plain(commands(1, 1, 3)))
  })

  test('rejects entries that leave a gap, and stays usable', async () => {
    await storage().open()
    await storage().write(write(commands(1, 2, 1)))
    await expect(storage().write(write(commands(4, 4, 1)))).rejects.toThrow(RangeError)
    await storage().write(write(commands(3, 3, 1)))
    expect(plain((await restart()).entries)).toEqual(plain(commands(1, 3, 1)))
  })

  test('accepts an empty write', async () => {
    await storage().open()
    await storage().write(write())
    await storage().write(write(commands(1, 1, 1)))
    await storage().write(write())
    await storage().write(write(commands(2, 2, 1)))
    expect(plain((await restart()).entries)).toEqual(plain(commands(1, 2, 1)))
  })

  test('is unaffected when the caller reuses its buffers', async () => {
    await storage().open()
    const data = Buffer.from('original')
    await storage().write(write([{ ...command(1, 1, ''), data }]))
    data.fill(0)
    expect(plain((await restart()).entries)).toEqual(plain([command(1, 1, 'original')]))
  })

  test('stores a write of several megabytes', async () => {
    await storage().open()
    const large = [1, 2, 3].map((index) => ({ ...command(index, 1, ''), data: Buffer.alloc(1 << 20, index) }))
    await storage().write(write(large))
    await storage().write(write(commands(4, 4, 1)))
    const { entries } = await restart()
    expect(entries.map(({ data }) => [data.length, data[0]])).toEqual([
      [1 << 20, 1],
      [1 << 20, 2],
      [1 << 20, 3],
      [commands(4, 4, 1)[0]?.data.length, 'e'.charCodeAt(0)],
    ])
  })

  test('rejects writes after close', async () => {
    await storage().open()
    await storage().close()
    const refused = async () => storage().write(write(commands(1, 1, 1)))
    await expect(refused()).rejects.toMatchObject({ code: 'STOPPED' })
  })
}

function snapshotTests(storage: () => RaftStorage, restart: Restart): void {
  test('exposes a snapshot only once committed, also after a restart', async () => {
    await storage().open()
    await storage().write(write(commands(1, 3, 1)))
    expect(await storage().newestSnapshot()).toBeUndefined()
    const sink = await storage().createSnapshot(snapshotMeta(3, 1))
    await sink.write(Buffer.from('first, '))
    expect(await storage().newestSnapshot()).toBeUndefined()
    await sink.write(Buffer.from('second'))
    await sink.commit()
    expect(await newestText(storage())).toBe('first, second')
    const found = await restart()
    expect(found.snapshot).toEqual(snapshotMeta(3, 1))
    expect(plain(found.entries)).toEqual(plain(commands(1, 3, 1)))
    expect(await newestText(storage())).toBe('first, second')
  })

  test('discards aborted and unfinished snapshots', async () => {
    await storage().open()
    await storage().write(write(commands(1, 3, 1)))
    const aborted = await storage().createSnapshot(snapshotMeta(2, 1))
    await aborted.write(Buffer.from('x'))
    await aborted.abort()
    const unfinished = await storage().createSnapshot(snapshotMeta(3, 1))
    await unfinished.write(Buffer.from('x'))
    expect((await restart()).snapshot).toBeUndefined()
    expect(await storage().newestSnapshot()).toBeUndefined()
    await unfinished.abort().catch(() => undefined)
  })

  test('stores empty and large snapshots', async () => {
    await storage().open()
    await storage().write(write(commands(1, 3, 1)))
    await snapshotOf(storage(), snapshotMeta(1, 1))
    expect(await newestText(storage())).toBe('')
    const chunk = 'snapshot '.repeat(10_000)
    await snapshotOf(storage(), snapshotMeta(2, 1), ...Array.from({ length: 20 }, () => chunk))
    expect(await newestText(storage())).toBe(chunk.repeat(20))
  })

  test('returns the snapshot with the highest index, regardless of write order', async () => {
    await storage().open()
    await storage().write(write(commands(1, 30, 1)))
    await snapshotOf(storage(), snapshotMeta(9, 1), 'nine')
    await snapshotOf(storage(), snapshotMeta(20, 1), 'twenty')
    await snapshotOf(storage(), snapshotMeta(11, 1), 'eleven')
    expect(await newestText(storage())).toBe('twenty')
    expect((await restart()).snapshot?.index).toBe(20)
  })

  test('replaces a snapshot of the same index', async () => {
    await storage().open()
    await storage().write(write(commands(1, 3, 1)))
    await snapshotOf(storage(), snapshotMeta(3, 1), 'old')
    await snapshotOf(storage(), snapshotMeta(3, 1), 'new')
    expect(await newestText(storage())).toBe('new')
  })

  test('lets a reader finish while newer snapshots are written', async () => {
    await storage().open()
    await storage().write(write(commands(1, 9, 1)))
    await snapshotOf(storage(), snapshotMeta(1, 1), 'one')
    const source = await storage().newestSnapshot()
    for (let index = 2; index < 8; index++) await snapshotOf(storage(), snapshotMeta(index, 1), `at ${index}`)
    const chunks = await Array.fromAsync(source?.read() ?? [])
    await source?.close()
    expect(Buffer.concat(chunks).toString()).toBe('one')
  })

  test('keeps every entry at or above the compacted index, and the hard state', async () => {
    await storage().open()
    const hardState = { ...state(3, 'b'), group: 'g', since: 9 }
    await storage().write(write([], { hardState }))
    for (let i = 0; i < 40; i++) await storage().write(write(commands(i * 10 + 1, i * 10 + 10, 3)))
    await snapshotOf(storage(), snapshotMeta(350, 3), 'state')
    await storage().compact(300)
    await storage().write(write(commands(401, 401, 3)))
    const found = await restart()
    const first = found.entries[0]?.index ?? 0
    expect(first).toBeLessThanOrEqual(300)
    expect(plain(found.entries)).toEqual(plain(commands(first, 401, 3)))
    expect(found.hardState).toStrictEqual(hardState)
    await storage().write(write(commands(402, 402, 3)))
    expect((await restart()).entries.at(-1)?.index).toBe(402)
  })
}

function installTests(storage: () => RaftStorage, restart: Restart): void {
  test('starts an empty log after an installed snapshot', async () => {
    await storage().open()
    await storage().write(write(commands(1, 5, 1), { hardState: state(1, 'a') }))
    await snapshotOf(storage(), snapshotMeta(100, 4), 'installed')
    await storage().resetTo(snapshotMeta(100, 4), state(4))
    await storage().write(write(commands(101, 102, 4)))
    const found = await restart()
    expect(found.snapshot).toEqual(snapshotMeta(100, 4))
    expect(found.hardState).toEqual(state(4))
    expect(plain(found.entries)).toEqual(plain(commands(101, 102, 4)))
  })

  test('keeps the hard state if the reset passes none', async () => {
    await storage().open()
    await storage().write(write(commands(1, 5, 1), { hardState: state(6, 'a') }))
    await snapshotOf(storage(), snapshotMeta(100, 4), 'installed')
    await storage().resetTo(snapshotMeta(100, 4), undefined)
    expect((await restart()).hardState).toEqual(state(6, 'a'))
  })

  test('drops a log longer than an installed snapshot', async () => {
    await storage().open()
    await storage().write(write(commands(1, 50, 1)))
    await snapshotOf(storage(), snapshotMeta(10, 4), 'installed')
    await storage().resetTo(snapshotMeta(10, 4), undefined)
    expect((await restart()).entries).toEqual([])
    await storage().write(write(commands(11, 12, 4)))
    expect(plain((await restart()).entries)).toEqual(plain(commands(11, 12, 4)))
  })

  test('completes an installation interrupted between snapshot commit and log reset', async () => {
    await storage().open()
    const group = { group: 'g', since: 50 }
    await storage().write(write(commands(1, 5, 1), { hardState: { ...state(4, 'a'), ...group } }))
    await snapshotOf(storage(), snapshotMeta(100, 4), 'installed')
    const found = await restart()
    expect(found.entries).toEqual([])
    expect(found.hardState).toStrictEqual({ ...state(4, 'a'), ...group })
    await storage().write(write(commands(101, 101, 4)))
    expect(plain((await restart()).entries)).toEqual(plain(commands(101, 101, 4)))
    // Simulate a crash between committing a received snapshot and resetting the log. The leader's term is not stored
    // either, because the reset would have written it.
    await snapshotOf(storage(), snapshotMeta(200, 6), 'installed')
    expect((await restart()).hardState).toStrictEqual({ ...state(6), ...group })
    expect((await restart()).hardState).toStrictEqual({ ...state(6), ...group })
  })

  test('drops a log that conflicts with an installed snapshot, and keeps one that matches', async () => {
    await storage().open()
    await storage().write(write(commands(1, 20, 1)))
    await snapshotOf(storage(), snapshotMeta(8, 1), 'agrees')
    expect((await restart()).entries.at(-1)?.index).toBe(20)
    await snapshotOf(storage(), snapshotMeta(10, 2), 'disagrees')
    expect((await restart()).entries).toEqual([])
    await storage().write(write(commands(11, 11, 2)))
    expect(plain((await restart()).entries)).toEqual(plain(commands(11, 11, 2)))
  })
}
