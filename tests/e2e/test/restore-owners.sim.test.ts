import fs, {
  chmodSync,
  existsSync,
  lchownSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { NEEDS_ROOT, SeededRandom } from '@cluster/testkit'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { ctl } from '../src/outage/ctl.ts'
import { MemoryPeers } from '../src/outage/memory-peers.ts'

const SIDE = '.ipfs-cluster-owners'
const HEADER = '# ipfs-cluster: owners and hard links, format 1\n'
let peers: MemoryPeers
let count = 0
/** The folder of a test, which is also the name of its backup. */
let name: string
const at = (path = '') => join(peers.folder, name, path)
const out = (path = '') => join(peers.folder, `${name}.out`, path)

beforeAll(async () => {
  peers = await MemoryPeers.start()
})
afterAll(() => peers[Symbol.asyncDispose]())
beforeEach(() => {
  name = `folder${++count}`
  mkdirSync(at())
})
const spies: { mockRestore(): void }[] = []
afterEach(() => {
  for (const spy of spies.splice(0)) spy.mockRestore()
  syncBuiltinESMExports()
})

function run(...words: string[]) {
  const [member] = peers.members
  if (member === undefined) throw new Error('expected a peer')
  vi.stubEnv('XDG_CACHE_HOME', join(peers.folder, 'cache'))
  return peers.run(() => ctl(member, words))
}

async function ok(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...words)
  expect(code, stdout + stderr).toBe(0)
  return stdout.trim()
}

function write(path: string, content: string | Uint8Array = path, owner?: readonly [number, number]): void {
  mkdirSync(dirname(at(path)), { recursive: true })
  writeFileSync(at(path), content)
  if (owner) lchownSync(at(path), ...owner)
}

function link(first: string, ...paths: string[]): void {
  for (const path of paths) {
    mkdirSync(dirname(at(path)), { recursive: true })
    linkSync(at(first), at(path))
  }
}

const pathsIn = (top: string): string[] =>
  lstatSync(top).isDirectory() ? ['', ...readdirSync(top, { recursive: true, encoding: 'utf8' }).sort()] : ['']

/** All that a restore keeps. A file names the first path of its inode. */
function treeAt(top: string): string[] {
  const firsts = new Map<number, string>()
  return pathsIn(top).map((path) => {
    const stats = lstatSync(join(top, path))
    if (!firsts.has(stats.ino)) firsts.set(stats.ino, path)
    const content = stats.isFile() ? readFileSync(join(top, path), 'latin1') : ''
    return [path, stats.uid, stats.gid, stats.mode, stats.mtimeMs, firsts.get(stats.ino), content].join(' ')
  })
}

function save(...flags: string[]): Promise<string> {
  for (const path of pathsIn(at())) lutimesSync(at(path), 1_000, 1_000)
  return ok('save', ...flags, at())
}

const isOneFile = (a: string, b: string) => lstatSync(a).ino === lstatSync(b).ino
const ownerOf = (path: string) => `${lstatSync(path).uid}:${lstatSync(path).gid}`

function failIn(call: 'linkSync' | 'writeSync', code: string, fails = (_: unknown[]) => true): void {
  const real = fs[call] as (...args: unknown[]) => never
  const fail = (...args: unknown[]) => {
    if (fails(args)) throw Object.assign(new Error(`${code}: not here, ${call}`), { code })
    return real(...args)
  }
  spies.push(vi.spyOn(fs, call).mockImplementation(fail))
  syncBuiltinESMExports()
}

describe('hard links', () => {
  beforeEach(() => {
    write('a/first', name)
    link('a/first', 'a/second', 'b/c/third', 'b/"fourth"\n')
    write('b/twin', name)
  })

  it('come back across folders, and the restored folder has the same CID', async () => {
    chmodSync(at('b/c'), 0o555)
    const cid = await save()
    expect(await run('get', name, '-o', out())).toMatchObject({ code: 0, stderr: '' })
    expect(treeAt(out())).toEqual(treeAt(at()))
    expect(await ok('save', '--only-hash', out())).toBe(cid)
    for (const path of [at('b/c'), out('b/c')]) chmodSync(path, 0o755)
  })

  it('come back in a subfolder that lacks the first', async () => {
    await save()
    await ok('get', `${name}/b`, '-o', out())
    expect(treeAt(out())).toEqual(treeAt(at('b')))
  })

  it('are read once', async () => {
    write('a/first', new SeededRandom(1).bytes(1_100_000))
    const opened = vi.spyOn(fs.promises, 'open')
    spies.push(opened)
    syncBuiltinESMExports()
    await save()
    expect(opened.mock.calls.map(([path]) => path).filter((path) => `${path}`.startsWith(at()))).toEqual([
      at('a/first'),
    ])
    await ok('get', name, '-o', out())
    expect(treeAt(out())).toEqual(treeAt(at()))
  })

  it('that are missing are linked to each other, and not to an existing file', async () => {
    await save()
    expect(await ok('get', name, '--missing', '-o', at())).toContain('nothing is missing')
    for (const path of ['a/second', 'b/c']) rmSync(at(path), { recursive: true })
    await ok('get', name, '--missing', '-o', at())
    expect([isOneFile(at('a/second'), at('b/c/third')), isOneFile(at('a/second'), at('a/first'))]).toEqual([
      true,
      false,
    ])
    expect(pathsIn(at()).filter((path) => path.includes(SIDE))).toEqual([])
  })

  it('come back after a full disk has interrupted the download', async () => {
    write('z', 'the last file')
    await save()
    failIn('writeSync', 'ENOSPC', ([, data]) => Buffer.from(data as Uint8Array).includes('the last'))
    expect(await run('get', name, '-o', out())).toMatchObject({
      stderr: expect.stringContaining('repeat this command'),
    })
    spies.pop()?.mockRestore()
    syncBuiltinESMExports()
    await ok('get', name, '-o', out())
    expect(treeAt(out())).toEqual(treeAt(at()))
  })

  it('become copies on a disk without them, with one warning', async () => {
    await save()
    failIn('linkSync', 'EPERM')
    const stderr = expect.stringMatching(/^warning: hard links that have become copies: 3, such as .*\n$/)
    expect(await run('get', name, '-o', out())).toMatchObject({ code: 0, stderr })
    expect([pathsIn(out()), readFileSync(out('b/c/third'), 'utf8')]).toEqual([pathsIn(at()), name])
  })

  it('end for a file that is edited, and stay among the others', async () => {
    await save()
    write('edit', name.toUpperCase())
    lutimesSync(at('edit'), 1_000, 1_000)
    await ok('files', 'add', '--wait', at('edit'), `${name}/a/first`)
    await ok('get', name, '-o', out())
    expect(['a/first', 'a/second'].map((path) => readFileSync(out(path), 'utf8'))).toEqual([name.toUpperCase(), name])
    expect(isOneFile(out('a/second'), out('b/c/third'))).toBe(true)
  })

  it('come back between several arguments', async () => {
    await ok('save', '--name', name, at('a/first'), at('b'))
    await ok('get', name, '-o', out())
    expect([readdirSync(out()), isOneFile(out('first'), out('b/c/third'))]).toEqual([['b', 'first'], true])
  })

  it('are not recorded by `add`, also with --keep', async () => {
    const cid = await ok('add', '-r', '-Q', '--keep=2', '--name', name, '--preserve-mode', '--preserve-mtime', at())
    expect(await ok('ls', '-r', cid)).not.toContain(SIDE)
  })

  it("leave a user's own files with the name of a side file as they are", async () => {
    for (const path of [SIDE, `a/${SIDE}`, `a/${SIDE}.1`, `b/${SIDE}/file`]) {
      write(path, `${HEADER}"." owner 77 77\n`)
      chmodSync(at(path), 0o600)
    }
    await save()
    await ok('get', name, '-o', out())
    expect(treeAt(out())).toEqual(treeAt(at()))
    await ok('get', `${name}/b/twin`, '-o', out('single'))
    expect(ownerOf(out('single'))).toBe(ownerOf(at('b/twin')))
  })
})

it("a user's own folder, whose files have no other links in it, has no side file", async () => {
  lchownSync(at(), -1, process.getegid?.() ?? 0)
  write('a/file')
  linkSync(at('a/file'), out())
  expect(await ok('ls', '-r', await save())).not.toContain(SIDE)
})

describe('owners', NEEDS_ROOT, () => {
  beforeEach(() => {
    for (const path of ['a/b/file', 'a/other']) write(path)
    symlinkSync('other', at('a/symlink'))
    for (const path of pathsIn(at())) lchownSync(at(path), 61_001, 61_002)
  })

  it("of another user's home take one line", async () => {
    await save()
    expect((await ok('ls', '-r', name)).split(SIDE)).toHaveLength(2)
    expect(await ok('cat', `${name}/${SIDE}`)).toBe(`${HEADER}"." owner 61001 61002`)
  })

  it.each(['', 'a', 'a/b', 'a/b/file', 'a/other', 'a/symlink'])('come back for "%s"', async (path) => {
    lchownSync(at('a/b'), 61_003, 0)
    lchownSync(at('a/b/file'), 61_003, 0)
    lchownSync(at('a/symlink'), 0, 61_004)
    await save()
    await ok('get', join(name, path), '-o', out())
    expect(treeAt(out())).toEqual(treeAt(at(path)))
  })

  async function saveAsOwner(): Promise<string> {
    const ids = process as { geteuid(): number; getegid(): number }
    const mocks = [vi.spyOn(ids, 'geteuid').mockReturnValue(61_001), vi.spyOn(ids, 'getegid').mockReturnValue(61_002)]
    const cid = await save().finally(() => {
      for (const mock of mocks) mock.mockRestore()
    })
    expect(await ok('ls', '-r', cid)).not.toContain(SIDE)
    return cid
  }

  it.each(['', 'a/b', 'a/other'])('come back for "%s" of a folder that its owner has saved', async (path) => {
    // Its own content, since a CID does not tell two backups apart.
    write('a/other', name)
    for (const top of [await saveAsOwner(), name]) {
      rmSync(out(), { recursive: true, force: true })
      await ok('get', join(top, path), '-o', out())
      expect(treeAt(out())).toEqual(treeAt(at(path)))
    }
  })

  it('stay through an edit and a rollback', async () => {
    const cid = await saveAsOwner()
    for (const [i, words] of [
      ['files', 'rm', '--wait', `${name}/a/other`],
      ['pin', 'set', name, cid],
    ].entries()) {
      await ok(...words)
      await ok('get', `${name}/a/b/file`, '-o', `${out()}${i}`)
      expect(ownerOf(`${out()}${i}`)).toBe('61001:61002')
    }
  })

  it('come back for a single file, from the version that is named', async () => {
    write('a/other', name)
    const cid = await ok('save', '--name', name, at('a/other'))
    lchownSync(at('a/other'), 61_003, 61_003)
    expect(await ok('save', '--name', `${name}-twin`, at('a/other'))).toBe(cid)
    const owners = []
    for (const [i, source] of [name, `${name}-twin`, cid].entries()) {
      await ok('get', source, '-o', `${out()}${i}`)
      owners.push(ownerOf(`${out()}${i}`))
    }
    expect(owners).toEqual(['61001:61002', '61003:61003', '0:0'])
  })

  it('come back with --missing, which changes no existing entry', async () => {
    await save()
    rmSync(at('a/b/file'))
    write('a/b/new')
    for (const path of ['a/b', 'a/other']) lchownSync(at(path), 5, 5)
    await ok('get', name, '--missing', '-o', at())
    expect(['a/b/file', 'a/b', 'a/other'].map((path) => ownerOf(at(path)))).toEqual(['61001:61002', '5:5', '5:5'])
  })

  it('are not set on an existing directory with entries, and one warning says how to', async () => {
    await save()
    mkdirSync(out('a/own'), { recursive: true })
    expect(await run('get', name, '-o', out())).toMatchObject({
      code: 0,
      stderr: `warning: the existing directory ${out()} keeps an owner that it did not have in the backup, as does 1 other. Fix: chown 61001:61002 ${out()}\n`,
    })
    expect([ownerOf(out()), ownerOf(out('a/other'))]).toEqual(['0:0', '61001:61002'])
    for (const path of ['', 'a']) lchownSync(out(path), 61_001, 61_002)
    expect(await run('get', name, '--force', '-o', out())).toMatchObject({ code: 0, stderr: '' })
  })

  it('are named once for a user who cannot set them', async () => {
    await save()
    spies.push(vi.spyOn(process as { geteuid(): number }, 'geteuid').mockReturnValue(1_000))
    const stderr = expect.stringMatching(/^warning: entries whose owner or group could not be set: 6, .* as root\n$/)
    expect(await run('get', name, '-o', out())).toMatchObject({ code: 0, stderr })
    expect(pathsIn(out())).toEqual(pathsIn(at()))
  })
})

describe('a side file that `save` has not written', () => {
  /** With a mode and without a time, it is taken for one. */
  async function getWith(...lines: string[]): Promise<string> {
    write(SIDE, `${HEADER}${lines.join('\n')}\n`)
    chmodSync(at(SIDE), 0o600)
    const cid = await ok('add', '-r', '-Q', '--hidden', '--preserve-mode', '--wait', at())
    await ok('get', cid, '-o', out())
    return cid
  }

  it('changes nothing outside the download, and makes no setuid file', NEEDS_ROOT, async () => {
    const outside = join(peers.folder, `${name}.outside`)
    writeFileSync(outside, 'same')
    const before = lstatSync(outside)
    write('file', 'same')
    chmodSync(at('file'), 0o6755)
    symlinkSync(outside, at('symlink'))
    symlinkSync(peers.folder, at('up'))
    const ways = [
      outside,
      'symlink',
      `up/${basename(outside)}`,
      `../${basename(outside)}`,
      `../../${basename(outside)}`,
    ]
    await getWith(
      '"file" owner 61001 61001',
      '"file" link "symlink"',
      ...ways.flatMap((way) => [`"${way}" owner 61001 61001`, `"${way}" link "file"`]),
    )
    expect(lstatSync(outside)).toEqual(before)
    expect(lstatSync(out('file'))).toMatchObject({ uid: 61_001, nlink: 1, mode: 0o100755 })
    expect(existsSync(out(SIDE))).toBe(false)
  })

  it('finds an owner by name, and else by number', NEEDS_ROOT, async () => {
    write('file')
    const [, user, uid] = /^(\w+):x:([1-9]\d*):/m.exec(readFileSync('/etc/passwd', 'utf8')) ?? []
    await getWith(`"file" owner 61001(${user}) 61002(no-such-group)`)
    expect(ownerOf(out('file'))).toBe(`${uid}:61002`)
  })

  it('finds an owner by number alone with --numeric-owner', NEEDS_ROOT, async () => {
    write('file')
    const nameIn = (file: string) => /^(\w+):x:[1-9]/m.exec(readFileSync(file, 'utf8'))?.[1]
    const cid = await getWith(`"file" owner 61001(${nameIn('/etc/passwd')}) 61002(${nameIn('/etc/group')})`)
    await ok('get', cid, '--numeric-owner', '--force', '-o', out())
    expect(ownerOf(out('file'))).toBe('61001:61002')
  })

  it('stays a file if a line is not understood', async () => {
    await getWith('my notes')
    expect(readFileSync(out(SIDE), 'utf8')).toBe(`${HEADER}my notes\n`)
  })
})
