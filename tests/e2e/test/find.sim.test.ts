import { linkSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { fakeTerminal, fakeTerminalOutput } from '@cluster/ctl/harness'
import type { AddOptions } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ctl, ctlOk } from '../src/outage/ctl.ts'
import { MemoryPeers } from '../src/outage/memory-peers.ts'
import { clientOf, type Member } from '../src/outage/peers.ts'

const ODD = 'odd \x1b[31m$(x)\n.txt'
let peers: MemoryPeers
let peer: Member
/** The versions of "papers", oldest first. */
const saved: { readonly cid: string; readonly date: string }[] = []
const tokens: Record<string, string> = {}

const run = (...words: string[]) => peers.run(() => ctl(peer, words))
const ok = async (...words: string[]) => (await peers.run(() => ctlOk(peer, words))).trim()
const at = (path: string) => join(peers.folder, path)
const cid = (i: number) => saved[i]?.cid ?? ''
const date = (i: number) => saved[i]?.date ?? ''

const timesIn = (text: string): readonly string[] => text.match(/\d{4}-\d\d-\d\d[ T]\d\d:\d\d[\d:.Z+-]*(?<!:)/g) ?? []
const newestTime = async (name: string) => timesIn(await ok('pin', 'versions', name))[0] ?? ''

/** Writes files, and deletes those without a text. */
function change(files: Record<string, string | undefined>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(at(path)), { recursive: true })
    if (text === undefined) rmSync(at(path), { recursive: true })
    else writeFileSync(at(path), text)
  }
}

const addVersion = (name: string, ...flags: string[]) =>
  ok('add', '-r', '-Q', '--wait', '--keep=9', `--name=${name}`, ...flags, at(name))

interface Found {
  readonly path: string
  readonly cid: string
  readonly state: string
  readonly get: string
  readonly versions: readonly { readonly cid: string }[]
}

async function find(...words: string[]) {
  const { stdout, ...rest } = await run('find', '--json', ...words)
  const found: Found[] = JSON.parse(`[${stdout.replaceAll('}\n{', '},{')}]`)
  return { ...rest, found, states: found.map(({ state, path }) => `${state} ${path}`) }
}

beforeAll(async () => {
  peers = await MemoryPeers.start()
  peer = peers.members[0] ?? peer
  const steady = Array.from({ length: 50 }, (_, i) => [`papers/photos/${i}/p.jpg`, `photo ${i}`])
  const nights = [
    () => change({ ...Object.fromEntries(steady), 'papers/flat/Lease.txt': 'first', 'papers/tax': 'A' }),
    () => change({ 'papers/flat/Lease.txt': 'second!', 'papers/tax': 'B', [`papers/${ODD}`]: 'odd' }),
    () => utimesSync(at('papers/flat/Lease.txt'), 5, 5),
    () => change({ 'papers/flat': undefined, 'papers/tax': undefined, 'papers/tax/2025': 'C' }),
  ]
  for (const night of nights) {
    night()
    saved.push({ cid: await ok('save', '--keep=9', at('papers')), date: await newestTime('papers') })
    await peers.run(() => peers.pause(60_000))
  }
  for (const account of ['ann', 'bob']) {
    await ok('accounts', 'create', account)
    tokens[account] = await ok('tokens', 'create', account, '--scopes=read')
  }
  change({ 'laptop/diary': 'Monday', 'laptop/other': 'other' })
  await addVersion('laptop', '--account=ann')
  change({ 'laptop/diary': undefined })
  await addVersion('laptop', '--account=ann')
})
afterAll(() => peers[Symbol.asyncDispose]())

describe('find', () => {
  it('prints each content of a deleted file once, with its dates and a command that gets it', async () => {
    expect(await run('find', 'papers', 'lease')).toEqual({
      code: 0,
      stdout: [
        `deleted      7 B  ${date(1)} to ${date(2)}  papers/flat/Lease.txt`,
        `  ipfs-cluster-ctl get ${cid(2)}/flat/Lease.txt`,
        `deleted      5 B  ${date(0).padEnd(62)}  papers/flat/Lease.txt`,
        `  ipfs-cluster-ctl get ${cid(0)}/flat/Lease.txt\n`,
      ].join('\n'),
      stderr: '',
    })
    const texts = []
    for (const { get } of (await find('papers', 'lease')).found) texts.push(await ok('cat', get))
    expect(texts).toEqual(['second!', 'first'])
  })

  it('agrees with a listing of each version', async () => {
    const { found } = await find('papers', '*')
    for (const version of saved) {
      const listed = [...(await ok('ls', '-r', '--json', version.cid)).matchAll(/"name": (".*")/g)]
      const having = found.filter(({ versions }) => versions.some((each) => each.cid === version.cid))
      expect(having.map(({ path }) => path).sort()).toEqual(
        listed.map(([, name = '']) => `papers/${JSON.parse(name)}`).sort(),
      )
    }
  })

  it.each([
    ['papers', 'tax', ['current papers/tax', 'changed papers/tax', 'changed papers/tax']],
    ['papers/flat/', '*', ['deleted papers/flat/Lease.txt', 'deleted papers/flat/Lease.txt']],
    ['papers/tax', '*', ['deleted papers/tax', 'deleted papers/tax', 'current papers/tax/2025']],
    ['papers/photos/7', 'jpg', ['current papers/photos/7/p.jpg']],
  ])('in %s, for %s, finds %j', async (name, pattern, states) => {
    expect(await find(name, pattern)).toMatchObject({ code: 0, states })
  })

  it.each([
    ['papers', 'letter', 'nothing matches "letter" in the 4 versions of "papers"'],
    ['papers/photos', 'lease', 'nothing matches'],
    ['papers/house', 'lease', '"papers/house" does not exist in the 4 versions'],
  ])('in %s, for %s, exits with 1', async (name, pattern, why) => {
    expect(await run('find', name, pattern)).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining(why) })
  })

  it("lists no side file, but a user's file with such a name", async () => {
    change({ 'linked/a': 'a', 'linked/own/.ipfs-cluster-owners': 'mine' })
    linkSync(at('linked/a'), at('linked/b'))
    await ok('save', at('linked'))
    expect((await find('linked', 'owners')).states).toEqual(['current linked/own/.ipfs-cluster-owners'])
  })

  it('prints no control character of a name', async () => {
    const { stdout } = await run('find', 'papers', 'odd')
    expect(stdout.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u)
    expect(stdout.trim().split('\n')).toHaveLength(2)
  })

  it('reads what the versions share once', async () => {
    const spies = peers.members.map(({ node }) => vi.spyOn(node.stored, 'get'))
    onTestFinished(() => {
      for (const spy of spies) spy.mockRestore()
    })
    const shared = (await find('papers/photos/7', 'jpg')).found[0]?.cid ?? ''
    const readsIn = async (...words: string[]) => {
      for (const spy of spies) spy.mockClear()
      await ok(...words)
      return spies.flatMap(({ mock }) => mock.calls).filter(([key]) => key === keyOf(parseCid(shared))).length
    }
    const listing = await readsIn('ls', '-r', 'papers')
    expect([listing > 0, await readsIn('find', 'papers', 'jpg')]).toEqual([true, listing])
  })

  it.each([
    [3, 'lease', ['unknown papers/flat/Lease.txt', 'unknown papers/flat/Lease.txt'], ''],
    [2, 'lease', ['deleted papers/flat/Lease.txt', 'deleted papers/flat/Lease.txt'], '/flat'],
    [1, 'letter', [], ''],
  ])('exits with 6 if version %i is damaged, and searches the rest', async (i, pattern, states, below) => {
    const top = /"cid": "(\w+)",[^}]*"folder": true/.exec(await ok('ls', '--json', cid(i)))?.[1]
    const key = keyOf(parseCid(below === '' ? cid(i) : (top ?? '')))
    for (const { node } of peers.members) {
      const block = node.stored.get(key)
      node.stored.delete(key)
      onTestFinished(() => void (block && node.stored.set(key, block)))
    }
    const result = await find('papers', pattern)
    expect(result).toMatchObject({
      code: 6,
      states,
      stderr: expect.stringContaining(`not searched: ${cid(i)}${below}`),
    })
    expect(result.stderr).not.toContain('nothing matches')
  })
})

describe('a lower --keep', () => {
  async function threeVersions(name: string) {
    for (const text of ['a', 'b', 'c']) {
      change({ [`${name}/plan`]: text })
      await addVersion(name)
    }
    change({ [`${name}/plan`]: 'd' })
    return async () => {
      await peers.run(() => peers.pause(10_000))
      return (await ok('pin', 'versions', '-q', name)).split('\n').length
    }
  }

  it.each<[string, (name: string) => string[]]>([
    ['save', (name) => ['save', `--name=${name}`, at(name)]],
    ['add', (name) => ['add', '-r', `--name=${name}`, at(name)]],
    ['pin-set', (name) => ['pin', 'set', name, cid(0)]],
    ['files-add', (name) => ['files', 'add', at(`${name}/plan`), `${name}/copy`]],
  ])('of %s says how many versions it would unpin, and needs --yes', async (name, command) => {
    const count = await threeVersions(name)
    expect(await run(...command(name), '--keep=2')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/2 in place of 9 would unpin 2 of 3 versions.*--yes/),
    })
    expect(await count()).toBe(3)
    await ok(...command(name), '--keep=2', '--yes')
    expect(await count()).toBe(2)
  })

  it('asks on a terminal', async () => {
    const count = await threeVersions('asked')
    fakeTerminal('n', 'y')
    const save = () => run('save', '--name=asked', '--keep=1,1y', at('asked'))
    expect(await save()).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('unpin 3 of 3 versions of "asked"?'),
    })
    expect(await count()).toBe(3)
    expect((await save()).code).toBe(0)
    expect(await count()).toBe(1)
  })

  const upload = (options: Partial<AddOptions>) => {
    const content = ReadableStream.from([Buffer.from('d')])
    return Array.fromAsync(clientOf(peer).add([{ type: 'file', path: 'plan', content }], { keep: 1, ...options }))
  }

  it.each<[string, (name: string, isConfirmed: boolean) => Promise<unknown>]>([
    ['cid', (name, isConfirmed) => clientOf(peer).setNamedPin(name, cid(0), {}, { keep: 1, isConfirmed })],
    ['upload', (name, isConfirmed) => upload({ name, isConfirmed })],
    ['buffered', (name, isConfirmed) => upload({ name, isConfirmed, streamChannels: false })],
  ])('needs a confirmation in the API: %s', async (name, call) => {
    const count = await threeVersions(name)
    await expect(peers.run(() => call(name, false))).rejects.toMatchObject({
      status: 400,
      code: 'KEEP_UNCONFIRMED',
      message: expect.stringContaining('3 of 3 versions'),
    })
    expect(await count()).toBe(3)
    await peers.run(() => call(name, true))
    expect(await count()).toBe(1)
  })
})

describe('--at', () => {
  it('reads the version of a printed date, and names it', async () => {
    expect(await run('cat', '--at', date(0), 'papers/flat/Lease.txt')).toEqual({
      code: 0,
      stdout: 'first',
      stderr: `reading the version of "papers" of ${date(0)}: ${cid(0)}\n`,
    })
    expect(await ok('ls', '--at', date(1), 'papers/flat')).toMatch(/7 B .* Lease.txt/)
    expect(await ok('diff', '--at', date(0), 'papers/tax')).toBe('-  tax\n+  ./\n+  2025')
  })

  it('brings back with --missing what was deleted before the newest version', async () => {
    const restore = ['get', 'papers', '--missing', '-o', at('papers')]
    expect((await run(...restore)).stderr).toContain('add --at TIME')
    change({ 'papers/tax': undefined, 'papers/photos/1/p.jpg': 'edited' })
    await ok(...restore, '--at', date(2))
    const texts = ['flat/Lease.txt', 'photos/1/p.jpg'].map((path) => readFileSync(at(`papers/${path}`), 'utf8'))
    expect(texts).toEqual(['second!', 'edited'])
  })

  it('names the oldest version if the date is before it', async () => {
    expect(await run('get', '--at', '3d', 'papers', '-o', at('none'))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(`its oldest is of ${date(0)}`),
    })
  })

  it('finds content that has returned under each of its dates', async () => {
    const dates = []
    for (const text of ['yes', 'no', 'yes']) {
      change({ 'notes/answer': text })
      for (const path of ['notes/answer', 'notes']) utimesSync(at(path), 5, 5)
      await ok('save', at('notes'))
      dates.push(await newestTime('notes'))
      await peers.run(() => peers.pause(60_000))
    }
    const texts = []
    for (const each of dates) texts.push(await ok('cat', '--at', each, 'notes/answer'))
    expect(texts).toEqual(['yes', 'no', 'yes'])
    expect(await ok('find', 'notes', 'answer')).toContain(`current      3 B  ${dates[0]} to ${dates[2]}`)
  })

  it.each(['America/Chicago', 'Asia/Tokyo'])(
    'reads each version by any time that is printed for it in %s',
    async (zone) => {
      // Each run undoes the stubs.
      const inZone = (...words: string[]) => {
        vi.stubEnv('TZ', zone)
        return run(...words)
      }
      const printed = async (...words: string[]) => (await inZone(...words)).stdout
      const name = zone.replace('/', '-')
      // Of three versions in so little time, two share a second.
      const start = Date.now()
      for (const text of ['a', 'b', 'c']) {
        change({ [`${name}/plan`]: text })
        await ok('add', '-r', '--keep=9', `--name=${name}`, at(name))
        await peers.run(() => peers.pause(10))
      }
      expect(Date.now() - start).toBeLessThan(1_000)
      const lists = [
        await printed('pin', 'versions', name),
        await printed('requests', 'ls', '--name', name),
        await printed('find', name, 'plan'),
        await printed('find', '--json', name, 'plan'),
      ]
      fakeTerminalOutput()
      lists.push(await printed('pin', 'versions', name))
      const read = (time: string) => inZone('cat', '--at', time, `${name}/plan`)
      for (const list of lists) {
        const texts = []
        for (const time of timesIn(list)) {
          const { stdout, stderr } = await read(time)
          texts.push(stdout + (await read(timesIn(stderr)[0] ?? '')).stdout)
        }
        expect(texts, list).toEqual(['cc', 'bb', 'aa'])
      }
    },
  )

  it('is refused for a CID', async () => {
    expect(await run('ls', '--at', '3d', cid(0))).toMatchObject({ code: 1, stdout: '' })
  })
})

describe('a path that the version lacks', () => {
  it.each(['cat', 'ls', 'get', 'get -o -', 'get --missing'])(
    'makes %s name the last version that has it',
    async (line) => {
      const { code, stdout, stderr } = await run(...line.split(' '), 'papers/flat/Lease.txt')
      expect([code, stdout, stderr]).toEqual([
        2,
        '',
        expect.stringContaining(
          '"flat/Lease.txt" does not exist in the newest version of "papers"\n' +
            `The last version that has it is ${cid(2)} of ${date(2)}:\n  ipfs-cluster-ctl get ${cid(2)}/flat/Lease.txt\n`,
        ),
      ])
    },
  )

  it('leads to find if no version has it', async () => {
    expect((await run('cat', 'papers/lease.txt')).stderr).toContain('  ipfs-cluster-ctl find papers lease.txt\n')
  })
})

it('a restore after a night that has lost most files leads to the night before', async () => {
  change(Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`home/disk/${i}`, `${i}`.repeat(9_000)])))
  change({ 'home/sub/own': 'own' })
  const complete = await ok('save', at('home'))
  change({ 'home/disk': undefined })
  expect((await run('save', at('home'))).code).toBe(6)
  const stderr = expect.stringContaining(`the last complete one is ${complete}`)
  expect(await run('get', 'home', '-o', at('home.out'))).toMatchObject({ code: 6, stderr })
  expect(await run('get', 'home/sub', '-o', at('sub.out'))).toMatchObject({ code: 6, stderr })
  expect(await run('get', 'home/sub/own', '-o', at('own.out'))).toMatchObject({ code: 0, stderr })
  expect(await run('cat', 'home/sub/own')).toMatchObject({ code: 0, stdout: 'own' })
  expect(await find('home', '199')).toMatchObject({ code: 0, stderr, states: ['unknown home/disk/199'] })
})

it('a download of a whole incomplete version exits with 6, and names the last complete one', async () => {
  change({ dump: 'all rows' })
  const complete = await addVersion('dump')
  await peers.run(() => peers.pause(60_000))
  change({ dump: 'few' })
  await addVersion('dump', '--metadata=pin-incomplete=true')
  const bad = await newestTime('dump')
  await peers.run(() => peers.pause(60_000))
  const stderr = expect.stringContaining(`is incomplete; the last complete one is ${complete} of`)
  for (const words of [['cat'], ['get', '-o', '-'], ['get', '--at', bad, '-o', at('dump.out')]])
    expect(await run(...words, 'dump')).toMatchObject({ code: 6, stderr })
})

describe("an account's backup", () => {
  it('is searched with a token that may only read, and by an administrator with --account', async () => {
    const token = `--token=${tokens.ann}`
    const { found, states } = await find(token, 'laptop', 'diary')
    expect([states, await ok('cat', token, found[0]?.get ?? '')]).toEqual([['deleted laptop/diary'], 'Monday'])
    const command = `ipfs-cluster-ctl get --account ann ${found[0]?.get}`
    expect(await ok('find', '--account=ann', 'laptop', 'diary')).toContain(command)
    expect((await run('cat', '--account=ann', 'laptop/diary')).stderr).toContain(command)
    expect(await ok('cat', '--account=ann', '--at=0h', 'laptop/other')).toBe('other')
  })

  it.each([
    'get laptop/diary',
    'find laptop diary',
    'diff laptop',
    'status laptop',
    'verify laptop',
    'history laptop',
    'pin versions laptop',
    'pin rm laptop',
    'pin edit --replication 2 laptop',
    'files rm laptop/other',
    'sites add laptop',
    'pin ls --name laptop',
    'pin ls --search lapt',
    'status --search LAPT',
  ])('is named to an administrator, and to no other account, by %s', async (line) => {
    expect((await run(...line.split(' '))).stderr).toContain(
      'The account "ann" has the name "laptop": add --account ann',
    )
    const { stdout, stderr } = await run(`--token=${tokens.bob}`, ...line.split(' '))
    expect(stdout + stderr).not.toMatch(/\bann\b|Did you mean/)
  })
})
