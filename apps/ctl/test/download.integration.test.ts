import { once } from 'node:events'
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  ADMIN_ACCOUNT,
  type ByteRange,
  ClusterError,
  type ContentDag,
  type ContentEntry,
  PinKey,
} from '@cluster/interface'
import { freePort } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { progressText } from '../src/download/progress.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'
import { END, entry } from './tar.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const TOP = entry('r', 'Directory')

const savedIn = (folder: string, recursive = false) =>
  readdirSync(folder, { recursive, encoding: 'utf8' })
    .filter((name) => !name.startsWith('.ipfs-cluster-partial-'))
    .sort()

async function serve(...parts: readonly (Buffer | Error)[]) {
  const folder = mkdtempSync(join(tmpdir(), 'get-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const { api, host } = await startCluster()
  const downloads: unknown[] = []
  async function* archive(options?: unknown) {
    downloads.push(options)
    for (const part of parts) {
      if (!(part instanceof Error)) yield part
      else throw part
    }
  }
  const block = Buffer.from('0123456789')
  async function* read(range?: ByteRange) {
    yield block.subarray(range?.start, range?.end)
  }
  const file = { name: '', cid: A, size: 10n, isFolder: false, read }
  const dagAt = async (path: string): Promise<ContentDag> => {
    if (path !== `/ipfs/${A}`) throw new ClusterError('PATH_NOT_FOUND', { path })
    return { ...file, block, file, car: archive, tar: archive }
  }
  Object.assign(api, { dagAt })
  const run = (...words: string[]) => runProgram(['-l', host, ...words])
  const target = join(folder, 'out')
  const list = (...entries: ContentEntry[]) =>
    Object.assign(api, {
      async *entriesAt() {
        yield entries
      },
    })
  return {
    api,
    folder,
    target,
    run,
    list,
    downloads,
    get: (...flags: string[]) => run('get', '-o', target, ...flags, A),
  }
}

it('cat prints files and ranges, and keeps errors out of them', async () => {
  const { run } = await serve()
  expect(await run('cat', A, A)).toMatchObject({ code: 0, stdout: '01234567890123456789' })
  expect(await run('cat', '--offset', '2', '--length', '3', A)).toMatchObject({ code: 0, stdout: '234' })
  expect(await run('cat', '--offset', '10', A)).toMatchObject({ code: 0, stdout: '' })
  expect(await run('cat', `${A}/x`)).toMatchObject({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('not exist'),
  })
})

it.each(['a ', 'a\n', ' '])('cat and get ask for the name %j as it is', async (name) => {
  const { run, target } = await serve()
  for (const words of [['cat'], ['get', '-o', target]])
    for (const root of [A, `/ipfs/${A}`])
      expect((await run(...words, `${root}/${name}`)).stderr).toContain(`/ipfs/${A}/${name} does not exist`)
})

it('cat and get give the connection hints of other commands', async () => {
  const { target } = await serve()
  for (const words of [['cat'], ['get', '-o', target]])
    expect(await runProgram(['-l', '/ip4/127.0.0.1/tcp/1', ...words, A])).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(/^error .*\nNo peer is listening at /),
    })
})

it.each(['<p>Log in</p>', ''])('cat and get do not take the web page %j for content', async (page) => {
  const { folder, target } = await serve()
  const server = createServer((_, res) => res.setHeader('content-type', 'text/html').end(page))
  const port = await freePort()
  await once(server.listen(port, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  for (const words of [['cat'], ['get', '--format', 'car', '-o', target]])
    expect(await runProgram(['-l', `/ip4/127.0.0.1/tcp/${port}`, ...words, A])).toEqual({
      code: 2,
      stdout: '',
      stderr: expect.stringContaining('text/html'),
    })
  expect(readdirSync(folder)).toEqual([])
})

it('get saves a directory with symlinks and any names', async () => {
  // macOS has no file names that are not UTF-8.
  const odd = process.platform === 'linux' ? 'd/\xff' : 'd/x'
  const long = entry('././@LongLink', 'NextFileHasLongPath', `r/${odd}\0`)
  const link = entry('r/l', 'SymbolicLink', '../x')
  const { folder, target, get } = await serve(TOP, entry('r/d', 'Directory'), long, entry('_', 'File', 'a'), link, END)
  expect(await get()).toMatchObject({ code: 0, stdout: `saved ${target}\n` })
  expect(readFileSync(Buffer.from(`${target}/${odd}`, 'latin1'), 'utf8')).toBe('a')
  expect([readlinkSync(`${target}/l`), readdirSync(folder)]).toEqual(['../x', ['out']])
  rmSync(`${target}/l`)
  symlinkSync('elsewhere', `${target}/l`)
  expect([(await get('--force')).code, readlinkSync(`${target}/l`)]).toEqual([0, '../x'])
})

it.each([
  ['a parent name', 'unsafe', [entry('r/../../x', 'File', 'a'), END]],
  ['an absolute name', 'unsafe', [entry('/r/x', 'File', 'a'), END]],
  ['a second top entry', 'unsafe', [entry('rx', 'File', 'a'), END]],
  ['a name below a symlink', 'unsafe', [entry('r/l', 'SymbolicLink', '../..'), entry('r/l/x', 'File', 'a'), END]],
  ['a marker outside the target', 'unsafe', [entry('r/../x', 'Link', 'why'), END]],
  ['a missing end marker', 'cut short', [entry('r/a', 'File', 'a')]],
  ['a broken connection', 'error saving', [entry('r/a', 'File', 'a'), new Error('lost')]],
])('get fails and saves nothing for %s', async (_, message, parts) => {
  const { folder, get } = await serve(TOP, ...parts)
  expect(await get()).toMatchObject({ code: 1, stderr: expect.stringContaining(message) })
  expect(savedIn(folder)).toEqual([])
})

const LONG = 'n'.repeat(256)
const DEEP = Array.from({ length: 21 }, (_, level) => `r${`/${'d'.repeat(200)}`.repeat(level + 1)}`)
const CLASH = 'this disk cannot tell its name from that of another entry'

it.each([
  ['a long name', `${LONG}: name too long`, [entry(`r/${LONG}`, 'File', 'x'.repeat(600))]],
  ['a name of 70 kB', 'n: name too long', [entry(`r/${'n'.repeat(70_000)}`, 'File', 'x')]],
  ['a long path', 'd: name too long', DEEP.map((path) => entry(path, 'Directory'))],
  ['a long symlink', 'l: name too long', [entry('r/l', 'SymbolicLink', 't'.repeat(70_000))]],
  ['a name that is taken', `a: ${CLASH}`, [entry('r/a', 'File', 'second')]],
  ['a file over a symlink', `l: ${CLASH}`, [entry('r/l', 'SymbolicLink', '../../x'), entry('r/l', 'File', 'x')]],
  [
    'a directory over a symlink, with its entries',
    `l: ${CLASH}`,
    [entry('r/l', 'SymbolicLink', '../..'), entry('r/l', 'Directory'), entry('r/l/x', 'File', 'x')],
  ],
  [
    'a refused file that is also damaged',
    'too long',
    [entry(`r/${LONG}`, 'File', '\0'), entry(`r/${LONG}`, 'Link', '!')],
  ],
  ['a pipe', 'p: it has the unsupported type FIFO', [entry('r/p', 'FIFO')]],
])('get names %s, and saves the rest', async (_, message, parts) => {
  const { folder, target, get } = await serve(TOP, entry('r/a', 'File', 'a'), ...parts, entry('r/z', 'File', 'z'), END)
  const { code, stderr } = await get()
  expect([code, ...stderr.split('\n')]).toEqual([
    6,
    expect.stringMatching(`^not saved: .*${message}$`),
    expect.stringContaining('1 entry could not be written'),
    '',
  ])
  expect(['a', 'z'].map((name) => readFileSync(join(target, name), 'utf8'))).toEqual(['a', 'z'])
  expect(readdirSync(folder)).toEqual(['out'])
})

it('get accepts a trailing slash only for a directory, and names a missing parent', async () => {
  const { folder, target, run } = await serve(entry('r', 'File', 'a'), END)
  const refusal = (text: string) => ({ code: 1, stderr: expect.stringContaining(text) })
  expect(await run('get', '-o', `${target}/`, A)).toMatchObject(refusal('ends with a slash'))
  expect(await run('get', '-o', `${target}/`, '--format=car', A)).toMatchObject(refusal('ends with a slash'))
  expect(await run('get', '-o', `${target}/x`, A)).toMatchObject(refusal(`there is no directory ${target}:`))
  expect(readdirSync(folder)).toEqual([])
  const directory = await serve(TOP, END)
  expect(await directory.run('get', '-o', `${target}/`, A)).toMatchObject({ code: 0 })
})

it('get replaces a file only with --force and a complete download, and never a symlink', async () => {
  const { folder, target, get, run } = await serve(Buffer.from('car'))
  const broken = await serve(Buffer.from('c'), new Error('lost'))
  writeFileSync(target, 'mine')
  expect((await get('--format', 'car')).code).toBe(1)
  expect((await broken.run('get', '--force', '--format', 'car', '-o', target, A)).code).toBe(1)
  symlinkSync(target, join(folder, 'link'))
  expect((await run('get', '--force', '--format', 'car', '-o', join(folder, 'link'), A)).code).toBe(1)
  expect(readFileSync(target, 'utf8')).toBe('mine')
  expect((await get('--format', 'car', '--force')).code).toBe(0)
  expect(readFileSync(target, 'utf8')).toBe('car')
})

it('get saves a file in an existing directory, and replaces it only with --force', async () => {
  const { target, get } = await serve(entry('r', 'File', 'a'), END)
  mkdirSync(target)
  const saved = join(target, A)
  expect(await get()).toMatchObject({ code: 0, stdout: `saved ${saved}\n` })
  writeFileSync(saved, 'mine')
  expect(await get()).toMatchObject({ code: 1, stderr: expect.stringContaining(`${saved} already exists`) })
  expect(readFileSync(saved, 'utf8')).toBe('mine')
  expect([(await get('--force')).code, (await get('--format', 'car')).code]).toEqual([0, 0])
  expect([readFileSync(saved, 'utf8'), readdirSync(target).sort()]).toEqual(['a', [A, `${A}.car`]])
})

it('get merges a directory into an existing one, and changes nothing if an entry is in the way', async () => {
  const entries = [entry('r/a', 'File', 'a'), entry('r/d', 'Directory'), entry('r/d/b', 'File', 'b')]
  const { folder, target, get } = await serve(TOP, ...entries, END)
  const files = () => savedIn(target, true)
  mkdirSync(target)
  symlinkSync(folder, join(target, 'd'))
  expect((await get()).code).toBe(1)
  expect([readdirSync(folder), savedIn(target)]).toEqual([['out'], ['d']])
  rmSync(join(target, 'd'))
  mkdirSync(join(target, 'd'))
  for (const name of ['d/b', 'd/c']) writeFileSync(join(target, name), 'mine')
  expect(await get()).toMatchObject({ code: 1, stderr: expect.stringContaining('d/b already exists') })
  expect(files()).toEqual(['d', 'd/b', 'd/c'])
  expect(await get('--force')).toMatchObject({ code: 0, stdout: `saved ${target}\n` })
  expect([files(), readFileSync(join(target, 'd/b'), 'utf8')]).toEqual([['a', 'd', 'd/b', 'd/c'], 'b'])
})

const listed = (name: string, isFolder = false): ContentEntry => ({ name, isFolder, cid: A, size: 1n, dagSize: 1n })
const LISTING = [listed('.', true), listed('a'), listed('d', true), listed('d/b')]
const TREE = [TOP, entry('r/a', 'File', 'a'), entry('r/d', 'Directory'), entry('r/d/b', 'File', 'b'), END]

it('get finds a conflict before it downloads', async () => {
  const { target, get, list, downloads } = await serve(...TREE)
  list(...LISTING)
  mkdirSync(join(target, 'd/b'), { recursive: true })
  expect(await get()).toMatchObject({ code: 1, stderr: expect.stringContaining('d/b already exists') })
  expect(downloads).toEqual([])
})

it.each(['--force', '--missing'])(
  'get %s names an entry that something is in the way of, and saves the rest',
  async (flag) => {
    const { target, get, list } = await serve(...(flag === '--force' ? TREE : [...TREE.slice(0, 2), END]))
    list(...LISTING)
    mkdirSync(join(target, 'd/b/mine'), { recursive: true })
    expect(await get(flag)).toMatchObject({
      code: 6,
      stderr: expect.stringMatching(/^not saved: d\/b: .* already exists.*\nerror/),
    })
    expect(filesIn(target)).toEqual(['a', 'd', 'd/b', 'd/b/mine'])
  },
)

it('get --missing names an entry whose name this disk cannot look up', async () => {
  const { target, get, list } = await serve(...TREE)
  list(...LISTING, listed(LONG))
  mkdirSync(target)
  expect(await get('--missing')).toMatchObject({ code: 6, stderr: expect.stringContaining(`${LONG}: name too long`) })
  expect(filesIn(target)).toEqual(['a', 'd', 'd/b'])
})

it('get --missing asks only for what is missing, by its exact name', async () => {
  const { target, get, list, downloads } = await serve(...TREE)
  list(...LISTING, { ...listed('\ufffd'), exactName: '\udcff' })
  mkdirSync(target)
  writeFileSync(join(target, 'a'), 'mine')
  expect(await get('--missing')).toMatchObject({ code: 0, stderr: '' })
  list(...LISTING)
  expect(await get('--missing')).toMatchObject({ code: 0, stdout: `nothing is missing in ${target}\n` })
  expect(downloads).toEqual([{ paths: ['d', '\udcff'], skipsUnreadable: true }])
})

it('get --missing keeps existing files with a peer that cannot list a tree', async () => {
  const { target, get, list } = await serve(...TREE)
  list({ ...listed('a'), dagSize: undefined })
  mkdirSync(target)
  writeFileSync(join(target, 'a'), 'mine')
  expect(await get('--missing')).toMatchObject({ code: 0, stderr: expect.stringContaining('all is downloaded') })
  expect(['a', 'd/b'].map((name) => readFileSync(join(target, name), 'utf8'))).toEqual(['mine', 'b'])
})

it('get replaces symlinks only with --force, and never writes through them', async () => {
  const { folder, target, get, list } = await serve(...TREE)
  list(...LISTING)
  mkdirSync(target)
  symlinkSync('../outside', join(target, 'a'))
  symlinkSync('..', join(target, 'd'))
  expect([(await get('--missing')).code, (await get('--force')).code]).toEqual([6, 0])
  expect(['a', 'd/b'].map((name) => readFileSync(join(target, name), 'utf8'))).toEqual(['a', 'b'])
  expect(readdirSync(folder)).toEqual(['out'])
})

it('get refuses a listing with a name outside the target', async () => {
  const { target, get, list } = await serve(...TREE)
  list(...LISTING, listed('..', true), listed('../x'))
  mkdirSync(target)
  expect(await get('--missing')).toMatchObject({ code: 1, stderr: expect.stringContaining('unsafe') })
})

const marker = (path: string) => entry(path, 'Link', 'no copy')
const DAMAGED = [
  TOP,
  entry('r/a', 'File', 'a'),
  entry('r/big', 'File', 'b\0\0'),
  marker('r/big'),
  entry('r/d', 'Directory'),
  entry('r/d/b', 'File', 'b'),
  marker('r/d'),
  marker('r/sub'),
  entry('r/z', 'File', 'z'),
]
const filesIn = (folder: string) => readdirSync(folder, { recursive: true }).sort()

it('get saves all but the unreadable entries, names them, and fails', async () => {
  const { target, get } = await serve(...DAMAGED, END)
  const { code, stdout, stderr } = await get()
  expect([code, stdout, filesIn(target)]).toEqual([6, `saved the rest in ${target}\n`, ['a', 'd', 'd/b', 'z']])
  expect(stderr.split('\n')).toEqual([
    'not saved: big: no copy',
    'not saved: some entries of d: no copy',
    'not saved: sub: no copy',
    expect.stringMatching(/3 entries could not be read. Fix: .* with --missing$/),
    '',
  ])
})

it('get --force keeps a file whose stored copy is unreadable', async () => {
  const { target, get } = await serve(...DAMAGED, END)
  mkdirSync(target)
  for (const name of ['a', 'big']) writeFileSync(join(target, name), 'mine')
  expect((await get('--force')).code).toBe(6)
  expect(['a', 'big'].map((name) => readFileSync(join(target, name), 'utf8'))).toEqual(['a', 'mine'])
})

it.each([
  ['its only file is unreadable', 'no copy. Fix:', [entry('r', 'File', '\0'), marker('r'), END]],
  ['the connection breaks before a marker', 'cut short', [...DAMAGED.slice(0, 3), new Error('stopped')]],
])('get saves nothing if %s', async (_, message, parts) => {
  const { folder, get } = await serve(...parts)
  const { code, stderr } = await get()
  expect([code, stderr, savedIn(folder)]).toEqual([1, expect.stringContaining(message), []])
  expect(stderr).not.toContain('not saved')
})

it('get --missing names what the listing cannot read, unless a file is there, and asks only for the rest', async () => {
  const { target, get, list, downloads } = await serve(TOP, marker('r'), entry('r/a', 'File', 'a'), END)
  const unreadable = [listed('.', true), listed('gone'), listed('mine'), listed('sub')]
  list(listed('.', true), listed('a'), ...unreadable.map((each) => ({ ...each, error: 'no copy' })))
  mkdirSync(join(target, 'sub'), { recursive: true })
  writeFileSync(join(target, 'mine'), '')
  const named = ['some entries of .', 'gone', 'sub'].map((what) => `not saved: ${what}: no copy\n`).join('')
  const failed = { code: 6, stderr: expect.stringMatching(`^${named}error`) }
  expect(await get('--missing')).toMatchObject(failed)
  expect(await get('--missing')).toMatchObject({ ...failed, stdout: '' })
  expect(downloads).toEqual([{ paths: ['a'], skipsUnreadable: true }])
})

it.each([[[]], [['--recursive']]])('ls %j names what the peer cannot read, and lists the rest', async (flags) => {
  const { run, list } = await serve()
  list({ ...listed('.', true), error: 'no shard' }, listed('a'), { ...listed('bad'), error: 'no copy' }, listed('z'))
  expect(await run('ls', ...flags, A)).toEqual({
    code: 6,
    stdout: expect.stringMatching(/^file .* a\nfile .* z\n$/),
    stderr: expect.stringMatching(
      /^not listed: some entries of \.: no shard\nnot listed: bad: no copy\nerror .* 2 entries/,
    ),
  })
})

it('get --format tar does not accept an archive with unreadable entries', async () => {
  const { get, downloads } = await serve(...TREE)
  await get('--format', 'tar')
  expect(downloads).toEqual([{ name: undefined, skipsUnreadable: undefined }])
})

const stored = (mode: number, secs: number) => ({ mode, mtime: new Date(secs * 1000) })
const metadataAt = (path: string) => stored(lstatSync(path).mode & 0o7777, lstatSync(path).mtimeMs / 1000)
const READ_ONLY = [
  entry('r', 'Directory', '', stored(0o500, 1)),
  entry('r/d', 'Directory', '', stored(0o500, 2)),
  entry('r/d/tool', 'File', 'a', stored(0o6700, -3)),
  entry('r/link', 'SymbolicLink', 'd/tool', stored(0o777, 4)),
]

it.each(['a new', 'an existing'])('get restores modes and times, but not setuid, in %s directory', async (kind) => {
  const { target, get } = await serve(...READ_ONLY, END)
  if (kind === 'an existing') mkdirSync(target, 0o700)
  expect((await get()).code).toBe(0)
  const found = ['', 'd', 'd/tool', 'link'].map((name) => metadataAt(join(target, name)))
  for (const name of ['', 'd']) chmodSync(join(target, name), 0o700)
  const top = kind === 'a new' ? stored(0o500, 1) : { mode: 0o700 }
  expect(found).toMatchObject([top, stored(0o500, 2), stored(0o700, -3), { mtime: new Date(4000) }])
})

it.each([
  ['its archive', { devmaj: 1, devmin: 0o4000 }, []],
  [
    'a listing if the peer runs 2.0.0',
    {},
    [{ name: '.', cid: A, size: 1n, dagSize: 1n, isFolder: false, mode: 0o4700 }],
  ],
])('get takes the special bits of a backup from %s', async (_, fields, listed) => {
  const { api, target, list, get } = await serve(entry('r', 'File', 'a', { ...stored(0o700, 1), ...fields }), END)
  const metadata = {
    [PinKey.savedFrom]: 'here:/tool',
    [PinKey.savedOwner]: `${process.geteuid?.()} ${process.getegid?.()}`,
  }
  const factors = { replicationFactorMin: 1, replicationFactorMax: 1 }
  const version = { id: '1', account: ADMIN_ACCOUNT, cid: A, name: 'tool', metadata, origins: [], createdAt: 1 }
  const requests = [{ ...version, ...factors, mode: 'recursive', status: 'pinned' }]
  Object.assign(api, { accounts: { onChange: () => () => undefined, requests: async () => ({ requests }) } })
  list(...listed)
  expect(await get()).toMatchObject({ code: 0, stderr: '' })
  expect(metadataAt(target).mode).toBe(0o4700)
})

it('get --force restores over an earlier restore, whose directories stay read-only', async () => {
  const { target, get } = await serve(...READ_ONLY, END)
  await get()
  writeFileSync(join(target, 'd/tool'), 'damaged')
  const codes = [(await get()).code, (await get('--force')).code]
  const modes = ['', 'd'].map((name) => metadataAt(join(target, name)).mode)
  for (const name of ['', 'd']) chmodSync(join(target, name), 0o700)
  expect([codes, modes, readFileSync(join(target, 'link'), 'utf8')]).toEqual([[1, 0], [0o500, 0o500], 'a'])
})

it('get removes the read-only directories of a failed download that it cannot go on from', async () => {
  const { folder, target, get } = await serve(...READ_ONLY)
  expect((await get()).code).toBe(1)
  const other = await serve(TOP, END)
  other.list(listed('.', true))
  expect([(await other.run('get', '-o', target, A)).code, filesIn(folder)]).toEqual([0, ['out']])
})

it("get gives a single file its stored time, but never that of the peer's clock", async () => {
  const key = await serve(entry('r', 'File', 'a', stored(0o600, 0)), END)
  const plain = await serve(entry('r', 'File', 'a', { ...stored(0o644, 1), ctime: new Date(1000) }), END)
  for (const { get } of [key, plain]) await get()
  expect(metadataAt(key.target)).toEqual(stored(0o600, 0))
  expect(lstatSync(plain.target).mtimeMs).toBeGreaterThan(1000)
})

it('the progress bar never claims that a download is complete', () => {
  expect(progressText(50, 100)).toContain('[============            ] 50%')
  expect(progressText(200, 100)).toContain('99%')
})
