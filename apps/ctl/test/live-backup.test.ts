import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { createImporter } from '@cluster/importer'
import { statOf } from '@cluster/importer/disk'
import { type AddSource, type GlobalPinInfo, TrackerStatus } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { NEEDS_LINUX, needs } from '@cluster/testkit'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { type Backup, backUp } from '../src/add/backup.ts'
import { cacheFolder } from '../src/add/file-cache.ts'
import { LiveSources } from '../src/add/live-sources.ts'

const ALL = ['a', 'b', 'sub/c']
const LARGE = Buffer.alloc(2_500_000)
let home: string
const at = (path = '') => join(home, 'docs', path)

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'live-backup-'))
  mkdirSync(at('sub'), { recursive: true })
  for (const name of ALL) writeFileSync(at(name), name)
  vi.stubEnv('XDG_CACHE_HOME', join(home, 'cache'))
  const later = Date.now() + 3_600_000
  vi.spyOn(Date, 'now').mockReturnValue(later)
})
afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  rmSync(home, { recursive: true })
})

const lacks = (cid: string) => new RestError(400, 'any text', 'BAD_REQUEST', { missingBlock: cid })

interface Night extends Partial<Pick<Backup, 'options' | 'rereads' | 'host' | 'upload'>> {
  /** Runs once, when the first file has been opened. */
  readonly meanwhile?: () => void
  readonly statuses?: readonly TrackerStatus[]
  readonly hasLostBlocks?: boolean
}

/** Returns what the committed attempt has read. */
async function night({ meanwhile, statuses = [TrackerStatus.pinned], hasLostBlocks, ...changes }: Night = {}) {
  const result = { read: [] as string[], warnings: [] as string[], isIncomplete: false }
  const onWarning = (text: string) => void result.warnings.push(text.replace(`${at()}/`, ''))
  const live = new LiveSources([at()], { recursive: true, hidden: true, ignores: () => false, onWarning })
  const pending = [meanwhile]
  async function* watched(sources: AsyncIterable<AddSource>) {
    for await (const source of sources) {
      if (source.type === 'file') pending.pop()?.()
      if (source.type === 'file' && !source.stored) result.read.push(source.path.slice('docs/'.length))
      yield source
    }
  }
  const link = () => {
    if (hasLostBlocks) throw lacks('Qm')
  }
  const upload: Backup['upload'] = async (sources, options) => {
    Object.assign(result, { read: [], isIncomplete: options.isIncomplete })
    const [root] = await createImporter(options)(watched(sources), { put: async () => {}, emit: async () => {}, link })
    return { name: '', cid: root?.cid, bytes: undefined, size: undefined, allocations: [] }
  }
  const peerMap = new Map(statuses.map((status, i) => [`peer${i}`, { status, error: '' }]))
  const client = { status: async () => ({ peerMap, allocations: [] }) as unknown as GlobalPinInfo, async *verify() {} }
  live.scan()
  const last = await backUp({
    client,
    host: 'here',
    paths: [at()],
    live,
    options: {},
    rereads: false,
    onWarning,
    upload,
    ...changes,
  })
  return { ...result, cid: last?.cid }
}

describe('the next night', () => {
  it('reads only what has changed, also with a peer down, and gets the CID of a full read', async () => {
    const { cid } = await night()
    expect(await night({ statuses: [TrackerStatus.pinned, TrackerStatus.clusterError] })).toMatchObject({
      read: [],
      cid,
    })
    writeFileSync(at('b'), 'longer')
    const changed = await night()
    expect(changed.read).toEqual(['b'])
    expect(await night({ rereads: true })).toMatchObject({ read: ALL, cid: changed.cid })
  })

  it('notices a change that has kept the size and the modification time', async () => {
    utimesSync(at('b'), 5, 5)
    await night()
    const { ctimeNs } = statOf(at('b'))
    writeFileSync(at('b'), 'B')
    await expect
      .poll(() => {
        utimesSync(at('b'), 5, 5)
        return statOf(at('b')).ctimeNs
      })
      .not.toBe(ctimeNs)
    expect((await night()).read).toEqual(['b'])
  })

  it('does not trust the times of a file that was read in the tick of its last write', async () => {
    const later = Date.now()
    vi.spyOn(Date, 'now').mockReturnValue(Number(statOf(at('b')).ctimeMs) + 5)
    await night()
    vi.spyOn(Date, 'now').mockReturnValue(later)
    expect((await night()).read).toContain('b')
    expect((await night()).read).toEqual([])
  })

  it('reads a recent file again if its writers cannot be seen, and there was no time to flush it', async () => {
    vi.spyOn(Date, 'now').mockReturnValue(Number(statOf(at('sub/c')).ctimeMs) + 3_000)
    vi.spyOn(process, 'geteuid').mockReturnValue(Number(statOf(at('a')).uid) + 1)
    // Each flush takes a second.
    let ms = 0
    vi.spyOn(performance, 'now').mockImplementation(() => (ms += 1_000))
    await night()
    expect((await night()).read).toContain('sub/c')
  })

  // SQLite writes the index of its log, `db-shm`, through a shared mapping.
  it('reads a file again that a program could write through mmap without changing its times', NEEDS_LINUX, async () => {
    const db = new DatabaseSync(at('db'))
    db.exec('pragma journal_mode = wal; pragma synchronous = off; create table t (n)')
    vi.spyOn(Date, 'now').mockReturnValue(Number(statOf(at('db-shm')).ctimeMs) + 3_000)
    await night()
    db.exec('insert into t values (1)')
    const { read, cid } = await night()
    expect(read).toEqual(['db-shm', 'db-wal'])
    expect((await night({ rereads: true })).cid).toBe(cid)
    db.close()
  })

  it.each<[string, Night]>([
    ['the last version is unpinned', { statuses: [TrackerStatus.unpinned] }],
    ['a replica is damaged', { statuses: [TrackerStatus.pinned, TrackerStatus.pinError] }],
    ['the cluster has lost blocks unnoticed', { hasLostBlocks: true }],
    ['it goes to another cluster', { host: 'there' }],
    ['it builds other DAGs', { options: { rawLeaves: true } }],
  ])('reads everything if %s', async (_, changes) => {
    await night()
    expect((await night(changes)).read).toEqual(ALL)
  })

  it('gets the same CID with any damage to the cache', async () => {
    const { cid } = await night()
    const file = join(cacheFolder(), readdirSync(cacheFolder()).join())
    const good = readFileSync(file)
    const property = fc.property(fc.nat(good.length - 1), fc.boolean(), async (index, isCut) => {
      writeFileSync(file, isCut ? good.subarray(0, index) : good.map((byte, i) => (i === index ? byte ^ 1 : byte)))
      expect((await night()).cid).toBe(cid)
    })
    await fc.assert(property, { numRuns: 25 })
  })

  it('leaves out its own cache', async () => {
    vi.stubEnv('XDG_CACHE_HOME', at('.cache'))
    await night()
    expect((await night()).read).toEqual([])
  })

  it('succeeds if the cache cannot be written', async () => {
    vi.stubEnv('XDG_CACHE_HOME', at('a'))
    expect((await night()).warnings).toEqual([expect.stringContaining('XDG_CACHE_HOME')])
  })
})

it.each([
  ['sends a block again that the cluster has lost', [lacks('a'), lacks('b')], 3, true],
  ['gives up if the cluster keeps losing blocks', [...'abcde'].map(lacks), 4, false],
  ['gives up if sending a block has not helped', [lacks('a'), lacks('a')], 2, false],
  ['does not repeat a refused upload', [new RestError(400, 'no', 'BAD_REQUEST')], 1, false],
])('a backup without a cache %s', async (_, errors, attempts, succeeds) => {
  const upload = vi.fn<Backup['upload']>()
  for (const err of errors) upload.mockRejectedValueOnce(err)
  const [{ status }] = await Promise.allSettled([night({ upload })])
  expect([upload.mock.calls.length, status === 'fulfilled']).toEqual([attempts, succeeds])
})

describe('while a folder is read', () => {
  it('a file or directory that vanishes is named, and leaves the version complete', async () => {
    const meanwhile = () => {
      for (const name of ['b', 'sub']) rmSync(at(name), { recursive: true })
    }
    expect(await night({ meanwhile })).toMatchObject({
      read: ['a'],
      isIncomplete: false,
      warnings: ['warning: skipped b: it has vanished', 'warning: skipped sub: it has vanished'],
    })
  })

  it.each([10, LARGE.length])(
    'a file of %i bytes that changes is stored, named, and read again later',
    async (size) => {
      writeFileSync(at('a'), LARGE.subarray(0, size))
      expect(await night({ meanwhile: () => writeFileSync(at('a'), Buffer.alloc(size + 1, 1)) })).toMatchObject({
        read: ALL,
        isIncomplete: false,
        warnings: ['warning: a changed while it was being read, and is stored as read'],
      })
      expect((await night()).read).toEqual(['a'])
    },
  )

  it('a file with a bad sector is left out, not cut short, and makes the version incomplete', async () => {
    writeFileSync(at('a'), LARGE)
    await using file = await open(at('a'))
    const meanwhile = () =>
      vi.spyOn(Object.getPrototypeOf(file), 'read').mockRejectedValue(new Error('EIO: i/o error, read'))
    expect(await night({ meanwhile })).toMatchObject({
      read: ['b', 'sub/c'],
      isIncomplete: true,
      warnings: ['warning: skipped a: it cannot be read (i/o error)'],
    })
  })

  it('an unmount makes no version', async () => {
    const meanwhile = () => {
      renameSync(at(), join(home, 'away'))
      mkdirSync(at())
    }
    await expect(night({ meanwhile })).rejects.toThrow('was moved or unmounted')
  })
})

// The limit of a path on macOS is too low for so many levels.
it(
  'a branch that is deeper than an upload may be is named, and the rest is stored',
  needs('Linux', process.platform === 'linux'),
  async () => {
    const deepest = 'd/'.repeat(998)
    mkdirSync(at(`${deepest}d/d/d`), { recursive: true })
    writeFileSync(at(`${deepest}f`), 'f')
    expect(await night()).toMatchObject({
      read: ['a', 'b', `${deepest}f`, 'sub/c'],
      isIncomplete: true,
      warnings: [`warning: skipped ${deepest}d/d: it is more than 1000 levels deep`],
    })
  },
)

it('warns of an argument that lies in another', () => {
  const onWarning = vi.fn()
  new LiveSources([at(), at('b')], { recursive: true, hidden: true, ignores: () => false, onWarning }).scan()
  expect(onWarning.mock.calls).toEqual([[expect.stringContaining(`${at('b')} is an argument, and also lies in`)]])
})
