import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { withTrailer } from '@cluster/runtime/backup'
import { writeStream } from '@cluster/runtime/files'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { raftOf } from '../src/config/consensus.ts'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { rootCauseOf } from '../src/failure.ts'
import { parseFactors } from '../src/state/restored-pins.ts'
import { runRestore } from '../src/state/run-restore.ts'
import { assertNotCleaned, storedStateOf } from '../src/state/stored-state.ts'
import { hasNewData, raiseFormat } from '../src/upgrade/format-marker.ts'
import { prepareData } from '../src/upgrade/prepare-data.ts'
import { upgradeFindings } from '../src/upgrade/run-check.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const SITE = 'bafkqabdtnf2gk'
const VERSION = {
  account: 'admin',
  name: 'blog',
  keep: 3,
  mode: 'recursive',
  metadata: {},
  origins: [],
  replicationFactorMin: -1,
  replicationFactorMax: -1,
  createdAt: 2,
}
const lineOf = (cid: string, name: string): string => `{"cid":"${cid}","name":"${name}"}\n`
const say = () => undefined

/** Creates a stopped peer that logs to `logger`. */
function stoppedPeer() {
  const folder = temporaryFolder()
  for (const name of ['service.json', 'identity.json']) writeFileSync(join(folder, name), goldenText(name))
  const session = { folder, force: true, logger: new MemoryLogger(), env: {} }
  const restore = async (lines: readonly string[], isDryRun = false): Promise<string> => {
    const file = join(folder, 'backup')
    const content = async function* () {
      yield* lines
    }
    await writeStream(withTrailer(content(), { cluster: null, index: 9, time: '2026-12-20T10:00:00.000Z' }), file)
    let output = ''
    const write = (text: string) => {
      output += text
      return true
    }
    await runRestore({ session, file, isDryRun, say, input: new PassThrough().end(), output: { write } })
    return output
  }
  const peer = () => loadPeer(session, say)
  const pins = async () => {
    const text = (await Array.fromAsync(storedStateOf(await peer(), session.logger).lines())).join('')
    const lines = text.split('\n').filter((line) => line !== '')
    return lines.map((line) => JSON.parse(line)).map(({ cid, name }) => `${cid} ${name}`)
  }
  const check = async () => (await Array.fromAsync(upgradeFindings(session))).find(({ subject }) => subject === 'data')
  return { folder, session, restore, peer, pins, check }
}

it('restores a backup on a stopped peer after printing the changes', async () => {
  const { restore, pins } = stoppedPeer()
  expect(await restore([lineOf(A, 'a'), lineOf(B, 'b')])).toBe(
    'the backup of 2026-12-20T10:00:00.000Z has 2 pins: 2 added, 0 changed, 0 removed\n',
  )
  const plan = await restore([lineOf(A, 'new')], true)
  expect(plan).toContain(`changed ${A} | new (name)\nremoved ${B} | b\n`)
  expect(plan).toContain('has 1 pins: 0 added, 1 changed, 1 removed\n')
  expect(await pins()).toEqual([`${A} a`, `${B} b`])
})

it('takes revoked tokens and links from the state that it replaces, and from the backup only after a loss', async () => {
  const { restore, peer, session } = stoppedPeer()
  const state = async () => (await Array.fromAsync(storedStateOf(await peer(), session.logger).lines())).join('')
  const line = (value: object) => `${JSON.stringify(value)}\n`
  const account = line({ account: { name: 'alice', createdAt: 1, quota: {} } })
  const token = {
    id: 'a'.repeat(16),
    account: 'alice',
    hash: 'b'.repeat(64),
    label: '',
    scopes: ['read'],
    createdAt: 1,
  }
  const shared = (cid: string) => line({ cid, metadata: { 'pin-published': cid } })
  await restore([account, line({ token: { ...token, revokedAt: 2 } }), lineOf(A, 'a'), shared(B)])
  await restore([account, line({ token }), shared(A), lineOf(B, 'b')])
  expect(await state()).toContain('"revokedAt":2')
  expect((await state()).match(/"pin-published":"\w+"/g)).toEqual([`"pin-published":"${B}"`])
})

it('keeps a site only if the backup gives it no other version', async () => {
  const { restore, peer, session } = stoppedPeer()
  const state = async () => (await Array.fromAsync(storedStateOf(await peer(), session.logger).lines())).join('')
  const lines = (cid: string, ...pins: object[]) =>
    [
      { request: { ...VERSION, id: (cid === A ? 'a' : 'b').repeat(32), cid }, allocations: [] },
      ...pins,
      { cid: B },
    ].map((value) => `${JSON.stringify(value)}\n`)
  const site = {
    cid: SITE,
    name: 'site blog',
    metadata: { 'pin-record': SITE, 'pin-record-kind': 'site', account: 'admin', generation: '0', name: 'blog' },
  }
  await restore(lines(A, site))
  expect(await restore(lines(A))).not.toContain('site blog')
  expect(await state()).toContain('site blog')
  expect(await restore(lines(B))).toContain('site blog goes offline')
  expect(await state()).not.toContain('site blog')
})

it('an export does not overwrite a backup from before the data was replaced', async () => {
  const { folder, restore, peer } = stoppedPeer()
  const exportAgain = async () => assertNotCleaned((await peer()).config, join(folder, 'backup'), true)
  await restore([lineOf(A, 'a')])
  await exportAgain()
  await restore([lineOf(B, 'b')])
  await expect(exportAgain()).rejects.toThrow('left as it is')
})

describe('data on disk', () => {
  it('from a newer version is rejected with that version, and can be replaced by a backup', async () => {
    const { folder, restore, peer, pins } = stoppedPeer()
    mkdirSync(join(folder, 'raft/of a newer version'), { recursive: true })
    const note = join(folder, 'raft.format')
    writeFileSync(note, '{"format":99,"version":"9.8.7","more":1}')
    const stopped = await peer()
    for (const read of [pins, () => prepareData(stopped.config)]) {
      await expect(read()).rejects.toMatchObject({ code: 'NEWER_DATA', data: { format: 99, version: '9.8.7' } })
    }
    expect(await restore([lineOf(B, 'b')])).toContain('The current state cannot be read: ')
    expect(await pins()).toEqual([`${B} b`])
    expect(readFileSync(note, 'utf8')).toMatch(/^\{"format":3,/)
  })

  it('that 1.3.0 has held at format 3 gets format 4 from a restore of accounts, and a new cluster format 5', async () => {
    const accounts = ['{"account":{"name":"alice","createdAt":1,"quota":{}}}\n']
    const { folder, restore, check } = stoppedPeer()
    await restore([lineOf(A, 'a')])
    writeFileSync(join(folder, 'raft.format'), '{"format":3,"version":"1.3.0","isHeld":true}')
    expect((await check())?.text).toMatch(/has format 3, written by version 1.3.0: .* as is$/)
    await restore(accounts)
    expect((await check())?.text).toMatch(/has format 4, .*finalize-upgrade/)
    const fresh = stoppedPeer()
    await fresh.restore(accounts)
    expect((await fresh.check())?.text).toMatch(/has format 5, .* as is$/)
  })

  it('from 1.3.0 gets only format 4 from a restore of accounts, and its format never falls', async () => {
    const { folder, restore, peer, check } = stoppedPeer()
    const data = async () => raftOf((await peer()).config).folder
    await restore([lineOf(A, 'a')])
    await prepareData((await peer()).config)
    expect(await hasNewData(await data())).toBe(true)
    writeFileSync(join(folder, 'raft.format'), '{"format":3,"version":"1.3.0"}')
    await prepareData((await peer()).config)
    await restore([lineOf(B, 'b')])
    expect(await hasNewData(await data())).toBe(false)
    await restore(['{"account":{"name":"alice","createdAt":1,"quota":{}}}\n'])
    expect((await check())?.text).toMatch(/has format 4, .* The switch to format 5, .*finalize-upgrade/)
    for (const format of [5, 4]) await raiseFormat(await data(), format)
    expect((await check())?.text).toMatch(/has format 5, .* as is$/)
  })

  it('from before format 3 is reported as a step that cannot be undone', async () => {
    const { folder, restore, peer, check } = stoppedPeer()
    await restore([lineOf(A, 'a')])
    writeFileSync(join(folder, 'raft.format'), '')
    expect(await check()).toMatchObject({ level: 'WARN', text: expect.stringContaining('cannot be undone') })
    await prepareData((await peer()).config)
    expect((await check())?.text).toMatch(/has format 3, .* as is$/)
  })
})

it('a modified backup is rejected, and nothing is replaced', async () => {
  const { folder, session, restore, pins } = stoppedPeer()
  await restore([lineOf(A, 'a')])
  const file = join(folder, 'backup')
  writeFileSync(file, readFileSync(file, 'utf8').replace('"name":"a"', '"name":"b"'))
  const output = { write: () => true }
  const failing = runRestore({ session, file, isDryRun: false, say, input: new PassThrough().end(), output })
  await expect(failing.catch((err: unknown) => Promise.reject(rootCauseOf(err)))).rejects.toMatchObject({
    code: 'BACKUP_DAMAGED',
  })
  expect(await pins()).toEqual([`${A} a`])
  expect(existsSync(join(folder, 'raft.old.0'))).toBe(false)
})

describe('a backup from stdin', () => {
  const restoreText = async (lines: readonly string[], edit: (text: string) => string, more = {}, force = true) => {
    const peer = stoppedPeer()
    const facts = { cluster: null, index: 9, time: '2026-12-20T10:00:00.000Z' }
    const input = new PassThrough().end(
      edit((await Array.fromAsync(withTrailer(Readable.from(lines), facts))).join('')),
    )
    const output = new PassThrough()
    const session = { ...peer.session, force }
    await runRestore({ session, file: '-', isDryRun: false, say, input, output, ...more })
    const stored = (await Array.fromAsync(storedStateOf(await peer.peer(), session.logger).lines())).join('')
    return { output: String(output.read()), stored }
  }
  const same = (text: string) => text
  const thrice = `{"cid":"${A}","replication_factor_min":3,"replication_factor_max":4}\n`
  const expired = `{"cid":"${B}","replication_factor_min":-1,"replication_factor_max":-1,"expire_at":"2020-01-01T00:00:00Z"}\n`

  it.each(['\r\n', '\r'])('is restored with the line ending %j and a byte order mark', async (end) => {
    const edit = (text: string) => `\ufeff${text.trim().replaceAll('\n', end)}`
    const { stored } = await restoreText([lineOf(A, 'a'), lineOf(B, 'b')], edit)
    expect(stored.match(/"name":"."/g)).toEqual(['"name":"a"', '"name":"b"'])
  })

  it('needs --force, since there can be no prompt', async () => {
    await expect(restoreText([], same, {}, false)).rejects.toThrow('add --force')
  })

  it('reports expired pins and pins that need more peers', async () => {
    const { output, stored } = await restoreText([thrice, expired], same)
    expect(output).toMatch(/\nexpired pins: 1\. .*\npins that need more than one peer: 1\. .* \(3 in total\)/)
    expect(stored).toContain('"replication_factor_min":3,"replication_factor_max":4')
  })

  it('loses its expired pins, whose content may have been pinned for longer since', async () => {
    const { output, stored } = await restoreText([thrice, expired], same)
    expect(output).toContain('has 2 pins: 1 added')
    expect(stored).not.toContain(B)
  })

  it('keeps expired requests and sharded pins, without their expiry', async () => {
    const options = {
      name: '',
      metadata: {},
      origins: [],
      mode: 'recursive',
      replicationFactorMin: -1,
      replicationFactorMax: -1,
    }
    const request = { id: 'a'.repeat(32), account: 'admin', cid: A, ...options, createdAt: 1, expiresAt: 2 }
    const root = expired.replace('{', `{"type":"meta-pin","reference":"${A}",`)
    const { stored } = await restoreText([`${JSON.stringify({ request, allocations: [] })}\n`, root], same)
    expect(stored).toMatch(/"request".*"meta-pin"/s)
    expect(stored).not.toMatch(/expiresAt|2020-01-01/)
  })

  it('gets lower replication factors on request, except for pins on every peer', async () => {
    const { output, stored } = await restoreText([thrice, expired.replace('2020', '2220')], same, {
      factors: parseFactors(undefined, 1),
    })
    expect(output).not.toContain('more than one peer')
    expect(stored.match(/(?<=factor_m..":)-?\d/g)).toEqual(['1', '1', '-1', '-1'])
    expect(() => parseFactors(3, 2)).toThrow('--replication-min 3 is above --replication-max 2')
    expect(() => parseFactors(0, undefined)).toThrow('--replication-min is 0')
  })
})
