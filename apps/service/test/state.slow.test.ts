import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { levelStores, PinState, RaftFolder } from '@cluster/core'
import { EntryType, FileStorage } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { goldenText } from './config/golden-file.ts'
import { A, at, B, conf, line, logOf, OTHER, pinsOf, run, SELF, useConfigFolders } from './state-command.ts'

useConfigFolders()

const logger = new MemoryLogger()

describe('state export', () => {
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
    await folder.keepName('0123456789abcdef0123456789abcdef')
    await run(['import', '-f'], line(B, 'nb'))
    expect(await folder.clusterId()).toBeUndefined()
    expect(readdirSync(conf())).toContain('raft.old.0')
  })
})

it.each([
  ['cleanup', ''],
  ['recover', ''],
  ['import', ''],
  ['import', `${line(B, 'nb')}\n`.repeat(4)],
])('state %s fails, and keeps the pins, if its prompt is not answered (%#)', async (command, stdin) => {
  await run(['import', '-f'], line(A, 'na'))
  expect(await run([command], stdin)).toMatchObject({ code: 2, stderr: expect.stringMatching(/not answered.*--force/) })
  expect(pinsOf((await run(['export'])).stdout)).toEqual([[A, 'na']])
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
    await folder.keepName('0123456789abcdef0123456789abcdef')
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
})
