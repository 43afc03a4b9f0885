import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  ClusterError,
  nanosOf,
  type Purged,
  pinOf,
  type RestoredPin,
  type RestoreOptions,
  TrackerStatus,
} from '@cluster/interface'
import { withTrailer } from '@cluster/runtime/backup'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { EXIT } from '../src/client-error.ts'
import { realStopwatch } from '../src/wait.ts'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'
import { fakeTerminal, fakeTerminalOutput } from './terminal.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const TIME = Date.parse('2026-12-20T10:00:00Z')
const INFO = { operation: 'op1', command: 'restore', user: 'alice', time: TIME, heldUntil: TIME + 86_400_000 }
const HINT = 'ipfs-cluster-ctl undo op1\n'
const step = (change: RestoredPin['change'], more: Partial<RestoredPin> = {}): RestoredPin => ({
  cid: A,
  name: 'a',
  change,
  what: '',
  error: '',
  operation: 'op1',
  ...more,
})

async function backupFile(cluster: string, lines: readonly object[] = []): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'history-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const text = withTrailer(ReadableStream.from(lines.map((line) => `${JSON.stringify(line)}\n`)), {
    cluster,
    index: 7,
    time: '2026-12-20T10:00:00.000Z',
  })
  writeFileSync(join(folder, 'pins'), (await Array.fromAsync(text)).join(''))
  return join(folder, 'pins')
}

async function peer(steps: readonly RestoredPin[] = [], failure?: Error) {
  const { api, host } = await startCluster({ basic_auth_credentials: { alice: 'secret' } })
  api.readiness = { ...api.readiness, cluster: 'here' }
  const restores: RestoreOptions[] = []
  const mocks = {
    async *restore(backup: AsyncIterable<Uint8Array>, options: RestoreOptions) {
      await Array.fromAsync(backup)
      restores.push(options)
      yield steps
      if (failure) throw failure
    },
    undo: vi.fn(async function* () {
      yield steps
    }),
    history: vi.fn(async function* () {
      yield [{ ...INFO, heldUntil: undefined, change: 'unpin', pin: pinOf(A, { name: 'a\n' }) }]
    }),
    operations: async () => [{ ...INFO, unpinned: 12, overwritten: 1, names: ['tax'], hasMoreNames: true }],
    purge: vi.fn(async (): Promise<Purged[]> => [{ peer: OTHER, pins: 12, error: '' }]),
  }
  Object.assign(api, mocks)
  const run = (...args: string[]) => runProgram(['-l', host, '-f', '--basic-auth', 'alice:secret', ...args])
  return { ...mocks, api, restores, run, file: await backupFile('here') }
}

describe('restore --wait for a pin', () => {
  const backup = () => backupFile('here', [{ account: { name: 'bob' } }, { cid: A, type: 'pin' }])

  it.each([
    ['succeeds once it is pinned', TrackerStatus.pinned, '1m', 0],
    ['fails if nobody can fetch it', TrackerStatus.pinError, '1m', EXIT.client],
    ['gives up at the timeout', TrackerStatus.pinning, '300ms', EXIT.waitTimeout],
  ])('%s, although an earlier run has restored it', async (_, last, timeout, code) => {
    const { run, api } = await peer()
    await api.pin(pinOf(A))
    const { replication, ...info } = await api.status(A)
    const having = (status: TrackerStatus) => ({
      ...info,
      peerMap: new Map([...info.peerMap].map(([id, each]) => [id, { ...each, status }])),
    })
    vi.spyOn(api, 'status').mockResolvedValueOnce(having(TrackerStatus.pinning)).mockResolvedValue(having(last))
    const result = await run('restore', '--wait-timeout', timeout, await backup())
    expect(result.code).toBe(code)
    expect(result.stderr.includes(`${A} is not `)).toBe(code !== 0)
  })

  it('makes no request after the timeout, however many pins are left', async () => {
    const { run, api } = await peer()
    const pin = await api.pin(pinOf(A))
    const start = performance.now()
    // The first lookup takes an hour.
    const lookUp = vi.spyOn(api, 'pinGet').mockImplementation(async () => {
      const elapsed = vi.spyOn(realStopwatch, 'elapsed').mockReturnValue(start + 3_600_000)
      onTestFinished(() => elapsed.mockRestore())
      return pin
    })
    const status = vi.spyOn(api, 'status')
    const file = await backupFile('here', Array(100).fill({ cid: A, type: 'pin' }))
    expect(await run('restore', '--wait-timeout', '1m', file)).toMatchObject({ code: EXIT.waitTimeout })
    expect(lookUp.mock.calls.length).toBeLessThan(100)
    expect(status).not.toHaveBeenCalled()
  })

  it.each([
    ['fails if it has left the pinset', step('add'), { code: 1, stderr: expect.stringContaining(A) }],
    ['skips it if it has expired', step('keep', { what: 'expired' }), { code: 0 }],
  ])('%s', async (_, reported, result) => {
    const { run } = await peer([reported])
    expect(await run('restore', '--wait', await backup())).toMatchObject(result)
  })
})

describe('restore', () => {
  const REMOVALS = Array(12).fill(step('remove'))

  it('removes without prompting in a script, and prints how to undo it', async () => {
    const { run, file, restores } = await peer(REMOVALS)
    const result = await run('restore', '--remove', '--purge', '--rmin', '1', '--rmax', '2', file)
    expect(result).toEqual({ code: 0, stderr: '', stdout: expect.stringContaining(HINT) })
    expect(restores).toMatchObject([{ purges: true, replicationMin: 1, replicationMax: 2 }])
    expect(restores[0]).not.toHaveProperty('maxRemovals')
  })

  it('on a terminal removes at most what was confirmed', async () => {
    const { run, file, restores } = await peer(REMOVALS)
    fakeTerminal('y')
    const { stderr } = await run('restore', '--remove', file)
    expect(stderr).toContain(`remove ${A} | a\nand 2 more`)
    expect(stderr).toContain('Remove 12 pins? [y/N] ')
    expect(restores).toMatchObject([{ isDryRun: true }, { isDryRun: false, maxRemovals: 12 }])
  })

  it('changes nothing if the user declines, and does not prompt with --yes', async () => {
    const { run, file, restores } = await peer(REMOVALS)
    fakeTerminal('')
    expect(await run('restore', '--remove', file)).toMatchObject({ code: 1, stdout: '' })
    expect(restores).toMatchObject([{ isDryRun: true }])
    expect((await run('restore', '--remove', '--yes', file)).code).toBe(0)
  })

  it('allows no removals if the previewed plan had none', async () => {
    const { run, file, restores } = await peer([step('add')])
    fakeTerminal('')
    expect(await run('restore', '--remove', file)).toEqual({
      code: 0,
      stderr: expect.stringMatching(/^A backup has pins, not content: .*"health".*\n$/),
      stdout: expect.not.stringContaining('undo'),
    })
    expect(restores[1]).toMatchObject({ maxRemovals: 0 })
  })

  it('counts expired and under-replicated pins', async () => {
    const { run, file } = await peer([step('keep', { what: 'expired' }), step('change', { isUnderReplicated: true })])
    expect((await run('restore', file)).stdout).toMatch(
      /expired: 1 pin\..*\nUnder-replicated .*too few peers: 1 pin\. .*pin edit/,
    )
    expect(JSON.parse((await run('--enc=json', 'restore', file)).stdout)).toEqual({
      add: 0,
      change: 1,
      remove: 0,
      keep: 0,
      failed: 0,
      expired: 1,
      under_replicated: 1,
      operation: 'op1',
    })
  })

  it('warns about a backup from another cluster', async () => {
    const { run } = await peer()
    const { stderr } = await run('restore', await backupFile('there'))
    expect(stderr).toBe('warning: the backup is from another cluster (there); this is here\n')
  })

  it('prints how to undo it if it fails midway', async () => {
    const { run, file } = await peer(REMOVALS, new ClusterError('STOPPED', {}))
    expect(await run('restore', '--remove', file)).toMatchObject({ code: 2, stderr: expect.stringContaining(HINT) })
  })
})

it('history lists operations, or the pins of a CID or an operation', async () => {
  const { run, history } = await peer()
  vi.stubEnv('TZ', 'Asia/Tokyo')
  const start = 'op1 | 2026-12-20 19:00:00.000+09:00 | restore by alice'
  expect((await run('history')).stdout).toBe(
    `${start} | 12 unpinned, 1 overwritten | content held until 2026-12-21 19:00:00+09:00\n`,
  )
  vi.stubEnv('TZ', 'Asia/Tokyo')
  expect((await run('history', A)).stdout).toBe(`${start} | unpinned ${A} | a\\n\n`)
  const { stdout } = await run('--enc=json', 'history', '--operation', 'op1')
  expect(JSON.parse(stdout)).toMatchObject({ operation: 'op1', pin: { cid: A } })
  expect(history.mock.calls).toMatchObject([[{ cid: A }], [{ operation: 'op1' }]])
})

it.each([[[]], [['--operation', 'op1']], [[A]]])('history %j is a table that fits a terminal', async (args) => {
  const { run, api } = await peer()
  const info = { ...INFO, operation: '0123456789abcdef', command: 'pin rm', heldUntil: Date.now() + 3_500_000 }
  const name = 'a rather long name '.repeat(5)
  Object.assign(api, {
    operations: async () => [{ ...info, unpinned: 12, overwritten: 1, names: [name] }],
    async *history() {
      yield [{ ...info, change: 'unpin', pin: pinOf(A, { name }) }]
    },
  })
  fakeTerminalOutput()
  const { columns } = process.stdout
  process.stdout.columns = 80
  onTestFinished(() => void Object.assign(process.stdout, { columns }))
  const lines = (await run('history', ...args)).stdout.trimEnd().split('\n')
  expect(lines).toEqual([expect.stringMatching(/^(OPERATION|CID) .* NAME/), expect.stringContaining('a rathe')])
  if (args[0] !== '--operation') expect(lines[1]).toMatch(/ 5\d minutes$/)
  expect(lines.filter(({ length }) => length > 80)).toEqual([])
  expect((await run('history', '--no-table', ...args)).stdout).toMatch(/^0123456789abcdef \| /)
})

it('history has the names of an operation in JSON, also without a terminal', async () => {
  const { run } = await peer()
  expect(JSON.parse((await run('--enc=json', 'history')).stdout)).toMatchObject({
    names: ['tax'],
    has_more_names: true,
  })
})

it('a purge needs an unambiguous request and a confirmation from every peer', async () => {
  const { run, purge } = await peer()
  for (const args of [['op1'], ['--operation', '']]) expect((await run('history', '--purge', ...args)).code).toBe(1)
  fakeTerminal('')
  expect((await run('history', '--purge')).code).toBe(1)
  expect(purge).not.toHaveBeenCalled()
  expect((await run('history', '--purge', '--yes', '--operation', 'op1')).code).toBe(0)
  expect(purge.mock.calls).toMatchObject([[{ operation: 'op1' }]])
  purge.mockResolvedValue([{ peer: OTHER, pins: 0, error: 'no answer' }])
  expect(await run('history', '--purge', '--yes')).toMatchObject({ code: 1, stdout: `${OTHER} | ERROR: no answer\n` })
})

it.each([
  ['finds the rename of a version by its new name', TIME, 'op1'],
  ['ignores the rename of another version with the same content', TIME - 5_000, 'new'],
])('undo %s', async (_, addedAt, operation) => {
  const { api, run, history, undo } = await peer()
  api.pinset.set(A, { ...pinOf(A, { name: 'new' }), timestamp: nanosOf(TIME) })
  const pin = { ...pinOf(A, { name: 'old' }), timestamp: nanosOf(addedAt) }
  history.mockImplementation(async function* () {
    yield [{ ...INFO, command: 'edit', heldUntil: undefined, change: 'unpin', pin }]
  })
  await run('undo', 'new')
  expect(undo.mock.calls).toMatchObject([[operation, {}]])
})

it('history and undo find a removed pin by its name', async () => {
  const { run, history, undo } = await peer([step('add', { what: 'request of admin' })])
  const pins = [pinOf(A, { name: 'tax' })]
  history.mockImplementation(async function* () {
    yield pins.map((pin) => ({ ...INFO, heldUntil: undefined, change: 'unpin', pin }))
  })
  expect((await run('history', 'tax')).stdout).toContain(`unpinned ${A} | tax\n`)
  expect(await run('undo', 'tax')).toMatchObject({ code: 0, stdout: '1 pin restored, 0 reverted\n' })
  pins.push(pinOf('bafkqaaa', { name: 'other' }))
  expect(await run('undo', 'tax')).toMatchObject({ code: 1, stderr: expect.stringMatching(/1 other pin.*undo op1/) })
  expect(undo.mock.calls).toMatchObject([['op1', { checksContent: true }]])
  expect((await run('undo', '0123456789ab')).stdout).toContain('Pin requests: 1 added')
})

it.each([
  ['gone', 1],
  ['unknown', 1],
  ['unchecked', 0],
] as const)('undo reports content that is %s, and exits with %i', async (content, code) => {
  const { run } = await peer([step('add', { content, contentNote: 'why' })])
  expect(await run('undo', 'op1')).toEqual({
    code,
    stdout: expect.stringContaining(code === 0 ? '1 pin restored' : `${A} | a: ERROR: why\n0 pins restored`),
    stderr: expect.stringContaining('The content of 1 pin'),
  })
})

it('undo lists its plan in a dry run, and fails if a pin does', async () => {
  const { run, undo } = await peer([step('add'), step('add', { error: 'no' })])
  expect((await run('undo', 'op1', '--dry-run')).stdout).toContain(`add    ${A} | a\n`)
  expect(await run('undo', 'op1')).toMatchObject({
    code: 1,
    stdout: `add    ${A} | a: ERROR: no\n1 pin restored, 0 reverted, 1 failed\n`,
  })
  expect(undo.mock.calls).toMatchObject([
    ['op1', { isDryRun: true }],
    ['op1', { isDryRun: false }],
  ])
})

it('reports that a peer keeps no history, and still restores', async () => {
  const older = createServer((req, res) => {
    const line = `${JSON.stringify(step('remove'))}\n`
    req.resume().on('end', () => (req.url?.startsWith('/restore') ? res.end(line) : res.writeHead(404).end()))
  })
  await once(older.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void older.close())
  const run = (...args: string[]) => runProgram(['-l', `127.0.0.1:${(older.address() as AddressInfo).port}`, ...args])
  for (const args of [['history'], ['history', '--purge'], ['undo', 'op1']])
    expect(await run(...args)).toMatchObject({ code: 2, stdout: expect.stringContaining('keeps no history') })
  fakeTerminal('y')
  expect(await run('restore', '--remove', await backupFile('here'))).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('this cannot be undone'),
  })
})

it.each([
  ['fotos', 'photos'],
  ['tux', 'tax'],
])('undo suggests the name of a current or a removed pin for %s', async (typed, meant) => {
  const { run, api } = await peer()
  await api.pin(pinOf(A, { name: 'photos' }))
  expect((await run('undo', typed)).stderr).toContain(`Did you mean "${meant}"?`)
})
