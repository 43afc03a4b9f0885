import { once } from 'node:events'
import fs, {
  chmodSync,
  cpSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ByteRange, ClusterError, type ContentDag, type ContentEntry, nanosOf, pinOf } from '@cluster/interface'
import { freePort, SeededRandom } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { discard } from '../src/download/read-only.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'
import { END, entry } from './tar.ts'

const [A, B] = ['QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6', 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn']

/** `text` is the content or the target, with a byte in each character. The top entry has the name `.`. */
interface Item {
  readonly name: string
  readonly type: 'File' | 'Directory' | 'SymbolicLink'
  readonly text: string
  readonly mode: number
  readonly secs: number
  /** The peer cannot read the file from this offset on. */
  readonly lostAt?: number
}

const random = new SeededRandom(1)
const noise = (length: number) => Buffer.from(Array.from({ length }, () => random.int(1, 255))).toString('latin1')
const file = (name: string, text: string, mode = 0o600): Item => ({ name, type: 'File', text, mode, secs: 1_000 })
const folder = (name: string, mode = 0o700): Item => ({ name, type: 'Directory', text: '', mode, secs: 2_000 })
const link = (name: string, text: string): Item => ({ name, type: 'SymbolicLink', text, mode: 0, secs: 3_000 })

/** What `itemsAt` finds must equal what was served. */
function itemsAt(top: string, name = '.'): Item[] {
  const path = join(top, name)
  const stats = lstatSync(path)
  const found = { name, mode: stats.mode & 0o777, secs: stats.mtimeMs / 1000 }
  if (stats.isSymbolicLink()) return [{ ...found, type: 'SymbolicLink', text: readlinkSync(path), mode: 0 }]
  if (stats.isFile()) return [{ ...found, type: 'File', text: readFileSync(path, 'latin1') }]
  const below = readdirSync(path).sort()
  return [{ ...found, type: 'Directory', text: '' }, ...below.flatMap((child) => itemsAt(top, join(name, child)))]
}

function dagOf(cid: string, items: readonly Item[], name: string): ContentDag {
  const { text = '', lostAt = Infinity } = items.find((item) => item.name === name) ?? {}
  async function* read({ start, end }: ByteRange = { start: 0, end: text.length }) {
    if (start < lostAt) yield Buffer.from(text.slice(start, Math.min(end, lostAt)), 'latin1')
    if (end > lostAt) throw new ClusterError('IPFS_FAILED', { why: 'no copy' })
  }
  const tar: ContentDag['tar'] = async function* ({ paths } = {}) {
    const wanted = new Set(paths)
    const lineOf = (path: string) => path.split('/').map((_, i, names) => names.slice(0, i + 1).join('/'))
    const onTheWay = new Set(['.', ...[...wanted].flatMap(lineOf)])
    for (const { name, type, text, mode, secs, lostAt } of items) {
      if (paths && !onTheWay.has(name) && !lineOf(name).some((path) => wanted.has(path))) continue
      const filled = text.slice(0, lostAt).padEnd(text.length, '\0')
      yield entry(join(cid, name), type, filled, { mode, mtime: new Date(secs * 1000) })
      if (lostAt !== undefined) yield entry(join(cid, name), 'Link', 'no copy')
    }
    yield END
  }
  const size = BigInt(text.length)
  return { name, cid, size, block: END, file: { name, cid, size, isFolder: false, read }, car: () => tar(), tar }
}

/** A peer behind a line that carries only `line.bytes` in each run of `get`. */
async function serve(versions: Record<string, readonly Item[]>) {
  const home = mkdtempSync(join(tmpdir(), 'resume-'))
  onTestFinished(() => discard(home))
  const { api, host } = await startCluster()
  const parse = (path: string) => {
    const [, , cid = '', ...names] = path.split('/')
    return [cid, versions[cid] ?? [], names.join('/') || '.'] as const
  }
  Object.assign(api, {
    dagAt: async (path: string) => dagOf(...parse(path)),
    async *entriesAt(path: string): AsyncIterable<ContentEntry[]> {
      const [cid, items] = parse(path)
      yield items.map(({ name, type, text, mode, secs }) => ({
        ...{ name, cid, mode, mtime: { secs, nsecs: 0 }, isFolder: type === 'Directory' },
        ...{ size: BigInt(text.length), dagSize: 1n, ...(type === 'SymbolicLink' && { target: text }) },
      }))
    },
  })
  const line = { bytes: Infinity, carried: 0 }
  const proxy = createServer((client) => {
    const peer = connect(Number(host.split('/')[4]), '127.0.0.1')
    client.on('error', () => {}).on('close', () => peer.destroy())
    client.pipe(peer)
    peer.on('error', () => {})
    peer.on('data', (data: Buffer) => {
      const part = data.subarray(0, line.bytes - line.carried)
      line.carried += part.length
      if (part.length === data.length) client.write(part)
      else if (client.writable) client.end(part)
    })
    peer.on('close', () => client.end())
  })
  const port = await freePort()
  await once(proxy.listen(port, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  const target = join(home, 'out')
  const get = (bytes: number, flags: readonly string[] = [], cid = A) => {
    Object.assign(line, { bytes, carried: 0 })
    return runProgram(['-l', `/ip4/127.0.0.1/tcp/${port}`, 'get', '-o', target, ...flags, cid])
  }
  const kept = () => join(home, readdirSync(home).find((name) => name !== 'out') ?? 'nothing')
  return { api, home, target, get, line, kept }
}

const PHOTOS = [
  folder('.', 0o500),
  file('a', noise(30_000)),
  folder('d', 0o500),
  folder('d/e'),
  file('d/e/empty', ''),
  file('d/large', `${noise(120_000)}${'\0'.repeat(110_000)}${noise(20_000)}${'\0'.repeat(9_000)}`, 0o400),
  link('d/link', 'large'),
  file('d/small', noise(20_000)),
  file('z', noise(30_000)),
]
const PHOTOS_BYTES = 339_000

describe('over a line that breaks', () => {
  it.each([[[]], [['--missing']], [['--force']]])('get %j goes on where it has stopped', async (flags) => {
    const { home, target, get, kept } = await serve({ [A]: PHOTOS })
    const first = await get(50_000, flags)
    expect([first.code, first.stderr]).toEqual([1, expect.stringContaining(`is kept in ${kept()}: repeat`)])
    const codes = []
    while (codes.length < 7 && codes.at(-1) !== 0) codes.push((await get(50_000, flags)).code)
    expect([codes.at(-1), readdirSync(home)]).toEqual([0, ['out']])
    expect(itemsAt(target)).toEqual(PHOTOS)
  })

  it('get --at goes on with the version of its date, although a newer one has come', async () => {
    const { api, target, get, line } = await serve({ [A]: PHOTOS, [B]: [folder('.')] })
    const pin = (cid: string, date: string) =>
      api.pinset.set(cid, { ...pinOf(cid, { name: 'photos' }), timestamp: nanosOf(Date.parse(date)) })
    pin(A, '2026-12-20')
    expect((await get(140_000, ['--at', '2026-12-24'], 'photos')).code).toBe(1)
    pin(B, '2026-12-28')
    expect((await get(Infinity, ['--at', '2026-12-24'], 'photos')).code).toBe(0)
    expect(line.carried).toBeLessThan(PHOTOS_BYTES)
    expect(itemsAt(target)).toEqual(PHOTOS)
  })

  it('get restores the same, wherever it has stopped, and downloads no finished file twice', async () => {
    const items = [folder('.'), folder('d', 0o500), file('d/a', noise(3_000)), link('l', 'd'), file('z', noise(3_000))]
    const { target, get, line } = await serve({ [A]: items })
    await get(Infinity)
    const whole = line.carried
    for (let bytes = 1_000; bytes < whole - 600; bytes += 509) {
      discard(target)
      expect([(await get(bytes)).code, (await get(Infinity)).code]).toEqual([1, 0])
      expect(itemsAt(target)).toEqual(items)
    }
    expect(line.carried).toBeLessThan(6_000)
  })

  it.each([
    ['data', noise(100_000)],
    ['zeros', '\0'.repeat(70_000)],
  ])('get goes on within a single file of %s', async (_, text) => {
    const items = [file('.', text, 0o400)]
    const { target, get } = await serve({ [A]: items })
    expect([(await get(40_000)).code, (await get(40_000)).code, (await get(40_000)).code]).toEqual([1, 1, 0])
    expect(itemsAt(target)).toEqual(items)
  })

  it("get --missing keeps the user's files, also one that has appeared meanwhile", async () => {
    const { target, get } = await serve({ [A]: PHOTOS })
    mkdirSync(join(target, 'd'), { recursive: true })
    writeFileSync(join(target, 'd/small'), 'mine')
    expect((await get(100_000, ['--missing'])).code).toBe(1)
    writeFileSync(join(target, 'a'), 'mine')
    expect(await get(PHOTOS_BYTES)).toMatchObject({ code: 1, stderr: expect.stringContaining('a already exists') })
    expect((await get(PHOTOS_BYTES - 100_000, ['--missing'])).code).toBe(0)
    const texts = (items: readonly Item[]) => items.map(({ name, text }) => [name, text])
    const mine = PHOTOS.map((item) => (['a', 'd/small'].includes(item.name) ? { ...item, text: 'mine' } : item))
    expect(texts(itemsAt(target))).toEqual(texts(mine))
  })

  it('get takes nothing from the download of another version', async () => {
    const other = PHOTOS.map((item) => (item.type === 'File' ? { ...item, text: noise(item.text.length) } : item))
    const { home, target, get } = await serve({ [A]: PHOTOS, [B]: other })
    await get(100_000)
    expect(await get(Infinity, [], B)).toMatchObject({ code: 0, stderr: expect.stringContaining('starts anew') })
    expect([itemsAt(target), readdirSync(home)]).toEqual([other, ['out']])
  })

  it('get downloads a file again that has been cut short or deleted meanwhile', async () => {
    const { target, get, kept } = await serve({ [A]: PHOTOS })
    await get(PHOTOS_BYTES - 10_000)
    truncateSync(join(kept(), 'content/a'), 5)
    rmSync(join(kept(), 'content/d/e/empty'))
    expect((await get(100_000)).code).toBe(0)
    expect(itemsAt(target)).toEqual(PHOTOS)
  })

  it('get takes nothing from a directory that others can write to', async () => {
    const { target, get, kept } = await serve({ [A]: PHOTOS })
    await get(100_000)
    chmodSync(kept(), 0o777)
    writeFileSync(join(kept(), 'content/a'), noise(30_000), 'latin1')
    expect((await get(Infinity)).code).toBe(0)
    expect(itemsAt(target)).toEqual(PHOTOS)
  })

  it('get takes nothing from a directory that only looks like its own, as downloaded content can', async () => {
    const { target, get, kept } = await serve({ [A]: PHOTOS })
    await get(100_000)
    const folder = kept()
    cpSync(folder, target, { recursive: true })
    discard(folder)
    renameSync(target, folder)
    chmodSync(folder, 0o700)
    writeFileSync(join(folder, 'content/a'), noise(30_000), 'latin1')
    expect((await get(Infinity)).code).toBe(0)
    expect(itemsAt(target)).toEqual(PHOTOS)
  })

  it("get does not take the peer's filling for the content of a file that has been repaired meanwhile", async () => {
    const whole = file('bad', noise(100_000))
    const versions = { [A]: [folder('.'), { ...whole, lostAt: 10_000 }] }
    const { target, get } = await serve(versions)
    await get(50_000)
    versions[A] = [folder('.'), whole]
    expect((await get(Infinity)).code).toBe(0)
    expect(itemsAt(target)).toEqual(versions[A])
  })

  it('get names a begun file that has a lost block, and saves the rest', async () => {
    const damaged = { ...file('bad', noise(100_000)), lostAt: 10_000 }
    const rest = [folder('.'), file('z', 'z')]
    const { target, get } = await serve({ [A]: rest.toSpliced(1, 0, damaged) })
    await get(50_000)
    expect(await get(50_000)).toMatchObject({ code: 6, stderr: expect.stringMatching(/^not saved: bad: .*no copy/) })
    expect(itemsAt(target)).toEqual(rest)
  })

  it('get asks for more paths than fit into a request, and for none that it has', async () => {
    const links = Array.from({ length: 6_000 }, (_, i) => link(`${10_000 + i}${'n'.repeat(180)}`, 't'))
    const items = [folder('.', 0o500), file('0', noise(10_000)), ...links]
    const { target, get, kept } = await serve({ [A]: items })
    await get(20_000)
    const { ino } = lstatSync(join(kept(), 'content/0'))
    expect(await get(Infinity)).toMatchObject({ code: 0, stderr: '' })
    expect([itemsAt(target), lstatSync(join(target, '0')).ino]).toEqual([items, ino])
  })
})

describe('on a disk', () => {
  type Call =
    'symlinkSync' | 'lutimesSync' | 'chmodSync' | 'mkdirSync' | 'writeSync' | 'ftruncateSync' | 'writeFileSync'
  /** Makes a system call fail, if `when` holds for its arguments. Returns a function that repairs it. */
  function failing(call: Call, code: string, when = (..._: unknown[]) => true) {
    const real = fs[call]
    const spy = vi.spyOn(fs, call).mockImplementation((...args: unknown[]) => {
      if (when(...args)) throw Object.assign(new Error(`${code}: refused, ${call}`), { code })
      return Reflect.apply(real, fs, args)
    })
    syncBuiltinESMExports()
    const repair = () => {
      spy.mockRestore()
      syncBuiltinESMExports()
    }
    onTestFinished(repair)
    return repair
  }
  const named = (name: string) => (path: unknown) => String(path).endsWith(name)
  const isFar = (...args: unknown[]) => Number(args[4]) > 100_000
  const contents = (items: readonly Item[]) => items.map(({ name, text }) => [name, text])

  it.each<[string, Parameters<typeof failing>, string, string[]]>([
    ['has no symlinks', ['symlinkSync', 'ENOSYS'], 'd/link', ['d/link']],
    ['refuses a directory', ['mkdirSync', 'EINVAL', named('/d/e')], 'd/e', ['d/e', 'd/e/empty']],
    ['limits the size of a file', ['writeSync', 'EFBIG', isFar], 'd/large', ['d/large']],
    ['refuses the hole at the end of a file', ['ftruncateSync', 'EFBIG'], 'd/large', ['d/large']],
    ['refuses a time', ['lutimesSync', 'EPERM', named('/a')], 'the time of a', []],
    ['refuses a mode', ['chmodSync', 'EPERM', named('/d')], 'the permissions of d', []],
  ])('that %s, get names the entry, and saves the rest', async (_, fault, what, lost) => {
    const { target, get } = await serve({ [A]: PHOTOS })
    const repair = failing(...fault)
    const { code, stderr } = await get(Infinity)
    repair()
    expect([code, stderr]).toEqual([6, expect.stringMatching(`^not saved: ${what}: refused\nerror .* 1 entry`)])
    expect(contents(itemsAt(target))).toEqual(contents(PHOTOS.filter(({ name }) => !lost.includes(name))))
  })

  it('that refuses a time, get names it again after a broken connection', async () => {
    const { get } = await serve({ [A]: PHOTOS })
    failing('lutimesSync', 'EPERM', named('/a'))
    await get(100_000)
    expect(await get(Infinity)).toMatchObject({ code: 6, stderr: expect.stringContaining('the time of a') })
  })

  it.each(['ENOSPC', 'EIO'])('that fails as a whole with %s, get stops, and goes on later', async (errno) => {
    const { target, get, kept } = await serve({ [A]: PHOTOS })
    const repairs = [failing('writeSync', errno, isFar)]
    if (errno === 'EIO') repairs.push(failing('writeFileSync', errno, named('probe')))
    const { code, stderr } = await get(Infinity)
    expect([code, stderr]).toEqual([1, expect.stringMatching(`^what has arrived is kept .*\nerror .*${errno}`)])
    for (const repair of repairs) repair()
    // The second link keeps the inode from being used again.
    linkSync(join(kept(), 'content/a'), `${target}.a`)
    expect((await get(Infinity)).code).toBe(0)
    expect([itemsAt(target), lstatSync(join(target, 'a')).nlink]).toEqual([PHOTOS, 2])
  })

  const IMAGE = `boot${'\0'.repeat(3_000_000)}data${'\0'.repeat(3_000_000)}`

  it.each([
    ['a single file', [file('.', IMAGE)], '.'],
    ['a file in a folder', [folder('.'), file('a', 'a'), file('image', IMAGE)], 'image'],
    ['a file of only zeros', [file('.', '\0'.repeat(3_000_000))], '.'],
  ])('get leaves holes in %s', async (_, items, name) => {
    const { target, get } = await serve({ [A]: items })
    expect((await get(Infinity)).code).toBe(0)
    expect(itemsAt(target)).toEqual(items)
    expect(lstatSync(join(target, name)).blocks * 512).toBeLessThan(100_000)
  })
})
