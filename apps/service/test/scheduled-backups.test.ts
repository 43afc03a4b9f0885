import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { applyCommand, Transaction } from '@cluster/accounts'
import { type AddOptions, type AddSource, ClusterError, type HistoryEntry, type Pin, pinOf } from '@cluster/interface'
import { withTrailer } from '@cluster/runtime/backup'
import { eventually, FakeClusterApi, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type BackupDeps, BackupSchedule } from '../src/backup/schedule.ts'
import { ScheduledBackups } from '../src/backup/scheduled.ts'
import { type BackupSettings, backupSettingsOf } from '../src/backup/section.ts'
import { backupStatus } from '../src/backup/status.ts'
import { changed, read } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const HOUR_MS = 3_600_000
const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const C = 'bafkqabtimvwgy3yk'
const at = (time: string): string => `pins-20261220T${time}00Z.backup`
const interimAt = (time: string): string => at(time).replace('pins', 'interim')

/** A peer that starts at 10:00, backs up hourly, and keeps two scheduled backups. */
class Peer {
  readonly configFolder = temporaryFolder()
  readonly folder = join(this.configFolder, 'backups')
  readonly clock = new VirtualClock(Date.UTC(2026, 11, 20, 10))
  readonly logger = new MemoryLogger()
  readonly api = new FakeClusterApi({ clock: this.clock })
  readonly pins = new Map<string, Pin>()
  readonly settings: BackupSettings
  readonly deps: BackupDeps
  /** The lines of accounts in a backup. */
  accountLines: readonly object[] = []
  /** The history. */
  readonly unpinned: Pin[] = []
  index = 0
  /** Undefined with crdt. */
  clusterId: string | undefined = 'first'
  failure: Error | undefined
  #schedule: BackupSchedule

  constructor(settings: Partial<BackupSettings> = {}, deps: Partial<BackupDeps> = {}) {
    const { folder, configFolder, clock, logger, api, pins } = this
    api.added = () => [{ name: '', cid: A, bytes: 1n, size: 1n, allocations: [] }]
    this.settings = { intervalMs: HOUR_MS, folder, keep: 2, isPinned: false, ...settings }
    const pinset = {
      appliedIndex: () => this.index,
      get: async (cid: string) => pins.get(cid),
      get count() {
        return pins.size
      },
    }
    this.deps = {
      cluster: {
        add: (sources, options) => api.add(sources, options),
        backup: () => this.#backup(),
        history: () => this.#history(),
      },
      session: { pinset, status: () => ({ cluster: this.clusterId }) },
      isFollower: false,
      adviceFor: (file) => `restore ${file}`,
      ...{ configFolder, clock, logger },
      ...deps,
    }
    this.#schedule = new BackupSchedule(this.deps, this.settings)
  }

  async *#lines(): AsyncIterable<string> {
    for (const line of this.accountLines) yield `${JSON.stringify(line)}\n`
    for (const { cid, name } of this.pins.values()) yield `${JSON.stringify({ cid, name })}\n`
    if (this.failure) throw this.failure
  }

  async *#history(): AsyncIterable<readonly HistoryEntry[]> {
    yield this.unpinned.map((pin) => ({ change: 'unpin', pin }) as HistoryEntry)
  }

  #backup(): AsyncIterable<string> {
    const time = new Date(this.clock.now()).toISOString()
    return withTrailer(this.#lines(), { cluster: this.clusterId ?? null, index: this.index, time })
  }

  pin(cids: readonly string[], name = 'photos'): void {
    for (const cid of cids) this.pins.set(cid, pinOf(cid, { name }))
    this.index += cids.length
  }

  async after(ms: number): Promise<boolean> {
    await this.clock.advance(ms)
    return this.#schedule.step(new AbortController().signal)
  }

  restart(): void {
    this.#schedule = new BackupSchedule(this.deps, this.settings)
  }

  loseLog(): void {
    this.pins.clear()
    this.index = 0
    this.clusterId &&= 'second'
    this.restart()
  }

  files = () => readdirSync(this.folder).sort()
  cidsIn = (name: string) => readFileSync(join(this.folder, name), 'utf8').match(/(?<="cid":")\w+/g) ?? []
  status = () => backupStatus({ ...this.deps, settings: this.settings }, HOUR_MS)
}

it("Go's configuration gets daily backups, unless it turns them off", () => {
  expect(backupSettingsOf(read(changed({})).cluster)).toMatchObject({ intervalMs: 24 * HOUR_MS, keep: 7 })
  expect(backupSettingsOf(read(changed({ 'cluster.backup_interval': '0s' })).cluster).intervalMs).toBe(0)
})

it('backs up the pinset at once and at every interval, privately, and deletes only its oldest files', async () => {
  const peer = new Peer()
  peer.pin([A])
  await peer.after(0)
  expect(peer.files()).toEqual([at('1000')])
  writeFileSync(join(peer.folder, 'other file'), '')
  for (const _ of [11, 12]) await peer.after(HOUR_MS)
  expect(peer.files()).toEqual(['other file', at('1100'), at('1200')])
  expect(peer.cidsIn(at('1200'))).toEqual([A])
  expect([peer.folder, join(peer.folder, at('1200'))].map((path) => statSync(path).mode & 0o077)).toEqual([0, 0])
})

it('keeps the schedule over frequent restarts, and removes what a crash has left', async () => {
  const peer = new Peer()
  await peer.after(0)
  writeFileSync(join(peer.folder, `${at('0900')}.tmp`), '')
  for (let i = 0; i < 5; i++) {
    peer.restart()
    await peer.after(HOUR_MS / 4)
  }
  expect(peer.files()).toEqual([at('1000'), at('1100')])
})

it('backs up changes between the scheduled backups, less often as the pinset grows', async () => {
  const peer = new Peer()
  await peer.after(0)
  peer.pin([A])
  await peer.after(100)
  expect(peer.cidsIn(interimAt('1000'))).toEqual([A])
  peer.pin([B])
  await peer.after(100)
  expect(peer.cidsIn(interimAt('1000'))).toEqual([A])
  await peer.after(100)
  expect(peer.cidsIn(interimAt('1000'))).toEqual([A, B])
  peer.pin([C])
  await peer.after(60_000)
  expect(peer.files()).toEqual([interimAt('1001'), at('1000')])
  await peer.after(HOUR_MS - 60_000)
  await peer.after(60_000)
  expect(peer.files()).toEqual([at('1000'), at('1100')])
})

it('applies new settings at once, and backs up the last changes when it stops', async () => {
  const peer = new Peer()
  const backups = new ScheduledBackups()
  onTestFinished(() => backups.stop())
  backups.start(peer.deps, { ...peer.settings, intervalMs: 0 })
  await peer.clock.advance(HOUR_MS)
  expect([backups.hasTried, readdirSync(peer.configFolder)]).toEqual([false, []])
  backups.configure(peer.settings)
  await eventually(() => backups.hasTried, { intervalMs: 1 })
  peer.pin([A])
  await backups.stop()
  expect(peer.files()).toEqual([interimAt('1100'), at('1100')])
  expect(peer.cidsIn(interimAt('1100'))).toEqual([A])
})

it('a failed backup leaves no file, is reported, and is retried', async () => {
  const peer = new Peer()
  await peer.after(0)
  peer.failure = new Error('bad sector')
  await peer.after(HOUR_MS)
  expect(peer.files()).toEqual([at('1000')])
  expect(await peer.status()).toMatchObject({ lastSuccessMs: peer.clock.now() - HOUR_MS, error: 'bad sector' })
  peer.failure = undefined
  await peer.after(HOUR_MS / 6)
  expect(await peer.status()).toMatchObject({ lastSuccessMs: peer.clock.now(), error: undefined })
})

it('a busy cluster only delays a backup', async () => {
  const peer = new Peer()
  peer.failure = new ClusterError('BUSY', { queue: 'reads', limit: 1 })
  expect(await peer.after(0)).toBe(false)
  expect((await peer.status()).error).toBeUndefined()
  peer.failure = undefined
  await peer.after(60_000)
  expect(peer.files()).toEqual([at('1001')])
})

it('makes no backup that would fill the disk', async () => {
  const peer = new Peer()
  Object.defineProperty(peer.pins, 'size', { value: 1e15 })
  await peer.after(0)
  expect([peer.files(), (await peer.status()).error]).toEqual([[], expect.stringContaining('reserve of the disk')])
})

it('a backup can be pinned in the cluster, for as long as its file is kept', async () => {
  const peer = new Peer({ isPinned: true })
  await peer.after(0)
  expect(peer.api.adds[0]?.options).toMatchObject({
    name: at('1000'),
    expireAt: BigInt(peer.clock.now() + 2 * HOUR_MS) * 1_000_000n,
  } satisfies Partial<AddOptions>)
})

it('the pinned copy of a backup lacks only the S3 keys, and has a valid checksum', async () => {
  const fields = { account: 'alice', label: 'a\u2028b', scopes: ['read'], createdAt: 1, hash: '0'.repeat(64) }
  const lineOf = (value: object) => `${JSON.stringify(value)}\n`
  const token = lineOf({ token: { ...fields, id: 'a'.repeat(12) } })
  const key = lineOf({ token: { v3: { token: { ...fields, id: 'b'.repeat(12), secret: 'hush' } } } })
  // These fill several chunks of the file.
  const pins = lineOf({ cid: A, name: 'é'.repeat(100) }).repeat(1_000)
  const backupOf = (...lines: string[]) =>
    withTrailer(ReadableStream.from(lines), { cluster: 'first', time: '2026-12-20T10:00:00.000Z', index: 0 })
  const pinned: Uint8Array[] = []
  const peer = new Peer(
    { isPinned: true },
    {
      cluster: {
        async *history() {},
        backup: () => backupOf(key + token, pins),
        async *add(sources) {
          for await (const source of sources as AsyncIterable<AddSource>)
            if (source.type === 'file') pinned.push(...(await Array.fromAsync(source.content)))
          yield { name: '', cid: A, bytes: 1n, size: 1n, allocations: [] }
        },
      },
    },
  )
  await peer.after(0)
  expect(readFileSync(join(peer.folder, at('1000')), 'utf8')).toContain('hush')
  expect(Buffer.concat(pinned).toString()).toBe((await Array.fromAsync(backupOf(token, pins))).join(''))
})

it('backups that are dated in the future neither delay nor displace a new one', async () => {
  const peer = new Peer()
  const future = ['pins-20300101T000000Z.backup', 'pins-20310101T000000Z.backup']
  const old = ['pins-20200101T000000Z.backup', 'pins-20210101T000000Z.backup']
  mkdirSync(peer.folder)
  for (const name of [...old, ...future]) writeFileSync(join(peer.folder, name), '')
  await peer.after(0)
  expect(peer.files()).toEqual([old[1], at('1000'), ...future.flatMap((name) => [name, `${name}.superseded`])])
  expect((await peer.status()).lastSuccessMs).toBe(peer.clock.now())
})

describe.each([
  ['raft', 'first'],
  ['crdt', undefined],
])('a %s peer', (_, clusterId) => {
  /** Has one pin in its backup of 10:00, and three in that of 10:01. */
  async function withPins(deps: Partial<BackupDeps> = {}): Promise<Peer> {
    const peer = new Peer({}, deps)
    peer.clusterId = clusterId
    peer.pin([A])
    await peer.after(0)
    peer.pin([B, C])
    await peer.after(60_000)
    return peer
  }

  it('that has lost its log keeps its backups and names the newest, until the pins are back', async () => {
    const peer = await withPins()
    const file = join(peer.folder, interimAt('1001'))
    peer.loseLog()
    await peer.after(60_000)
    expect(peer.logger.lines.filter(({ level }) => level === 'warn')).toMatchObject([
      { text: expect.stringContaining(`restore ${file}`) },
    ])
    for (let hour = 0; hour < 5; hour++) {
      peer.restart()
      await peer.after(HOUR_MS)
    }
    expect(peer.files()).toEqual([
      interimAt('1001'),
      `${interimAt('1001')}.unrestored`,
      at('1000'),
      at('1402'),
      at('1502'),
    ])
    expect(peer.cidsIn(interimAt('1001'))).toEqual([A, B, C])
    // As `pin import` of the orphans does.
    peer.pin([A, B, C], '')
    await peer.after(0)
    expect((await peer.status()).unrestored).toBe(file)
    peer.pin([A, B, C])
    await peer.after(HOUR_MS)
    expect(peer.files()).toEqual([at('1502'), at('1602')])
  })

  it('that has restored an older pinset keeps the backup that alone names a pin', async () => {
    const peer = await withPins()
    peer.loseLog()
    peer.pin([A, B])
    for (const _ of [1, 2, 3]) await peer.after(HOUR_MS)
    expect((await peer.status()).unrestored).toBe(join(peer.folder, interimAt('1001')))
    peer.pin([C])
    await peer.after(HOUR_MS)
    expect(peer.files()).toEqual([at('1301'), at('1401')])
  })

  it('that has lost its log does not overwrite the backup that it made in the same second', async () => {
    const peer = await withPins()
    peer.loseLog()
    await peer.after(0)
    expect(peer.cidsIn(interimAt('1001'))).toEqual([A, B, C])
  })

  it('that has lost its log falls back to an older backup if the newest is damaged', async () => {
    const peer = await withPins()
    const latest = join(peer.folder, interimAt('1001'))
    writeFileSync(latest, readFileSync(latest, 'utf8').replace('photos', 'phot0s'))
    peer.loseLog()
    await peer.after(60_000)
    expect((await peer.status()).unrestored).toBe(join(peer.folder, at('1000')))
  })

  it('that has lost its log goes on backing up if its marked backup gets damaged', async () => {
    const peer = await withPins()
    peer.loseLog()
    await peer.after(60_000)
    writeFileSync(join(peer.folder, interimAt('1001')), '')
    peer.restart()
    await peer.after(HOUR_MS)
    expect(await peer.status()).toMatchObject({ lastSuccessMs: peer.clock.now(), error: undefined })
  })

  it('gives up a lost pinset for good when its mark is deleted', async () => {
    const peer = await withPins()
    peer.loseLog()
    await peer.after(60_000)
    rmSync(join(peer.folder, `${interimAt('1001')}.unrestored`))
    peer.restart()
    await peer.after(60_000)
    expect((await peer.status()).unrestored).toBeUndefined()
  })

  it.each<[string, (peer: Peer) => void, Partial<BackupDeps>?]>([
    ['has unpinned everything', (peer) => Object.assign(peer, { index: 6 }).pins.clear()],
    ['has rejoined a cluster that has its pins', (peer) => [peer.loseLog(), peer.pin([A, B, C]), peer.index--]],
    [
      'has rejoined a cluster whose history has the removal of a pin',
      (peer) => [peer.loseLog(), peer.pin([A, B]), peer.unpinned.push(pinOf(C))],
    ],
    ['is a follower', (peer) => peer.loseLog(), { isFollower: true }],
  ])('that %s reports no loss', async (_, change, deps) => {
    const peer = await withPins(deps)
    change(peer)
    peer.restart()
    await peer.after(60_000)
    expect(await peer.status()).toMatchObject({ unrestored: undefined, error: undefined })
  })
})

describe('after a former log has had its clock ahead', () => {
  async function corrected(): Promise<Peer> {
    const peer = new Peer()
    await peer.after(0)
    peer.pin([A])
    await peer.after(60_000)
    renameSync(join(peer.folder, interimAt('1001')), join(peer.folder, interimAt('1201')))
    peer.loseLog()
    peer.pin([A, B])
    await peer.after(60_000)
    return peer
  }

  it('a loss marks the backup that was written last', async () => {
    const peer = await corrected()
    peer.loseLog()
    peer.clusterId = 'third'
    await peer.after(60_000)
    expect(peer.files().filter((name) => name.endsWith('.unrestored'))).toEqual([`${interimAt('1002')}.unrestored`])
  })

  it('an unpin is no loss, and the misdated backup goes in its turn', async () => {
    const peer = await corrected()
    peer.pins.delete(A)
    peer.restart()
    await peer.after(60_000)
    expect((await peer.status()).unrestored).toBeUndefined()
    for (const _ of [11, 12, 13, 14]) await peer.after(HOUR_MS)
    expect(peer.files()).toEqual([at('1303'), at('1403')])
  })
})

it('the first backup of a log, which shows what that log has had, outlasts the next', async () => {
  const peer = new Peer()
  await peer.after(0)
  peer.loseLog()
  for (const cid of [A, B, C]) {
    peer.pin([cid])
    await peer.after(60_000)
  }
  expect(peer.files()).toEqual([interimAt('1001'), interimAt('1003'), at('1000')])
})

it('the last backup of a former log, which may alone record a revocation, stays as long as a scheduled one', async () => {
  const peer = new Peer()
  await peer.after(0)
  peer.index++
  await peer.after(60_000)
  peer.loseLog()
  await peer.after(60_000)
  await peer.after(HOUR_MS)
  expect(peer.files()).toEqual([interimAt('1001'), at('1000'), at('1102')])
  await peer.after(HOUR_MS)
  expect(peer.files()).toEqual([at('1102'), at('1202')])
})

it.each([
  ['an older object', 1, true],
  ['that object', 2, false],
  ['a newer object', 3, false],
  ['its removal in the history', 2, false, true],
])(
  "a backup with a key's object stays only if the restored key has an older one: %s",
  async (_, time, stays, isRemoved = false) => {
    const objectOf = (createdAt: number) => ({
      ...{ id: `${createdAt}`.repeat(32), account: 'admin', cid: [A, B, C][createdAt - 1] ?? '', name: '', createdAt },
      ...{ metadata: {}, origins: [], mode: 'recursive' as const, replicationFactorMin: -1, replicationFactorMax: -1 },
      entry: {
        kind: 'object' as const,
        bucket: 'photos',
        key: 'a',
        modifiedAt: createdAt,
        size: 1,
        etag: '',
        headers: {},
      },
    })
    const peer = new Peer()
    peer.accountLines = [{ request: objectOf(2), allocations: [] }]
    await peer.after(0)
    const tx = new Transaction({ rows: new Map(), getSync: () => undefined })
    applyCommand(tx, 1, { type: 'put', how: 'restore', request: objectOf(time), allocations: [], ignoresQuota: true })
    if (isRemoved)
      applyCommand(tx, 2, { type: 'remove', account: 'admin', id: objectOf(2).id, operation: '0123456789ab unpin' })
    const stored = new Map(tx.rowWrites.map(({ key, value }) => [key, value]))
    const rows = {
      get: (key: string) => stored.get(key),
      async *scan({ gt = '', lt = '' }) {
        yield [...stored].filter(([key]) => key > gt && key < lt)
      },
    }
    Object.assign(peer.deps.session, { accountLog: { rows } })
    peer.loseLog()
    await peer.after(60_000)
    expect((await peer.status()).unrestored).toBe(stays ? join(peer.folder, at('1000')) : undefined)
  },
)
