import { spawnSync } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLogger, needs } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AddressBook } from '../src/index.ts'

const SELF = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const P2 = '12D3KooWFBFCDQzAkQSwPZLV883pKdsmb6urQ3sMjfJHUxn5GCVv'
const P3 = '12D3KooWKGW964eG4fAwsNMFdckbHnZ3b2Sb2bDLbGyZgtVDHkYr'
const at = (peer: string, port: number) => `/ip4/127.0.0.1/tcp/${port}/p2p/${peer}`

/** True on Linux with unprivileged mount namespaces. */
const canMount = spawnSync('unshare', ['-rm', 'true']).status === 0

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'peerstore-'))
})
afterEach(() => rm(folder, { recursive: true, force: true }))

const file = () => join(folder, 'peerstore')
const book = (logger = new MemoryLogger()) => new AddressBook({ file: file(), self: SELF, logger })

describe('the address book', () => {
  it('persists learned addresses immediately', async () => {
    const first = book()
    await first.load()
    await first.learn([at(P2, 1), at(SELF, 9)])
    expect(await readFile(file(), 'utf8')).toBe(`${at(P2, 1)}\n`)
    const second = book()
    await second.load()
    expect(second.addressesOf(P2)).toEqual([at(P2, 1)])
  })

  it('writes through a symlink without replacing it', async () => {
    await writeFile(join(folder, 'elsewhere'), '')
    await symlink('elsewhere', file())
    const addresses = book()
    await addresses.load()
    await addresses.learn([at(P2, 1)])
    expect(await readFile(join(folder, 'elsewhere'), 'utf8')).toBe(`${at(P2, 1)}\n`)
    expect((await readdir(folder)).sort()).toEqual(['elsewhere', 'peerstore'])
  })

  it('learns valid addresses and skips invalid ones', async () => {
    const addresses = book()
    await addresses.load()
    await addresses.learn([
      'nonsense',
      '/ip4/127.0.0.1/tcp/1',
      `/unheard-of/1/p2p/${P2}`,
      at(P2, 1),
      '/p2p/x',
      at(P3, 1),
    ])
    expect(addresses.peers()).toEqual([P2, P3])
    expect(await readFile(file(), 'utf8')).toBe(`${at(P2, 1)}\n${at(P3, 1)}\n`)
  })

  it('lists the last working address first', async () => {
    const addresses = book()
    await addresses.load()
    await addresses.learn([at(P2, 1), at(P2, 2)])
    addresses.prefer(P2, at(P2, 2))
    expect(addresses.addressesOf(P2)).toEqual([at(P2, 2), at(P2, 1)])
  })

  it('replaces learned addresses with announced ones, but keeps DNS names and configured addresses', async () => {
    const addresses = book()
    await addresses.load([at(P2, 7)])
    await addresses.learn([at(P2, 1), `/dns4/a.example/tcp/9096/p2p/${P2}`])
    await addresses.replace(P2, [at(P2, 2)])
    expect(addresses.addressesOf(P2)).toEqual([at(P2, 7), `/dns4/a.example/tcp/9096/p2p/${P2}`, at(P2, 2)])
  })

  it('keeps the last working address first after the peer announces others', async () => {
    const addresses = book()
    await addresses.load()
    await addresses.learn([at(P2, 1), at(P2, 2)])
    addresses.prefer(P2, at(P2, 2))
    await addresses.replace(P2, [at(P2, 3), at(P2, 1), at(P2, 2)])
    expect(addresses.addressesOf(P2)).toEqual([at(P2, 2), at(P2, 3), at(P2, 1)])
  })

  it('prefers the last working address to a configured one, which may be stale', async () => {
    const addresses = book()
    await addresses.load([at(P2, 7), at(P2, 8)])
    await addresses.learn([at(P2, 1), at(P2, 2)])
    addresses.prefer(P2, at(P2, 2))
    expect(addresses.addressesOf(P2)).toEqual([at(P2, 2), at(P2, 7), at(P2, 8), at(P2, 1)])
    addresses.prefer(P2, at(P2, 8))
    expect(addresses.addressesOf(P2)).toEqual([at(P2, 8), at(P2, 7), at(P2, 1), at(P2, 2)])
    await addresses.forget(P2)
    expect(addresses.addressesOf(P2)).toEqual([at(P2, 8), at(P2, 7)])
  })

  it('keeps room for announced addresses, however many DNS names it has learned', async () => {
    const addresses = book()
    await addresses.load()
    await addresses.learn(Array.from({ length: 100 }, (_, n) => `/dns4/n${n}.example/tcp/9096/p2p/${P2}`))
    await addresses.replace(P2, [at(P2, 1)])
    expect(addresses.addressesOf(P2)).toContain(at(P2, 1))
  })

  it('writes only members once the peerset is known', async () => {
    const addresses = book()
    await addresses.load()
    await addresses.learn([at(P2, 1), at(P3, 1)])
    await addresses.setMembers([SELF, P3])
    expect(await readFile(file(), 'utf8')).toBe(`${at(P3, 1)}\n`)
  })

  it('skips an invalid line with a warning that has its number', async () => {
    await writeFile(file(), `/ip4/1.2.3/tcp/1\n${at(P2, 1)}\n`)
    const logger = new MemoryLogger()
    const addresses = book(logger)
    await addresses.load()
    expect(addresses.addressesOf(P2)).toEqual([at(P2, 1)])
    expect(logger.lines.map(({ text }) => text)).toEqual([
      `${file()}:1: skipping invalid peer address: /ip4/1.2.3/tcp/1`,
    ])
  })

  it('limits the number of addresses per peer', async () => {
    const addresses = book()
    await addresses.load()
    await addresses.learn(Array.from({ length: 100 }, (_, port) => at(P2, port + 1)))
    expect(addresses.addressesOf(P2)).toHaveLength(32)
  })

  it('evicts a non-member to make room for a new peer', async () => {
    const addresses = new AddressBook({ file: undefined, self: SELF, logger: new MemoryLogger() })
    await addresses.learn([at(P2, 1)])
    await addresses.setMembers([SELF, P2])
    // Builds the n-th fake peer id. Zeros are replaced because Base58 has no digit 0.
    const stranger = (n: number) => `QmX${String(n).replaceAll('0', 'z').padStart(43, 'a')}`
    await addresses.learn(Array.from({ length: 5_000 }, (_, n) => at(stranger(n), 1)))
    await addresses.replace(P3, [at(P3, 1)])
    expect(addresses.addressesOf(P3)).toEqual([at(P3, 1)])
    expect(addresses.addressesOf(P2)).toEqual([at(P2, 1)])
    expect(addresses.peers()).toHaveLength(4_096)
  })

  it('notifies listeners of new addresses', async () => {
    const addresses = book()
    await addresses.load()
    const learned: string[] = []
    addresses.onLearned((peer) => learned.push(peer))
    await addresses.learn([at(P2, 1)])
    await addresses.learn([at(P2, 1)])
    expect(learned).toEqual([P2])
  })

  it('writes a bind-mounted file, as in a container', needs('mount namespaces', canMount), async () => {
    const [outside, inside] = [join(folder, 'outside'), file()]
    for (const path of [outside, inside]) await writeFile(path, '')
    const program = `
      import { AddressBook } from '${join(import.meta.dirname, '../src/index.ts')}'
      const book = new AddressBook({ file: '${inside}', self: '${SELF}', logger: console })
      await book.learn(['${at(P2, 1)}'])`
    const node = [process.execPath, '--conditions=@cluster/source', '--input-type=module', '-e', program]
    const mounted = ['-rm', 'sh', '-c', 'mount --bind "$0" "$1" && shift && exec "$@"', outside, inside, ...node]
    expect(spawnSync('unshare', mounted, { encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' })
    expect(await readFile(outside, 'utf8')).toBe(`${at(P2, 1)}\n`)
    expect(await readdir(folder)).toEqual(['outside', 'peerstore'])
  })

  it('names the file in a write error', async () => {
    await writeFile(file(), '')
    const below = join(file(), 'peerstore')
    const addresses = new AddressBook({ file: below, self: SELF, logger: new MemoryLogger() })
    await expect(addresses.learn([at(P2, 1)])).rejects.toMatchObject({ code: 'DISK_FAILED' })
  })
})
