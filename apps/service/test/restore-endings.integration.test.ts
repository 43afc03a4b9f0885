import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { publishedUntil } from '@cluster/interface'
import { withTrailer } from '@cluster/runtime/backup'
import { writeStream } from '@cluster/runtime/files'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { failureLine } from '../src/failure.ts'
import { runImport } from '../src/state/run-import.ts'
import { runRestore } from '../src/state/run-restore.ts'
import { storedStateOf } from '../src/state/stored-state.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

// In the order of a backup.
const [SITE, TAKEDOWN] = ['bafkqabdtnf2gk', 'bafkqabtimvwgy3yk']
const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const OTHER_PEER = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'

const alice = (more = {}) => ({ account: { name: 'alice', createdAt: 1, quota: {}, ...more } })
const token = (more = {}) => ({
  token: { id: 'a'.repeat(16), account: 'alice', hash: 'b'.repeat(64), label: '', scopes: [], createdAt: 2, ...more },
})
const version = {
  request: {
    ...{ id: 'c'.repeat(32), account: 'alice', cid: B, name: 'blog', keep: 3, mode: 'recursive', createdAt: 3 },
    ...{ metadata: {}, origins: [], replicationFactorMin: -1, replicationFactorMax: -1 },
  },
  allocations: [],
}
const pinOfVersion = { cid: B, metadata: { 'pin-requested-by': `${B} alice` } }
const record = (cid: string, name: string, kind: string, fields = {}) => ({
  cid,
  name,
  metadata: { 'pin-record': cid, 'pin-record-kind': kind, ...fields },
})
const site = record(SITE, 'site blog', 'site', { account: 'alice', generation: '1', name: 'blog' })
const takedown = record(TAKEDOWN, 'takedown of abuse', 'block')
const shared = { cid: A, metadata: { 'pin-published': A } }
const REVOKED = token({ revokedAt: 9 })

const YESTERDAY = [alice(), token(), version, site, shared, pinOfVersion]
/** Everything has ended, except for the account and its pins. */
const TODAY = [alice({ suspendedAt: 8 }), REVOKED, version, takedown, { cid: A }, pinOfVersion]
const timeAt = (hour: number) => `2020-12-20T${hour}:00:00Z`
const writtenAt = (hour: number, pin: object) => ({ ...pin, timestamp: timeAt(hour) })
/** A second version of the blog, a second site and a link, all written after `version`. */
const C = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const second = {
  ...version,
  request: { ...version.request, id: 'e'.repeat(32), cid: C, createdAt: Date.parse(timeAt(11)) },
}
const pinOfSecond = { cid: C, metadata: { 'pin-requested-by': `${C} alice` } }
const shop = writtenAt(13, record(TAKEDOWN, 'site shop', 'site', { account: 'alice', generation: '1', name: 'shop' }))
const OLD = [alice(), version, site, pinOfVersion]
const NEW = [alice(), version, second, site, shop, writtenAt(12, shared), pinOfSecond, pinOfVersion]
const say = () => undefined

function stoppedPeer(command: string, config = goldenText('service.json')) {
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'identity.json'), goldenText('identity.json'))
  writeFileSync(join(folder, 'service.json'), config)
  mkdirSync(join(folder, 'backups'))
  const session = { folder, force: true, logger: new MemoryLogger(), env: {} }
  const stored = async () => storedStateOf(await loadPeer(session, say), session.logger)
  const save = async (name: string, values: readonly object[], hour: number, cluster: string | null) => {
    const lines = Readable.from(values.map((value) => `${JSON.stringify(value)}\n`))
    const trailer = { cluster, index: hour, time: `2020-12-20T${hour}:00:00.000Z` }
    await writeStream(withTrailer(lines, trailer), join(folder, name))
    return join(folder, name)
  }
  return {
    folder,
    stored,
    state: async () => (await Array.fromAsync((await stored()).lines())).join(''),
    backUp: (values: readonly object[], hour: number, cluster: string | null = 'lost') =>
      save(`backups/interim-20201220T${hour}0000Z.backup`, values, hour, cluster),
    /** Returns the output. With `answer`, the command asks. */
    async load(values: readonly object[], { hour = 10, answer = '', cluster = 'lost' as string | null } = {}) {
      const file = await save('given', values, hour, cluster)
      const [input, output] = [new PassThrough().end(answer), new PassThrough()]
      const given = { session: { ...session, force: answer === '' }, file, say, input, output }
      const overrides = { replicationFactorMin: 0, replicationFactorMax: 0, allocations: '', allowEmpty: false }
      const run =
        command === 'import' ? runImport({ ...given, ...overrides }) : runRestore({ ...given, isDryRun: false })
      const error = await run.then(() => '', failureLine)
      return `${await text(output.end())}${error}`
    },
  }
}

function expectEnded(state: string): void {
  for (const part of ['"revokedAt":9', '"suspendedAt":8', takedown.name, `"cid":"${B}"`]) expect(state).toContain(part)
  expect(state).not.toMatch(/pin-published|site blog/)
}

describe.each(['restore', 'import'])('state %s', (command) => {
  it('revives nothing that has ended in the state, also the second time, and counts it', async () => {
    const peer = stoppedPeer(command)
    await peer.load(TODAY, { hour: 11 })
    for (const _ of [1, 2]) {
      expect(await peer.load(YESTERDAY)).toContain('have ended since, and stay so: 5\n')
      expectEnded(await peer.state())
    }
  })

  it('revives nothing that has ended in the state that a cleanup has set aside', async () => {
    const peer = stoppedPeer(command)
    await peer.load(TODAY, { hour: 11 })
    await (await peer.stored()).clean()
    await peer.load(YESTERDAY)
    expectEnded(await peer.state())
  })

  it('revives nothing that has ended in a pinset backup, although the peer has started empty since', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp(TODAY, 11)
    await peer.backUp([], 12, 'empty')
    await peer.load(YESTERDAY)
    expectEnded(await peer.state())
  })

  it('brings back what has never ended, whatever another log or an older backup lacks', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp([alice({ suspendedAt: 8 })], 10)
    await peer.backUp([], 12, 'empty')
    await peer.backUp([{ cid: B, timestamp: '2020-12-20T13:00:00Z' }], 13, 'unrelated')
    expect(await peer.load(YESTERDAY, { hour: 11 })).not.toContain('have ended')
    const state = await peer.state()
    for (const part of ['pin-published', 'site blog', '"name":"alice"']) expect(state).toContain(part)
    expect(state).not.toMatch(/revokedAt|suspendedAt/)
  })

  it.each([true, false])('ends nothing by a state that an older file has made (own backup: %s)', async (hasBackup) => {
    const peer = stoppedPeer(command)
    if (hasBackup) await peer.backUp(NEW, 14)
    await peer.load(OLD)
    for (const _ of [1, 2]) {
      expect(await peer.load(NEW, { hour: 14 })).not.toContain('have ended')
      for (const part of ['pin-published', 'site blog', 'site shop']) expect(await peer.state()).toContain(part)
      await (await peer.stored()).clean()
    }
  })

  it('keeps removed what a state has had of a newer file, and says how to start it again', async () => {
    const peer = stoppedPeer(command)
    await peer.load([alice(), version, pinOfVersion])
    expect(await peer.load(NEW, { hour: 14 })).toMatch(/stay so: 1\n {2}site blog stays removed\n.*sites add/)
    for (const part of ['pin-published', 'site shop']) expect(await peer.state()).toContain(part)
  })

  it('takes no suspension or takedown from a state that the file has left behind', async () => {
    const peer = stoppedPeer(command)
    await peer.load([alice({ suspendedAt: 8 }), version, site, takedown, pinOfVersion])
    const file = NEW.filter((line) => line !== shop)
    expect(await peer.load(file, { hour: 14 })).not.toContain('have ended')
    expect(await peer.state()).not.toMatch(/suspendedAt|takedown/)
  })

  it('ends nothing by a former log in which a pin was not shared yet', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp([alice(), version, { cid: A }, pinOfVersion], 10, 'former')
    expect(await peer.load(NEW, { hour: 14 })).not.toContain('have ended')
  })

  it('revives nothing by a file that a wrong clock has dated after its endings', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp(YESTERDAY, 15)
    await peer.backUp(TODAY, 11, 'restored')
    await peer.load(YESTERDAY, { hour: 15 })
    expectEnded(await peer.state())
  })

  it('revives nothing by a file whose writes a wrong clock has dated after its endings', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp([alice({ suspendedAt: 8 }), version, second, writtenAt(12, { cid: A })], 10, 'restored')
    await peer.load(NEW.with(3, writtenAt(13, site)), { hour: 14 })
    expect(await peer.state()).toContain('"suspendedAt":8')
    expect(await peer.state()).not.toMatch(/pin-published|site blog/)
  })

  it('keeps a link stopped whose pin only an earlier backup of a log has', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp(NEW, 15, 'restored')
    await peer.backUp(OLD, 16, 'restored')
    await peer.load(NEW, { hour: 14 })
    expect(await peer.state()).not.toMatch(/pin-published|site shop|site blog/)
  })

  it('names no newer pinset backup if the file is the unrestored one', async () => {
    const peer = stoppedPeer(command)
    writeFileSync(`${await peer.backUp(NEW, 14)}.unrestored`, '')
    await peer.backUp(OLD, 15, 'restored')
    expect(await peer.load(NEW, { hour: 14 })).not.toContain('newer')
  })

  it.each([
    ['a token', [token()], [REVOKED]],
    ['no token', [], []],
  ])('gives a removed account with %s its content but no access, although no pin is left', async (_, before, after) => {
    const peer = stoppedPeer(command)
    await peer.backUp(after, 11)
    for (const _ of [1, 2]) {
      await peer.load([alice(), ...before, version, site, pinOfVersion])
      const state = await peer.state()
      for (const part of ['"name":"alice"', '{"request":', ...after.map(() => '"revokedAt":9')])
        expect(state).toContain(part)
      expect(state).not.toContain('site blog')
    }
  })

  it('keeps the revocation of a token that the file lacks, and takes no newer account for removed', async () => {
    const peer = stoppedPeer(command)
    const bob = [alice({ name: 'bob' }), token({ id: 'd'.repeat(16), account: 'bob', revokedAt: 7 })]
    await peer.load([alice(), ...bob, REVOKED], { hour: 12 })
    await peer.load([alice()])
    expect(await peer.state()).toContain('"revokedAt":9')
    await peer.load([alice(), ...bob, token()], { hour: 11 })
    for (const part of ['"revokedAt":9', '"name":"bob"']) expect(await peer.state()).toContain(part)
  })

  it('lets a link end when it would have, although the file makes its pin permanent', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp([{ ...shared, expire_at: '2090-01-01T00:00:00Z' }], 11)
    await peer.load([shared])
    expect(publishedUntil(JSON.parse(await peer.state()))).toBe(Date.UTC(2090, 0))
  })

  it('names a newer pinset backup before it asks, and with --force', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp([], 13, 'empty')
    await peer.backUp(YESTERDAY, 11)
    expect(await peer.load(YESTERDAY, { answer: 'n\n' })).not.toContain('newer')
    const warning = `a newer pinset backup, of 2020-12-20T12:00:00.000Z: ${await peer.backUp(TODAY, 12)}\n`
    expect(await peer.load(YESTERDAY, { answer: 'n\n' })).toContain(`${warning}The pinset (state)`)
    expect(await peer.load(YESTERDAY)).toContain(warning)
  })

  it('goes by an older pinset backup if the newest is damaged', async () => {
    const peer = stoppedPeer(command)
    await peer.backUp(TODAY, 11)
    writeFileSync(await peer.backUp([], 12), 'damaged')
    await peer.load(YESTERDAY)
    expectEnded(await peer.state())
  })

  it('with crdt, keeps a link stopped, and protects the newest pinset backup', async () => {
    const crdt = { consensus: { crdt: { cluster_name: 'test', trusted_peers: [OTHER_PEER] } } }
    const peer = stoppedPeer(command, JSON.stringify({ ...JSON.parse(goldenText('service.json')), ...crdt }))
    const newest = await peer.backUp([{ cid: A }, { cid: B }], 11, null)
    await peer.load([shared], { cluster: null })
    expect(await peer.state()).toContain(A)
    expect(await peer.state()).not.toContain('pin-published')
    expect(existsSync(`${newest}.unrestored`)).toBe(true)
  })
})

it('the peers of an init_peerset refuse an import that would revive something, since each must build the same state', async () => {
  const config = JSON.parse(goldenText('service.json'))
  config.consensus.raft.init_peerset = [OTHER_PEER]
  const peer = stoppedPeer('import', JSON.stringify(config))
  await peer.backUp(TODAY, 11)
  expect(await peer.load(YESTERDAY)).toContain('import on this peer alone')
  expect(await peer.state()).toBe('')
  await peer.load(TODAY)
  expectEnded(await peer.state())
})
