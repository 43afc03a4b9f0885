import { spawnSync } from 'node:child_process'
import fs, { chmodSync, lchownSync, lstatSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { dirname, join } from 'node:path'
import { NEEDS_ROOT, needs } from '@cluster/testkit'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { ctl } from '../src/outage/ctl.ts'
import { MemoryPeers } from '../src/outage/memory-peers.ts'

const NEEDS_ACLS = needs('setfacl', spawnSync('setfacl', ['--version']).status === 0)
const umask = process.umask()
let peers: MemoryPeers
let count = 0
/** The folder of a test, which is also the name of its backup. */
let name: string
const at = (path = '') => join(peers.folder, name, path)
const out = (path = '') => join(peers.folder, `${name}.out`, path)

beforeAll(async () => {
  process.umask(0o022)
  peers = await MemoryPeers.start()
})
afterAll(() => {
  process.umask(umask)
  return peers[Symbol.asyncDispose]()
})
beforeEach(() => {
  name = `folder${++count}`
  mkdirSync(at())
})
const spies: { mockRestore(): void }[] = []
function restoreSpies(): void {
  for (const spy of spies.splice(0)) spy.mockRestore()
  syncBuiltinESMExports()
}
afterEach(restoreSpies)

function run(...words: string[]) {
  const [member] = peers.members
  if (member === undefined) throw new Error('expected a peer')
  vi.stubEnv('XDG_CACHE_HOME', join(peers.folder, `cache${process.geteuid?.()}`))
  return peers.run(() => ctl(member, words))
}

async function ok(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...words)
  expect(code, stdout + stderr).toBe(0)
  return stdout.trim()
}

/** A path that ends with a slash is a directory. */
function make(path: string, mode: number, owner?: readonly [number, number]): void {
  mkdirSync(path.endsWith('/') ? at(path) : dirname(at(path)), { recursive: true })
  if (!path.endsWith('/')) writeFileSync(at(path), `${name} ${path}`)
  if (owner) lchownSync(at(path), ...owner)
  chmodSync(at(path), mode)
}

const modeOf = (path: string): string => (lstatSync(path).mode & 0o7777).toString(8)
const modesOf = (...paths: string[]): string[] => paths.map((path) => modeOf(out(path)))
const rightsOf = (path: string): string => `${modeOf(path)} ${lstatSync(path).uid}:${lstatSync(path).gid}`
const setAcl = (path: string, entries: string) => expect(spawnSync('setfacl', ['-m', entries, path]).status).toBe(0)

/** Calls `before` ahead of each such call, which it may fail. */
function intercept(call: 'renameSync' | 'writeSync' | 'fchmodSync', before: (...args: unknown[]) => void): void {
  const real = fs[call] as (...args: unknown[]) => never
  const spy = vi.spyOn(fs, call).mockImplementation((...args: unknown[]) => {
    before(...args)
    return real(...args)
  })
  spies.push(spy)
  syncBuiltinESMExports()
}

function fail(code: string): never {
  throw Object.assign(new Error(`${code}: not here, call`), { code })
}

describe('an ACL', NEEDS_ACLS, () => {
  it('gives the group of a restored entry none of the rights of a named user', async () => {
    make('file', 0o600)
    make('folder/', 0o700)
    for (const path of ['file', 'folder']) setAcl(at(path), 'u:61001:rwx')
    await ok('save', at())
    await ok('get', name, '-o', out())
    expect(modesOf('file', 'folder')).toEqual(['600', '700'])
  })

  it('that is set after a backup, and denies a user, narrows the next one', async () => {
    make('a/file', 0o644)
    await ok('save', at())
    setAcl(at('a/file'), 'u:61001:-')
    await ok('save', at())
    await ok('get', name, '-o', out())
    expect(modesOf('a/file')).toEqual(['600'])
  })

  it('of the target is inherited by other content, but not by a backup', async () => {
    make('a/file', 0o640)
    await ok('save', at())
    mkdirSync(out())
    setAcl(out(), 'd:u:61001:rwx')
    await ok('get', name, '-o', out('backup'))
    await ok('get', await ok('add', '-r', '-Q', '--wait', at()), '-o', out('other'))
    const aclsIn = (path: string) => spawnSync('getfacl', ['-Rsnp', out(path)], { encoding: 'utf8' }).stdout
    expect([aclsIn('backup'), aclsIn('other')]).toEqual(['', expect.stringContaining('user:61001')])
  })
})

it('a file without any permission comes back private', NEEDS_ROOT, async () => {
  make('shadow', 0)
  await ok('save', at())
  await ok('get', name, '-o', out())
  expect(modesOf('shadow')).toEqual(['400'])
})

it('a backup does not take the group of a setgid target', NEEDS_ROOT, async () => {
  make('a/file', 0o640)
  await ok('save', at())
  mkdirSync(out())
  lchownSync(out(), 0, 61_002)
  chmodSync(out(), 0o2775)
  await ok('get', name, '-o', out('new'))
  expect([lstatSync(out('new/a/file')).gid, ...modesOf('new/a')]).toEqual([lstatSync(at('a/file')).gid, '755'])
})

describe('a user who is not root', NEEDS_ROOT, () => {
  const [USER, OTHER_GROUP] = [61_001, 61_300]
  const ids = process as Required<Pick<typeof process, 'seteuid' | 'setegid'>>
  beforeAll(() => chmodSync(peers.folder, 0o1777))
  beforeEach(() => make('/', 0o755, [USER, USER]))

  async function asUser(words: string[], gid = USER) {
    ids.setegid(gid)
    ids.seteuid(USER)
    try {
      return await run(...words)
    } finally {
      ids.seteuid(0)
      ids.setegid(0)
    }
  }

  describe("whose setgid directory has another's group", () => {
    const MODES = {
      'www/': 0o2750,
      'www/index': 0o640,
      'www/up/': 0o2770,
      'www/up/a': 0o660,
      'www/plain/': 0o750,
      'www/plain/b': 0o640,
    }
    const rights = () => Object.keys(MODES).map((path) => rightsOf(at(path)))
    let saved: string[]
    beforeEach(async () => {
      for (const [path, mode] of Object.entries(MODES)) make(path, mode, [USER, OTHER_GROUP])
      saved = rights()
      await ok('save', '--name', name, at('www'))
    })

    it('restores all of it in place', async () => {
      for (const entry of readdirSync(at('www'))) rmSync(at(`www/${entry}`), { recursive: true })
      expect(await asUser(['get', name, '--missing', '-o', at('www')])).toMatchObject({ code: 0, stderr: '' })
      expect(rights()).toEqual(saved)
    })

    it('restores one file in place', async () => {
      rmSync(at('www/index'))
      expect(await asUser(['get', `${name}/index`, '-o', at('www/index')])).toMatchObject({ code: 0, stderr: '' })
      expect(rights()).toEqual(saved)
    })

    it("gives the saved group's rights to no other group", async () => {
      const { stderr } = await asUser(['get', name, '-o', out()])
      expect(modesOf('', 'index', 'up', 'up/a')).toEqual(['700', '600', '700', '600'])
      expect(stderr).toContain('could not be set: 6')
    })
  })

  it('keeps the modes of their own files on a machine where they have another group', async () => {
    make('a/', 0o770, [USER, USER])
    make('a/file', 0o660, [USER, USER])
    expect((await asUser(['save', at()])).code).toBe(0)
    expect(await asUser(['get', name, '-o', out()], 61_005)).toMatchObject({ code: 0, stderr: '' })
    expect([rightsOf(out('a')), rightsOf(out('a/file'))]).toEqual(['770 61001:61005', '660 61001:61005'])
  })

  it.each([
    ['--missing', ['pub/a']],
    ['--force', ['pub/a']],
    ['--missing', ['pub/a', 'pub/b']],
  ])('hears nothing of a directory that stays as it is, with %s and without %j', async (flag, lost) => {
    make('pub/', 0o2755, [USER, OTHER_GROUP])
    for (const path of ['pub/a', 'pub/b']) make(path, 0o644, [USER, USER])
    await ok('save', at())
    for (const path of lost) rmSync(at(path))
    expect(await asUser(['get', name, flag, '-o', at()])).toMatchObject({ code: 0, stderr: '' })
    expect([rightsOf(at('pub')), rightsOf(at('pub/a'))]).toEqual(['2755 61001:61300', '644 61001:61001'])
  })

  it("does not give the saved group's rights to that of an empty target", async () => {
    make('/', 0o2770, [USER, OTHER_GROUP])
    make('file', 0o644, [USER, USER])
    await ok('save', at())
    mkdirSync(out())
    lchownSync(out(), USER, USER)
    const { code, stderr } = await asUser(['get', name, '-o', out()])
    expect([code, ...modesOf('')]).toEqual([6, '700'])
    expect(stderr.match(/not saved: the special bits of \.: /g)).toHaveLength(1)
  })
})

describe('an existing directory', () => {
  beforeEach(() => {
    make('a/file', 0o644)
    make('z', 0o644)
    chmodSync(at(), 0o700)
    mkdirSync(out())
  })

  it.each([[[]], [['--force']], [['--missing']]])(
    'that is empty is narrowed before an entry arrives, with %j',
    async (flags) => {
      await ok('save', at())
      const seen = new Set<string>()
      intercept('renameSync', (_, to) => dirname(`${to}`) === out() && seen.add(modeOf(out())))
      await ok('get', name, '-o', out(), ...flags)
      expect([[...seen], readdirSync(out())]).toEqual([['700'], ['a', 'z']])
    },
  )

  it('counts as empty if it is a new mount point, and after an interrupted download', async () => {
    await ok('save', at())
    mkdirSync(out('lost+found'))
    intercept('writeSync', (_, data) => Buffer.from(data as Uint8Array).includes(`${name} z`) && fail('ENOSPC'))
    expect((await run('get', name, '-o', out())).stderr).toContain('repeat this command')
    restoreSpies()
    await ok('get', name, '-o', out())
    expect(modesOf('')).toEqual(['700'])
  })

  it('is narrowed below the top too, and never widened', async () => {
    for (const [path, mode] of [
      [at(), 0o755],
      [at('a'), 0o750],
      [out(), 0o711],
    ] as const)
      chmodSync(path, mode)
    mkdirSync(out('a'))
    chmodSync(out('a'), 0o505)
    await ok('save', at())
    await ok('get', name, '--force', '-o', out())
    expect(modesOf('', 'a')).toEqual(['711', '500'])
    chmodSync(out('a'), 0o700)
  })

  it('keeps its mode if it has entries, or if the content has no modes', async () => {
    chmodSync(out(), 0o777)
    await ok('get', await ok('add', '-r', '-Q', '--wait', at()), '-o', out())
    await ok('save', at())
    await ok('get', name, '--force', '-o', out())
    expect(modesOf('')).toEqual(['777'])
  })

  it.each([
    [0o700, [0, 0], [61_001, 61_001]],
    [0o750, [0, 61_002], [0, 0]],
    [0o2750, [61_001, 61_002], [0, 0]],
  ] as const)('that is empty gets from root the saved owner: %d %j, not %j', NEEDS_ROOT, async (mode, saved, found) => {
    make('/', mode, saved)
    lchownSync(out(), found[0], found[1])
    await ok('save', at())
    expect(await run('get', name, '-o', out())).toMatchObject({ code: 0, stderr: '' })
    expect(rightsOf(out())).toBe(rightsOf(at()))
  })

  it('keeps its owner for content that is no backup', NEEDS_ROOT, async () => {
    lchownSync(out(), 61_001, 61_001)
    await ok('get', await ok('add', '-r', '-Q', '--preserve-mode', '--wait', at()), '-o', out())
    expect(rightsOf(out())).toBe('700 61001:61001')
  })

  it('that is empty gets the special bits', async () => {
    chmodSync(at(), 0o3750)
    await ok('save', at())
    await ok('get', name, '-o', out())
    expect(modesOf('')).toEqual(['3750'])
  })

  it('that cannot be narrowed gets no private content', async () => {
    await ok('save', at())
    intercept('fchmodSync', () => fail('EPERM'))
    const { code, stderr } = await run('get', name, '-o', out())
    expect([code, readdirSync(out()).filter((entry) => !entry.startsWith('.'))]).toEqual([1, []])
    expect(stderr).toMatch(/cannot be narrowed from 755 to 700.*Fix: /)
  })
})

it.each(['tar', 'car'])('a %s archive of a backup is private, unlike one of other content', async (format) => {
  make('file', 0o600)
  mkdirSync(out())
  await ok('get', await ok('save', at()), '--format', format, '-o', out('backup'))
  await ok('get', await ok('add', '-r', '-Q', '--wait', at()), '--format', format, '-o', out('other'))
  expect(modesOf('backup', 'other')).toEqual(['600', '644'])
})

describe('special bits', () => {
  const PATHS = ['bin/tool', 'bin/mail', 'shared', 'tmp']
  const SAVED = ['4755', '2755', '2770', '1777']
  beforeEach(() => {
    make('bin/tool', 0o4755)
    make('bin/mail', 0o2755)
    make('shared/', 0o2770)
    make('tmp/', 0o1777)
  })

  it('of a backup come back, also for one file, and with --missing', async () => {
    await ok('save', at())
    await ok('get', name, '-o', out())
    expect(modesOf(...PATHS)).toEqual(SAVED)
    rmSync(out('bin'), { recursive: true })
    await ok('get', name, '--missing', '-o', out())
    await ok('get', `${name}/bin/tool`, '-o', out('single'))
    expect(modesOf(...PATHS, 'single')).toEqual([...SAVED, '4755'])
  })

  it('come back with other owners', NEEDS_ROOT, async () => {
    make('bin/tool', 0o6755, [61_001, 61_002])
    await ok('save', at())
    await ok('get', name, '-o', out())
    expect(lstatSync(out('bin/tool'))).toMatchObject({ uid: 61_001, gid: 61_002, mode: 0o106755 })
  })

  it('are named, and not set, for a user who cannot set the saved owner', NEEDS_ROOT, async () => {
    for (const path of PATHS) make(/^bin/.test(path) ? path : `${path}/`, lstatSync(at(path)).mode, [61_001, 61_002])
    await ok('save', at())
    const lchown = vi.spyOn(fs, 'lchownSync').mockImplementation(() => fail('EPERM'))
    spies.push(lchown)
    syncBuiltinESMExports()
    const { code, stderr } = await run('get', name, '-o', out())
    expect([code, ...modesOf(...PATHS)]).toEqual([6, '755', '755', '770', '1777'])
    expect(stderr.match(/(?<=the special bits of )[^:]+/g)?.sort()).toEqual(['bin/mail', 'bin/tool', 'shared'])
  })

  it('are not set if the versions of a CID disagree on the owner', NEEDS_ROOT, async () => {
    const cid = await ok('save', '--name', name, at('bin/tool'))
    lchownSync(at('bin/tool'), 61_001, 61_001)
    chmodSync(at('bin/tool'), 0o4755)
    expect(await ok('save', '--name', `${name}-twin`, at('bin/tool'))).toBe(cid)
    expect([(await run('get', cid, '-o', out())).code, ...modesOf('')]).toEqual([6, '755'])
  })

  it('are not set for a file that an edit has added, whose owner is not recorded', async () => {
    await ok('save', at())
    await ok('files', 'add', '--wait', at('bin/tool'), `${name}/added`)
    expect([(await run('get', name, '-o', out())).code, ...modesOf('added')]).toEqual([6, '755'])
  })

  it('are not set for the programs of an edited version, which may lack a side file', NEEDS_ROOT, async () => {
    make('bin/tool', 0o4755, [61_001, 61_001])
    const saved = await ok('save', at())
    const edited = await ok('files', 'rm', '--wait', `${name}/bin/.ipfs-cluster-owners`)
    const get = async (source = name) => {
      rmSync(out(), { recursive: true, force: true })
      return [(await run('get', source, '-o', out())).code, rightsOf(out('bin/tool')), ...modesOf('shared')]
    }
    const [withheld, restored] = [
      [6, '755 0:0', '2770'],
      [0, '4755 61001:61001', '2770'],
    ]
    expect([await get(), await get(edited)]).toEqual([withheld, withheld])
    await ok('pin', 'set', name, saved)
    expect(await get()).toEqual(restored)
    await ok('pin', 'set', name, edited)
    expect(await get()).toEqual(withheld)
    make('new', 0o644)
    await ok('save', at())
    expect(await get()).toEqual(restored)
  })

  it("stay with their owner although a user's files are named like side files", NEEDS_ROOT, async () => {
    make('tmp/mine', 0o4755, [61_001, 61_001])
    make('tmp/.ipfs-cluster-owners.5', 0o600, [61_001, 61_001])
    await ok('save', at())
    await ok('get', `${name}/tmp/mine`, '-o', out())
    expect(lstatSync(out())).toMatchObject({ uid: 61_001, mode: 0o104755 })
  })

  it('are not set for a program whose side file is lost', NEEDS_ROOT, async () => {
    make('bin/tool', 0o4755, [61_001, 61_001])
    await ok('save', at())
    intercept('writeSync', (_, data) => Buffer.from(data as Uint8Array).includes('"tool" owner') && fail('EIO'))
    expect([(await run('get', name, '-o', out())).code, ...modesOf('bin/tool')]).toEqual([6, '755'])
  })

  it('of content that is no backup are dropped', async () => {
    await ok('get', await ok('add', '-r', '-Q', '--preserve-mode', '--preserve-mtime', '--wait', at()), '-o', out())
    expect(modesOf(...PATHS)).toEqual(['755', '755', '750', '1755'])
  })

  it("of an account's programs come back with its own token, and are named for an administrator", async () => {
    await ok('accounts', 'create', name)
    const token = ['--token', await ok('tokens', 'create', name)]
    const cid = await ok(...token, 'save', at())
    for (const source of [['--account', name, name], [cid]]) {
      const { code, stderr } = await run('get', '-o', out(), ...source)
      expect([code, ...modesOf(...PATHS)]).toEqual([6, '755', '755', '2770', '1777'])
      expect(stderr).toMatch(/the special bits of bin\/tool: .*4755.* account/)
      rmSync(out(), { recursive: true })
    }
    await ok(...token, 'get', name, '-o', out())
    expect(modesOf(...PATHS)).toEqual(SAVED)
  })
})
