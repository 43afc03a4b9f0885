import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { levelStores, PinState, RaftFolder } from '@cluster/core'
import { EntryType, FileStorage } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import { MemoryLogger } from '@cluster/testkit'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { goldenText } from './config/golden-file.ts'
import { runProgram } from './program.ts'

const SELF = '12D3KooWNJUBeZDs1D3bymopUWr5P837kPRLUSpJkoJ2qJ8exYNe'
const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const logger = new MemoryLogger()

let root: string
let place: string
let count = 0
const conf = (): string => join(place, 'conf')
const at = (name: string): string => join(conf(), name)
const run = (args: readonly string[], stdin: string | null = null) =>
  runProgram({ home: place, args: ['-c', conf(), 'state', ...args], stdin })

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'service-state-'))
})
beforeEach(() => {
  place = join(root, String(count++))
  mkdirSync(conf(), { recursive: true })
  for (const name of ['service.json', 'identity.json']) writeFileSync(at(name), goldenText(name))
})
afterAll(() => rmSync(root, { recursive: true, force: true }))

const line = (cid: string, name: string) =>
  `{"cid":"${cid}","name":"${name}","replication_factor_min":-1,"replication_factor_max":-1,"allocations":[]}`
/** CID and name of each exported pin. */
const pinsOf = (text: string) =>
  text
    .split('\n')
    .filter((each) => each !== '')
    .map((each) => JSON.parse(each))
    .map(({ cid, name }) => [cid, name])

/** Returns the facility and message of each log line. */
const logOf = (stderr: string) => stderr.split('\n').map((each) => each.split('\t').slice(2).join(' '))

describe('state export', () => {
  it('of a peer that never ran is empty', async () => {
    const { code, stdout, stderr } = await run(['export'])
    expect({ code, stdout }).toEqual({ code: 0, stdout: '' })
    expect(logOf(stderr)[0]).toBe('service state successfully exported')
    expect(existsSync(at('raft'))).toBe(false)
  })

  it('round-trips with import, through a file and through a pipe', async () => {
    await run(['import', '-f'], `${line(A, 'na')}\n${line(B, 'nb')}\n`)
    const first = await run(['export'])
    await run(['export', '-f', at('out.json')])
    expect(readFileSync(at('out.json'), 'utf8')).toBe(first.stdout)
    expect(pinsOf(first.stdout)).toEqual([
      [A, 'na'],
      [B, 'nb'],
    ])
    await run(['cleanup', '-f'])
    expect((await run(['export'])).stdout).toBe('')
    await run(['import', '-f', at('out.json')])
    expect((await run(['export'])).stdout).toBe(first.stdout)
  })

  it('includes unapplied log entries, all of them if the peer is the only voter', async () => {
    await run(['import', '-f'], `${line(A, 'na')}\n${line(B, 'nb')}\n`)
    const folder = new RaftFolder(at('raft'))
    const storage = new FileStorage({ folder: folder.path, nodeId: SELF, logger })
    await storage.open()
    const { encodeLogOp } = await import('@cluster/core')
    const { pinOf } = await import('@cluster/interface')
    const data = [
      encodeLogOp({ type: 'unpin', pin: pinOf(A) }),
      encodeLogOp({ type: 'pin', pin: pinOf(B, { name: 'later' }) }),
    ]
    const entries = data.map((bytes, i) => ({ index: 3 + i, term: 2, type: EntryType.command, data: bytes }))
    await storage.write({ truncateFrom: undefined, entries, hardState: { term: 2, vote: undefined } })
    await storage.close()
    expect(pinsOf((await run(['export'])).stdout)).toEqual([[B, 'later']])
    const state = await PinState.open({ stores: levelStores(folder.statePath), clock: systemClock, logger })
    expect(state.appliedIndex()).toBe(4)
    await state.close()
  })

  it('to an unwritable path leaves no file', async () => {
    const { code, stderr } = await run(['export', '-f', at('none/out.json')])
    expect(code).toBe(6)
    expect(stderr).toContain(`error exporting state: cannot write ${at('none/out.json')}`)
  })

  it('of the data of a Go peer explains how to migrate', async () => {
    mkdirSync(at('raft'))
    writeFileSync(at('raft/raft.db'), '')
    for (const command of ['export', 'recover']) {
      const { code, stderr } = await run([command, ...(command === 'recover' ? ['--force'] : [])])
      expect(code).toBe(7)
      expect(stderr).toContain(`${at('raft')} contains the raft log of a Go peer (raft.db)`)
    }
  })
})

describe('state import', () => {
  it('prompts first, and reads the pins that follow the answer', async () => {
    const no = await run(['import'], `n\n${line(A, 'na')}\n`)
    expect(no).toMatchObject({
      code: 0,
      stdout: 'The pinset (state) of this peer will be replaced. Continue? [y/n]: ',
    })
    expect(existsSync(at('raft'))).toBe(false)
    const yes = await run(['import'], `y\n${line(A, 'na')}\n`)
    expect(yes.stdout).toContain('reading from stdin, Ctrl-D to finish\n')
    expect(logOf(yes.stderr)).toContain(
      'service state successfully imported.  Make sure all peers have consistent states',
    )
    expect(pinsOf((await run(['export'])).stdout)).toEqual([[A, 'na']])
  })

  it('accepts any JSON layout and missing keys', async () => {
    const text = `[\n  {\n    "cid": "${A}",\n    "name": "x{\\"}"\n  }, {"cid": "${B}"}]`
    expect((await run(['import', '-f'], text)).code).toBe(0)
    expect(pinsOf((await run(['export'])).stdout)).toEqual([
      [A, 'x{"}'],
      [B, ''],
    ])
  })

  it('overrides factors and allocations', async () => {
    writeFileSync(at('in.json'), line(A, 'na'))
    expect((await run(['import', '-f', '-rmin', '2', '-rmax', '3', '-allocs', OTHER, at('in.json')])).code).toBe(0)
    const pin = JSON.parse((await run(['export'])).stdout)
    expect(pin).toMatchObject({ replication_factor_min: 2, replication_factor_max: 3, allocations: [OTHER] })
  })

  it('is completed by the next start if a crash interrupted the replacement', async () => {
    await run(['import', '-f'], line(A, 'na'))
    renameSync(at('raft'), at('raft.next'))
    expect(pinsOf((await run(['export'])).stdout)).toEqual([[A, 'na']])
    expect(readdirSync(conf()).filter((name) => name.startsWith('raft'))).toEqual(['raft', 'raft.format'])
  })

  it('leaves a single-peer cluster that has a new cluster id from the start', async () => {
    await run(['import', '-f'], line(A, 'na'))
    const folder = new RaftFolder(at('raft'))
    const storage = new FileStorage({ folder: folder.path, nodeId: SELF, logger })
    const { snapshot, entries, hardState } = await storage.open()
    await storage.close()
    expect(snapshot).toMatchObject({ index: 2, term: 1, configuration: { servers: [{ id: SELF, suffrage: 'voter' }] } })
    expect({ entries, hardState }).toEqual({
      entries: [],
      hardState: { term: 1, vote: undefined, group: expect.stringMatching(/^[0-9a-f]{32}$/) },
    })
    await folder.claim('0123456789abcdef0123456789abcdef')
    await run(['import', '-f'], line(B, 'nb'))
    expect(await folder.clusterId()).toBeUndefined()
    expect(readdirSync(conf())).toContain('raft.old.0')
  })

  it.each([
    ['nonsense', 'nonsense', 'line 1: '],
    ['a truncated pin', `${line(A, 'na')}\n{"cid": "${B}"`, 'line 2: '],
    ['a bad CID', '{"cid": "nope"}', 'line 1: '],
  ])('of %s changes nothing', async (_name, text, place) => {
    await run(['import', '-f'], line(A, 'na'))
    const { code, stderr } = await run(['import', '-f'], text)
    expect(code).toBe(1)
    expect(stderr).toMatch(new RegExp(`^error importing state: stdin, byte \\d+: ${place}`, 'm'))
    expect(pinsOf((await run(['export'])).stdout)).toEqual([[A, 'na']])
    expect(readdirSync(conf()).filter((name) => name.startsWith('raft'))).toEqual(['raft', 'raft.format'])
  })

  it('rejects a missing file or an invalid peer id', async () => {
    const missing = await run(['import', '-f', at('nosuch.json')])
    expect(missing.code).toBe(1)
    expect(missing.stderr).toContain(
      `error reading import file: ENOENT: no such file or directory, open '${at('nosuch.json')}'`,
    )
    const peer = await run(['import', '-f', '--allocations', 'bogus', at('nosuch.json')])
    expect(peer.code).toBe(2)
    expect(peer.stderr).toContain('--allocations: "bogus" is not a peer id')
  })
})

describe('state cleanup', () => {
  it('prompts first', async () => {
    await run(['import', '-f'], line(A, 'na'))
    const { code, stdout } = await run(['cleanup'], 'n\n')
    expect({ code, stdout }).toEqual({
      code: 0,
      stdout: 'The peer state will be removed.  Existing pins may be lost. Continue? [y/n]: ',
    })
    expect(existsSync(at('raft'))).toBe(true)
  })

  it('keeps as many old directories as configured, and forgets a pending join', async () => {
    for (let round = 0; round < 8; round++) {
      mkdirSync(at('raft'))
      writeFileSync(at('raft/round'), String(round))
      const { code, stderr } = await run(['cleanup', '-f'])
      expect(code).toBe(0)
      expect(logOf(stderr).slice(0, 2)).toEqual([
        expect.stringContaining(`raft cleaning and backing up Raft data folder (${at('raft')})`),
        'service data correctly cleaned up',
      ])
    }
    const kept = readdirSync(conf()).filter((name) => name.startsWith('raft'))
    const folders: string[] = JSON.parse(goldenText('folders.json'))[
      'after 8 rounds of start, pin, stop, state cleanup -f'
    ]
    // The directory has the same entries as with Go, plus two files. `raft.format` stores the version of the data
    // format, and `raft.start` allows the peer to bootstrap a new cluster.
    expect(kept).toEqual(['raft.format', ...folders.filter((name) => name.startsWith('raft')), 'raft.start'])
    expect(await new RaftFolder(at('raft')).startNote()).toMatchObject({ isAnew: true })
    expect(readFileSync(at('raft.old.0/round'), 'utf8')).toBe('7')
    await new RaftFolder(at('raft')).rememberJoin(['/ip4/10.0.0.1/tcp/9096'])
    const { stderr } = await run(['cleanup', '-f'])
    expect(logOf(stderr)[0]).toBe(`raft cleaning empty Raft data folder (${at('raft')})`)
    expect(await new RaftFolder(at('raft')).joinIntent()).toBeUndefined()
  })
})

describe('state recover', () => {
  it('keeps the data, makes this peer the only voter, and lets --readmit peers rejoin', async () => {
    await run(['import', '-f'], line(A, 'na'))
    const folder = new RaftFolder(at('raft'))
    await folder.claim('0123456789abcdef0123456789abcdef')
    const { code, stderr } = await run(['recover', '-f', '--readmit', OTHER])
    expect(code).toBe(0)
    expect(logOf(stderr)).toEqual([
      `service the peerset is now ${SELF}: start these peers`,
      `service ${OTHER} will rejoin automatically when started with empty disks`,
      '',
    ])
    const storage = new FileStorage({ folder: folder.path, nodeId: SELF, logger })
    const { snapshot, hardState } = await storage.open()
    await storage.close()
    const servers = [
      { id: SELF, suffrage: 'voter' },
      { id: OTHER, suffrage: 'non-voter' },
    ]
    expect({ servers: snapshot?.configuration.servers, group: hardState.group }).toEqual({
      servers,
      group: 'recovered',
    })
    expect(await folder.clusterId()).toBeUndefined()
    expect(pinsOf((await run(['export'])).stdout)).toEqual([[A, 'na']])
  })

  it('takes the name of a peer that the stopped peer knew', async () => {
    await run(['import', '-f'], line(A, 'na'))
    writeFileSync(at('raft/peer-names.json'), JSON.stringify({ peers: [{ id: OTHER, peername: 'garage' }] }))
    const { code, stderr } = await run(['recover', '-f', '--readmit', 'garage'])
    expect(code).toBe(0)
    expect(stderr).toContain(`using peer ${OTHER} ("garage")`)
    expect(stderr).toContain(`${OTHER} will rejoin automatically`)
  })

  it('rejects a peer that is both surviving and readmitted, and an invalid peer id', async () => {
    await run(['import', '-f'], line(A, 'na'))
    const both = await run(['recover', '-f', '--readmit', SELF])
    expect({ code: both.code, stderr: both.stderr }).toMatchObject({ code: 2 })
    expect(both.stderr).toContain(`--readmit lists ${SELF}, which is a surviving peer`)
    const bogus = await run(['recover', '-f', '--readmit', 'bogus'])
    expect(bogus.code).toBe(2)
    expect(bogus.stderr).toContain('error parsing --readmit item "bogus"')
  })
})
