import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { open, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import {
  ClusterError,
  type OperationExplanation,
  type PinExplanation,
  PinType,
  pinOf,
  TrackerStatus,
} from '@cluster/interface'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { COMMANDS } from '../src/commands/index.ts'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const ORIGIN = `/ip4/192.0.2.1/tcp/4001/p2p/${OTHER}`
const CLOSED = '/ip4/127.0.0.1/tcp/1'

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), 'ctl-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  return path
}

it('peers ls adds roles and the failure tolerance on lines of their own', async () => {
  const { api, host } = await startCluster()
  const listed = async () => (await runProgram(['-l', host, 'peers', 'ls'])).stdout.trimEnd().split('\n')
  const plain = await listed()
  const quorum = { voters: [FAKE_PEER_ID], down: [], failureTolerance: 0, maxVoters: 1 }
  api.readiness = { ...api.readiness, quorum }
  const lines = await listed()
  expect(lines.filter((line) => plain.includes(line))).toEqual(plain)
  expect(lines.filter((line) => !plain.includes(line))).toEqual([
    '  > Role: leader',
    '  > Role: non-voter',
    'Voters: 1 of 1 up (max_voters: 1). Failure tolerance: 0',
  ])
})

it('peers ls says if a crdt peer is not synced, and otherwise prints what Go prints', async () => {
  const { api, host } = await startCluster()
  const listed = async () => (await runProgram(['-l', host, 'peers', 'ls'])).stdout
  const plain = await listed()
  const sync = { state: 'syncing', heads: 1, height: 9, missingNodes: 4 } as const
  api.readiness = { ...api.readiness, role: 'peer', leader: undefined, sync }
  expect(await listed()).toBe(plain)
  api.readiness = { ...api.readiness, ready: false }
  expect(await listed()).toBe(`${plain}The contacted peer is not synced: it is fetching 4 or more nodes.\n`)
})

describe('untrusted names', () => {
  const NAME = 'a\n\u001b[31mb\u202e | \u009bc'
  const SHOWN = 'a\\n\\u001b[31mb\\u202e | \\u009bc'

  it.each([['pin ls'], ['status'], [`pin explain ${A}`], [`pin add -ns ${A}`]])(
    '%s escapes control characters',
    async (line) => {
      const { api, host } = await startCluster()
      api.pinset.set(A, pinOf(A, { name: NAME }))
      const { stdout } = await runProgram([
        '-l',
        host,
        ...line.split(' '),
        ...(line.includes('add') ? ['-n', NAME] : []),
      ])
      expect(stdout).toContain(SHOWN)
      expect(stdout.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u)
    },
  )

  it('are unchanged in JSON', async () => {
    const { api, host } = await startCluster()
    api.pinset.set(A, pinOf(A, { name: NAME }))
    const { stdout } = await runProgram(['-l', host, '--enc', 'json', 'pin', 'ls', A])
    expect(JSON.parse(stdout)).toMatchObject({ name: NAME })
  })
})

it.each([
  ['restore --remove -y backup.json -- --dry-run', '--dry-run'],
  [`ipfs gc ${A}`, A],
  [`pin update ${A} ${B} name`, 'name'],
  ['rebalance stop', 'stop'],
  ['peers ls peer1', 'peer1'],
  ['health metrics ping freespace', 'freespace'],
])('%s is rejected instead of running without its last argument', async (line, surplus) => {
  const { host } = await startCluster()
  const { code, stdout } = await runProgram(['-l', host, ...line.split(' ')])
  expect(stdout).toContain(`Unexpected argument: ${surplus}`)
  expect(code).toBe(1)
})

it('every command that takes no argument rejects one', async () => {
  const commands = await Promise.all(
    Object.entries(COMMANDS).map(async ([id, load]) => ({ id, command: await load() })),
  )
  const lenient = commands.filter(({ command }) => 'strict' in command && !command.strict && !command.argsUsage)
  expect(lenient.map(({ id }) => id)).toEqual([])
})

it.each([
  [`pin add ${A} --allocations a --allocs b`, 'flag -allocations takes one value, but is given 2 times'],
  ['pin ls --name a --name b', 'flag -name takes one value'],
  ['history --purge --limit 1', 'cannot also be provided when using --purge'],
  ['rebalance --stop --dry-run', 'cannot also be provided when using --stop'],
  ['peers maintenance a --undo --for 1h', 'cannot also be provided when using --undo'],
])('%s is rejected instead of ignoring a flag', async (line, error) => {
  const { host } = await startCluster()
  const { code, stdout } = await runProgram(['-l', host, ...line.split(' ')])
  expect([code, stdout]).toEqual([1, expect.stringContaining(error)])
})

it('--limit is rejected beside CIDs, to which it does not apply', async () => {
  const { host } = await startCluster()
  expect((await runProgram(['-l', host, 'pin', 'ls', A, B, '--limit', '1'])).stderr).toContain('cannot be combined')
})

it('a later global flag overrides an earlier one, as after an alias', async () => {
  const { host } = await startCluster()
  expect(await runProgram(['--enc', 'text', '-l', host, 'pin', 'ls', '--enc', 'json'])).toMatchObject({ code: 0 })
})

describe('pin add', () => {
  it.each([
    ['', {}],
    ['-r 2', { replicationFactorMin: 2, replicationFactorMax: 2 }],
    ['-r=-1', { replicationFactorMin: -1, replicationFactorMax: -1 }],
    ['-rmin 1 --rmax 2', { replicationFactorMin: 1, replicationFactorMax: 2 }],
    ['--replication 1 -rmin 2', { replicationFactorMin: 1, replicationFactorMax: 1 }],
    ['-n name', { name: 'name' }],
    ['-name=-x', { name: '-x' }],
    ['--mode direct', { mode: 'direct', maxDepth: 0 }],
    ['--metadata a=b --metadata c=d', { metadata: { a: 'b', c: 'd' } }],
    [`--origins ${ORIGIN},${ORIGIN}`, { origins: [ORIGIN, ORIGIN] }],
  ])('%s sends the options, before and after the CID', async (line, options) => {
    const { api, host } = await startCluster()
    const args = line === '' ? [] : line.split(' ')
    for (const order of [
      [...args, A],
      [A, ...args],
    ]) {
      const { code, stderr } = await runProgram(['-l', host, 'pin', 'add', '-ns', ...order])
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
      expect(api.pinset.get(A)).toMatchObject({ name: '', mode: 'recursive', metadata: {}, ...options })
      api.pinset.clear()
    }
  })

  it('sends allocations and an expiry', async () => {
    const { api, host } = await startCluster()
    const before = BigInt(Date.now())
    await runProgram(['-l', host, 'pin', 'add', '-allocs', `${OTHER}, ${FAKE_PEER_ID}`, '--expire-in', '1h', A])
    const { expireAt = 0n } = api.pinset.get(A) ?? {}
    expect(Number(expireAt / 1_000_000n - before) / 3_600_000).toBeCloseTo(1, 2)
  })

  it('pins paths, and prints the status or the pin', async () => {
    const { api, host } = await startCluster()
    api.paths.set('/ipns/example.com/a', B)
    const status = await runProgram(['-l', host, 'pin', 'add', '/ipns/example.com/a'])
    expect(status.stdout).toMatch(new RegExp(`^${B}:\n {4}> one {18}: PINNED \\| .*\n {4}> two {18}: PINNED \\| .*\n$`))
    const pin = await runProgram(['-l', host, 'pin', 'add', '--no-status', A])
    expect(pin.stdout).toMatch(new RegExp(`^${A} \\|  \\| PIN \\| Repl\\. Factor: -1 .*\n$`))
  })

  it('waits for the requested number of peers, up to the timeout', async () => {
    const { api, host } = await startCluster()
    const pinning = { ...(await api.status(A)).peerMap.get(OTHER), status: TrackerStatus.pinning }
    // The cast is safe: the status from the fake cluster has all the required fields.
    api.statuses.set(A, new Map([[OTHER, pinning as never]]))
    const add = (...args: string[]) => runProgram(['-l', host, 'pin', 'add', ...args, A])
    expect(await add('--wait', '-wl', '1')).toMatchObject({ code: 0, stderr: '' })
    expect(await add('-w', '-wt', '20ms')).toEqual({
      code: 62,
      stdout: '',
      stderr: 'error waiting for pin status: context deadline exceeded\n',
    })
  })
})

it('pin add --dry-run prints the resulting pin and pins nothing', async () => {
  const { api, host } = await startCluster()
  const add = (...args: string[]) => runProgram(['-l', host, 'pin', 'add', '--dry-run', ...args])
  const { code, stdout } = await add('-r', '2', '-n', 'planned', A)
  expect(code).toBe(0)
  expect(stdout).toMatch(
    new RegExp(`^${A} \\| planned \\| PIN \\| Repl\\. Factor: 2--2 \\| Allocations: \\[12D3.* 12D3`),
  )
  api.failNext('pinPathDryRun', new ClusterError('FOLLOWER_MODE', {}))
  expect(await add('--wait', A)).toMatchObject({ code: 2, stdout: expect.stringContaining('follower mode') })
  expect(api.pinset.size).toBe(0)
})

it('pin explain shows the cause for each peer', async () => {
  const { api, host } = await startCluster()
  const explain = () => runProgram(['-l', host, 'pin', 'explain', A])
  expect((await explain()).stdout).toBe(
    `${A} | not in the pinset\n` +
      ['one', 'two']
        .map((name) => `  > ${name.padEnd(20)} : UNPINNED\n      Allocated:  no, it is not in the pinset\n`)
        .join(''),
  )
  await api.pin(pinOf(A))
  const { pin, peers } = await api.explain(A)
  const [one, two] = peers.map((peer) => ({ ...peer, status: TrackerStatus.pinning }))
  const now = Date.now()
  const operation: OperationExplanation = {
    kind: 'pin',
    status: TrackerStatus.pinning,
    attempts: 2,
    since: now,
    queue: 'normal',
    position: 3,

    startedAt: now - 90_500,
    blocks: 12,
    bytes: 4096,
    blockRate: 0.13,
    lastProgressAt: now - 60_500,
    stalled: true,
    lastError: 'no luck',
    lastErrorCode: undefined,
    nextTryAt: now + 5_900,
  }
  const ipfsAway = { error: 'refused', sinceMs: now - 2_500 }
  const tracker = { cid: A, ledger: 'started', ipfsAway, paused: true, operation } as const
  const stuck = {
    cause: 'nobody has it',
    fix: 'find a provider',
    tracker,
    error: 'oh',
    inPinset: false,
    ipfs: 'unpinned',
  }
  // The cast is safe: `one` and `two` are both defined, since the fake cluster has two members.
  api.explanations.set(A, { cid: A, pin, peers: [{ ...one, ...stuck }, two] } as PinExplanation)
  const [, ...lines] = (await explain()).stdout.trimEnd().split('\n')
  expect(lines).toEqual([
    '  > one                  : PINNING: oh',
    '      Allocated:  yes, it was chosen',
    '      In pinset:  no',
    '      IPFS:       unpinned',
    '      Work:       pin, attempts: 2, normal queue, 3 ahead, started 1 minute ago, 12 blocks (0.1/s), 4.1 kB, ' +
      'last block 1 minute ago, stalled, last error: no luck, next attempt 5 seconds from now, ' +
      'IPFS unreachable since 2 seconds ago (refused), paused by a garbage collection',
    '      Cause:      nobody has it',
    '      Fix:        find a provider',
    '  > two                  : PINNING',
    '      Allocated:  yes, it was chosen',
  ])
  const { stdout } = await runProgram(['-l', host, '--enc=json', 'pin', 'explain', A])
  expect(JSON.parse(stdout).peers[0].tracker.operation).toMatchObject({ position: 3, last_error: 'no luck' })

  const lastError = `timed out: ${stuck.cause}. Fix: ${stuck.fix}`
  for (const error of [stuck.cause, lastError]) {
    const peer = { ...one, ...stuck, error, tracker: { ...tracker, operation: { ...operation, lastError } } }
    api.explanations.set(A, { cid: A, pin, peers: [peer] } as PinExplanation)
    expect((await explain()).stdout.match(/nobody has it|find a provider/g)).toHaveLength(2)
  }
})

it('pin explain says why a peer still stores a removed CID, and how to free it', async () => {
  const { api, host } = await startCluster()
  const holds = [{ reason: 'undo', until: Date.now() + 2.5 * 3_600_000, cause: 'it can be undone', fix: 'purge it' }]
  const removed = await api.explain(A)
  api.explanations.set(A, { ...removed, peers: removed.peers.map((peer) => ({ ...peer, holds })) })
  expect((await runProgram(['-l', host, 'pin', 'explain', A])).stdout).toContain(
    '      Stored:     it can be undone; that ends 2 hours from now\n      To free:    purge it\n',
  )
})

it('pin update keeps the options of the other pin', async () => {
  const { api, host } = await startCluster()
  await api.pin(pinOf(A, { name: 'old', metadata: { a: 'b' } }))
  await runProgram(['-l', host, 'pin', 'update', A, B, '-n', 'new'])
  expect(api.pinset.get(B)).toMatchObject({ name: 'new', metadata: { a: 'b' }, pinUpdate: A })
})

it('pin rm unpins', async () => {
  const { api, host } = await startCluster()
  await api.pin(pinOf(A))
  const { stdout } = await runProgram(['-l', host, 'pin', 'rm', '--wait', A])
  expect(stdout).toContain('UNPINNED')
  expect(api.pinset.size).toBe(0)
})

it('listings accept filters and CIDs', async () => {
  const { api, host } = await startCluster()
  const pins = [pinOf(A), { ...pinOf(B), type: PinType.meta }]
  for (const pin of pins) await api.pin(pin)
  const cids = async (...args: string[]) =>
    [...(await runProgram(['-l', host, ...args])).stdout.matchAll(/^(Qm\w+)/gm)].map(([, cid]) => cid)
  expect(await cids('pin', 'ls')).toEqual([A, B])
  expect(await cids('pin', 'ls', '--filter', 'meta-pin,bogus')).toEqual([B])
  expect(await cids('pin', 'ls', B)).toEqual([B])
  expect(await cids('status', '--filter', 'PINNED')).toEqual([A])
  expect(await cids('status', '--filter=sharded, error')).toEqual([B])
  expect(await cids('status', A, B, '--local')).toEqual([A, B])
  expect(await runProgram(['status', '--filter', 'bogus'])).toEqual({
    code: 1,
    stdout: '',
    stderr: 'error parsing filter flag: invalid filter name\n',
  })
})

it('--consistent reads see every acknowledged write', async () => {
  const { api, host } = await startCluster()
  await api.pin(pinOf(A))
  for (const args of [
    ['pin', 'ls'],
    ['pin', 'ls', A],
    ['status'],
    ['status', A],
    ['status', A, B],
    ['pin', 'explain', A],
  ]) {
    for (const [flags, barriers] of [
      [[], 0],
      [['--consistent'], 1],
    ] as const) {
      api.calls.length = 0
      expect(await runProgram(['-l', host, ...args, ...flags])).toMatchObject({ code: 0, stderr: '' })
      expect(api.calls.filter((call) => call === 'readBarrier')).toHaveLength(barriers)
    }
  }
})

it('listings are filtered and paginated', async () => {
  const { api, host } = await startCluster()
  await api.pin(pinOf(A, { name: 'a', metadata: { k: 'v' } }))
  await api.pin(pinOf(B, { name: 'b' }))
  const cids = async (...args: string[]) =>
    [...(await runProgram(['-l', host, ...args])).stdout.matchAll(/^(Qm\w+)/gm)].map(([, cid]) => cid)
  for (const list of [['pin', 'ls'], ['status']]) {
    expect(await cids(...list, '--name', 'b')).toEqual([B])
    expect(await cids(...list, '--metadata', 'k=v')).toEqual([A])
    expect(await cids(...list, '--after', '2099-01-01T00:00:00Z')).toEqual([])
    expect(await cids(...list, '--before', '2099-01-01T00:00:00Z')).toEqual([A, B])
    expect(await cids(...list, '--limit', '1')).toEqual([A])
    expect(await cids(...list, '--limit', '1', '--cursor', A)).toEqual([B])
    expect(await runProgram(['-l', host, ...list, '--after', 'tomorrow'])).toMatchObject({ code: 1, stdout: '' })
  }
})

it('peers rm, recover and gc target the right peers', async () => {
  const { api, host } = await startCluster()
  const run = (...args: string[]) => runProgram(['-l', host, ...args])
  expect((await run('ipfs', 'gc', '--local')).stdout).toBe('one            \n  > CIDs:\n')
  expect((await run('ipfs', 'gc')).stdout).toBe('one            \n  > CIDs:\ntwo            \n  > CIDs:\n')
  await run('recover', '--local')
  await run('recover', A)
  expect(await run('peers', 'rm', OTHER)).toEqual({ code: 0, stdout: '', stderr: '' })
  expect(api.calls.slice(-3)).toEqual(['recoverAll true', `recover ${A} false`, `peerRemove ${OTHER}`])
})

it('items before an error at the end of a list are printed', async () => {
  const { api, host } = await startCluster()
  await api.pin(pinOf(A))
  await api.pin(pinOf(B))
  api.failNext('statusAll', new ClusterError('INTERNAL', { why: 'lost a <peer>' }), 1)
  const { code, stdout } = await runProgram(['-l', host, '--enc', 'json', 'status'])
  expect(code).toBe(2)
  expect(stdout).toMatch(/^\{\n {4}"cid": /)
  expect(stdout.endsWith('}\n{\n    "code": 500,\n    "message": "lost a \\u003cpeer\\u003e"\n}\n')).toBe(true)
})

describe('add', () => {
  it('sends files, directories and links with the options', async () => {
    const { api, host } = await startCluster()
    const root = folder()
    mkdirSync(join(root, 'd/sub'), { recursive: true })
    writeFileSync(join(root, 'd/b'), 'bee')
    writeFileSync(join(root, 'd/.h'), 'hidden')
    writeFileSync(join(root, 'd/sub/a'), 'ay')
    symlinkSync('../b', join(root, 'd/sub/link'))
    const options = [
      '-n',
      'x',
      '-rmin=1',
      '-s',
      'size-10',
      '--cid-version',
      '1',
      '--layout',
      'trickle',
      '-w',
      '--local',
    ]
    await runProgram(['-l', host, 'add', ...options, '-r', join(root, 'd')])
    await runProgram(['-l', host, 'add', '-r', '-H', join(root, 'd')])
    expect(api.adds[0]?.entries.map(({ type, path, content }) => `${type} ${path} ${content}`)).toEqual([
      'directory d ',
      'file d/b bee',
      'directory d/sub ',
      'file d/sub/a ay',
      'symlink d/sub/link ../b',
    ])
    expect(api.adds[0]?.options).toMatchObject({
      name: 'x',
      replicationFactorMin: 1,
      chunker: 'size-10',
      cidVersion: 1,
      rawLeaves: true,
      layout: 'trickle',
      wrap: true,
      local: true,
    })
    expect(api.adds[1]?.entries.map(({ path }) => path)).toContain('d/.h')
    expect(api.adds[1]?.options).toMatchObject({ cidVersion: 0, rawLeaves: false, hidden: true, wrap: false })
  })

  it('applies ignore rules inside each directory, but not to named paths', async () => {
    const { api, host } = await startCluster()
    const root = folder()
    for (const name of ['d/build/sub', 'd/src/build', 'd/src/docs']) mkdirSync(join(root, name), { recursive: true })
    const files = [
      'd/a.log',
      'd/keep.log',
      'd/B.LOG',
      'd/build/x',
      'd/src/build/y',
      'd/src/docs/z',
      'd/src/notes',
      'e.log',
    ]
    for (const name of files) writeFileSync(join(root, name), '')
    writeFileSync(join(root, 'rules'), '# what is made\r\n*.log\r\n\n/build/\nnotes/\n')
    const add = ['-l', host, 'add', '-r', '--ignore-rules-path', join(root, 'rules')]
    const named = [join(root, 'd'), join(root, 'e.log')]
    const result = await runProgram([...add, '--ignore', '!keep.log', '--ignore', 'src/docs', ...named])
    expect(result).toMatchObject({ code: 0, stderr: '' })
    expect(api.adds[0]?.entries.map(({ path }) => path)).toEqual([
      'd',
      'd/B.LOG',
      'd/keep.log',
      'd/src',
      'd/src/build',
      'd/src/build/y',
      'd/src/notes',
      'e.log',
    ])
  })

  it('sends nothing when its ignore rules cannot be read', async () => {
    const { api, host } = await startCluster()
    const root = folder()
    const add = ['-l', host, 'add', '-r', root, '--ignore-rules-path']
    const missing = join(root, 'rules')
    expect(await runProgram([...add, missing])).toEqual({
      code: 1,
      stdout: '',
      stderr: `error reading ignore rules of ${missing}: ENOENT: no such file or directory, open '${missing}'\n`,
    })
    const notFile = await runProgram([...add, root])
    expect(notFile).toMatchObject({ code: 1, stderr: expect.stringContaining(`rules of ${root}: EISDIR`) })
    expect(api.adds).toEqual([])
  })

  it('wraps several paths, and uses CIDv1 for another hash function', async () => {
    const { api, host } = await startCluster()
    const root = folder()
    for (const name of ['a', 'b']) writeFileSync(join(root, name), name)
    await runProgram(['-l', host, 'add', '--hash', 'sha3-512', join(root, 'b'), join(root, 'a')])
    expect(api.adds[0]?.entries.map(({ path }) => path)).toEqual(['b', 'a'])
    expect(api.adds[0]?.options).toMatchObject({ wrap: true, cidVersion: 1, hashFunction: 'sha3-512' })
  })

  it('sends a named symbolic link as a link regardless of its target, as ipfs add does', async () => {
    const { api, host } = await startCluster()
    const root = folder()
    mkdirSync(join(root, 'd'))
    symlinkSync('d', join(root, 'to-folder'))
    symlinkSync('d', join(root, 'with-slash'))
    symlinkSync('gone', join(root, 'to-nothing'))
    const paths = [join(root, 'to-folder'), `${join(root, 'with-slash')}/`, join(root, 'to-nothing')]
    expect(await runProgram(['-l', host, 'add', ...paths])).toMatchObject({ code: 0 })
    expect(api.adds[0]?.entries.map(({ type, path, content }) => `${type} ${path} ${content}`)).toEqual([
      'symlink to-folder d',
      'symlink with-slash d',
      'symlink to-nothing gone',
    ])
  })

  it.each([
    ['-', ''],
    ['/dev/stdin', 'stdin'],
  ])('reads the standard input for %s', async (argument, path) => {
    const { api, host } = await startCluster()
    const stdin = vi.spyOn(process, 'stdin', 'get')
    onTestFinished(() => stdin.mockRestore())
    stdin.mockReturnValue(Readable.from([Buffer.from('a dump')]) as typeof process.stdin)
    expect(await runProgram(['-l', host, 'add', argument])).toMatchObject({ code: 0, stderr: '' })
    expect(api.adds[0]?.entries).toMatchObject([{ type: 'file', path, content: 'a dump' }])
    expect((await runProgram(['-l', host, 'add', argument, '-'])).stderr).toContain('can be added only once')
  })

  it('reads the data behind a file descriptor and a named pipe', async () => {
    const { api, host } = await startCluster()
    const [file, pipe] = [join(folder(), 'file'), join(folder(), 'pipe')]
    writeFileSync(file, 'opened')
    await using opened = await open(file)
    execFileSync('mkfifo', [pipe])
    await Promise.all([runProgram(['-l', host, 'add', `/dev/fd/${opened.fd}`, pipe]), writeFile(pipe, 'piped')])
    expect(api.adds[0]?.entries.map(({ type, content }) => `${type} ${content}`)).toEqual(['file opened', 'file piped'])
  })

  it('keeps names and link targets that are not UTF-8', async () => {
    const { api, host } = await startCluster()
    const root = join(folder(), 'old')
    const latin1 = (name: string) => Buffer.concat([Buffer.from(`${root}/`), Buffer.from(name, 'latin1')])
    mkdirSync(latin1('\xe8'), { recursive: true })
    writeFileSync(latin1('\xe8/caf\xe9 +'), 'a')
    symlinkSync(Buffer.of(0xe8), latin1('\xe9'))
    expect(await runProgram(['-l', host, 'add', '-r', root])).toMatchObject({ code: 0, stderr: '' })
    expect(api.adds[0]?.entries).toMatchObject([
      { path: 'old' },
      { path: 'old/\udce8' },
      { path: 'old/\udce8/caf\udce9 +', content: 'a' },
      { path: 'old/\udce9', content: '\udce8' },
    ])
  })

  it('takes the options of a profile, unless a flag overrides them', async () => {
    const { api, host } = await startCluster()
    const add = (...flags: string[]) => runProgram(['-l', host, 'add', '-r', ...flags, folder()])
    await add('--profile', 'unixfs-v1-2025')
    await add('--profile', 'unixfs-v1-2025', '--chunker', 'size-262144')
    const profile = { cidVersion: 1, rawLeaves: true, maxFileLinks: 1024, hamtSizeEstimation: 'block' }
    expect(api.adds.map(({ options }) => options)).toMatchObject([
      { ...profile, chunker: 'size-1048576' },
      { ...profile, chunker: 'size-262144' },
    ])
    expect((await add('--profile', 'new')).stderr).toContain('"new" is neither unixfs-v0-2015 nor unixfs-v1-2025')
  })

  it('sends a CAR file and the content of a URL', async () => {
    const { api, host } = await startCluster()
    const root = folder()
    writeFileSync(join(root, 'x.car'), 'carcar')
    const item = { name: '', cid: A, bytes: undefined, size: undefined, allocations: undefined }
    api.added = () => [item]
    const car = await runProgram(['-l', host, 'add', '--format', 'car', '-n', 'pin', join(root, 'x.car')])
    expect(car.stdout).toBe(`added ${A} x.car\n`)
    expect(api.adds[0]?.options.name).toBe('pin')
    const web = createServer((_, res) => res.end('from the web'))
    await new Promise<void>((resolve) => web.listen(0, '127.0.0.1', resolve))
    onTestFinished(() => void web.close())
    // A server listening on a TCP port always has an AddressInfo.
    const { port } = web.address() as AddressInfo
    await runProgram(['-l', host, 'add', `http://127.0.0.1:${port}/dir/a%20file?x=1`])
    expect(api.adds.map(({ entries }) => entries)).toEqual([
      [{ type: 'file', path: '', content: 'carcar' }],
      [{ type: 'file', path: 'a file', content: 'from the web' }],
    ])
  })

  it.each([
    ['--format zip x', 2, 'format parameter is invalid'],
    ['--cid-version 9 x', 2, 'cid-version parameter is invalid'],
    ['--format car x y', 1, 'only a single CAR file can be added and wrap-with-directory is not supported'],
    ['--format car -w x', 1, 'only a single CAR file'],
    ['--nocopy http://127.0.0.1:1/x', 1, 'nocopy is not supported'],
  ])('rejects %s', async (line, code, text) => {
    const result = await runProgram(['-l', CLOSED, 'add', ...line.split(' ')])
    expect(result.code).toBe(code)
    expect(result.stdout + result.stderr).toContain(text)
  })

  it('prints a single list with --no-stream', async () => {
    const { api, host } = await startCluster()
    const item = { bytes: undefined, size: undefined, allocations: undefined }
    api.added = () => [
      { ...item, name: 'a', cid: A },
      { ...item, name: '', cid: B },
    ]
    const path = join(folder(), 'a')
    writeFileSync(path, 'a')
    const add = async (...args: string[]) => (await runProgram(['-l', host, ...args, path])).stdout
    expect(await add('--enc=json', 'add', '--no-stream')).toBe(
      `[\n    {\n        "name": "a",\n        "cid": "${A}"\n    },\n    {\n        "name": "",\n        "cid": "${B}"\n    }\n]\n`,
    )
    expect(await add('--enc=json', 'add', '--no-stream', '-Q')).toBe(
      `[\n    {\n        "name": "",\n        "cid": "${B}"\n    }\n]\n`,
    )
    expect(await add('add', '--no-stream', '-q')).toBe(`${A}\n${B}\n`)
    expect(await add('add', '-Q')).toBe(`${B}\n`)
  })
})

describe('the connection', () => {
  it('fails over to the next host, and to each address of a hostname', async () => {
    const { host } = await startCluster()
    const port = host.split('/').at(-1)
    for (const hosts of [
      `${CLOSED},${host}`,
      `/dns4/localhost/tcp/${port}`,
      `/dns/localhost/tcp/${port}`,
      `127.0.0.1:${port}`,
    ])
      expect(await runProgram(['--host', hosts, 'version'])).toMatchObject({ code: 0, stdout: '1.1.6\n' })
  })

  it('works over a unix socket', async () => {
    const socket = join(folder(), 'api.sock')
    await startCluster({ http_listen_multiaddress: `/unix${socket}` })
    expect((await runProgram(['-l', `/unix${socket}`, 'version'])).stdout).toBe('1.1.6\n')
  })

  it('sends credentials, over https by default', async () => {
    const { host } = await startCluster({ basic_auth_credentials: { alice: 'pass:word' } })
    const run = (args: string[], env = {}) => runProgram(['-l', host, ...args], env)
    expect(await run(['--basic-auth', 'alice:pass:word', '-f', 'version'])).toMatchObject({ code: 0 })
    expect(await run(['--force-http', 'version'], { CLUSTER_CREDENTIALS: 'alice:pass:word' })).toMatchObject({
      code: 0,
    })
    expect((await run(['--basic-auth', 'alice:pass:word', 'version'])).stdout).toMatch(
      /does not speak https \(.*add --force-http\)/,
    )
    expect((await run(['version'])).stdout).toContain('Code: 401\n  Message: unauthorized: no auth provided')
  })

  it('times out', async () => {
    const silent = createServer(() => undefined)
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve))
    onTestFinished(() => silent.closeAllConnections())
    onTestFinished(() => void silent.close())
    // A server listening on a TCP port always has an AddressInfo.
    const { port } = silent.address() as AddressInfo
    const { code, stdout } = await runProgram(['-l', `/ip4/127.0.0.1/tcp/${port}`, '-t', '1', 'version'])
    expect(code).toBe(1)
    expect(stdout).toMatch(/^An error occurred:\n {2}Code: 0\n {2}Message: .*timeout: the response took too long/)
  })

  it('logs requests and responses with --debug', async () => {
    const { host } = await startCluster()
    const { stdout, stderr } = await runProgram(['-d', '-l', host, 'version'])
    expect(stdout).toBe('1.1.6\n')
    expect(stderr).toMatch(
      /DEBUG\tapiclient\tGET: http:\/\/127\.0\.0\.1:\d+\/version\n.*status: 200\n.*\{"version":"1\.1\.6"\}/,
    )
  })
})

describe('usage errors', () => {
  it.each([
    [['--enc', 'xml', 'id'], 'error : unsupported encoding\n'],
    [['--secret', 'abc', 'id'], 'error parsing secret: encoding/hex: odd length hex string\n'],
    [['--secret', 'é0', 'id'], "error parsing secret: encoding/hex: invalid byte: U+00E9 'é'\n"],
    [
      ['--host', '/ip4/1.2.3.4/udp/1', 'id'],
      'error parsing host multiaddress: "/ip4/1.2.3.4/udp/1" is not a valid REST API address: use /tcp\n',
    ],
  ])('%o', async (args, stderr) => {
    expect(await runProgram(args)).toEqual({ code: 1, stdout: '', stderr })
  })

  it('suggest a similar command for an unknown one', async () => {
    expect(await runProgram(['pin', 'lst'])).toEqual({
      code: 3,
      stdout: '',
      stderr: 'No help topic for \'lst\'\nDid you mean "pin ls"?\n',
    })
    expect((await runProgram(['sync', A])).stderr).toMatch(/^No help topic for 'sync'\nUse "recover" instead: /)
    expect((await runProgram(['peers', 'add', '/ip4/127.0.0.1/tcp/1'])).stderr).toContain('daemon --join')
  })

  it("show the command's help for an invalid flag", async () => {
    const { code, stdout } = await runProgram(['pin', 'add', '--wait-timeout', '-1s', A])
    expect(code).toBe(1)
    expect(stdout).toMatch(/^Incorrect Usage: invalid value "-1s" for flag -wait-timeout: parse error\nSee --help.*\n$/)
  })
})

it('completion covers the other commands and their flags', async () => {
  const { stdout } = await runProgram(['completion', 'bash'])
  expect(stdout).toContain("'pin add')")
  expect(stdout).toContain('--wait-timeout')
})

it('commands lists all commands', async () => {
  const { stdout } = await runProgram(['commands'])
  expect(stdout.split('\n')).toEqual(
    [
      'id',
      'peers',
      'peers ls',
      'peers check',
      'peers invite',
      'peers rm',
      'peers drain',
      'peers maintenance',
      'peers admin-state',
      'add',
      'ls',
      'diff',
      'find',
      'cat',
      'get',
      'buckets',
      'buckets ls',
      'publish',
      ...['', ' ls', ' add', ' rollback', ' rm', ' grant'].map((word) => `sites${word}`),
      ...['', ' ls', ' add', ' import', ' rm'].map((word) => `denylist${word}`),
      'pin',
      'pin add',
      'pin rm',
      'pin update',
      'pin ls',
      'pin edit',
      'pin set',
      'pin get',
      'pin versions',
      'pin explain',
      'pin import',
      'status',
      'recover',
      'verify',
      'dashboard',
      'rebalance',
      'moves',
      'moves pause',
      'moves resume',
      'moves limit',
      ...['', ' set', ' unset'].map((word) => `replication${word}`),
      'save',
      'files',
      'files add',
      'files rm',
      'backup',
      'restore',
      'history',
      'undo',
      'public-backups',
      'public-backups allow',
      'public-backups refuse',
      'finalize-upgrade',
      ...['', ' create', ' ls', ' show', ' update', ' suspend', ' resume', ' rm'].map((word) => `accounts${word}`),
      ...['', ' create', ' ls', ' revoke'].map((word) => `tokens${word}`),
      ...['', ' ls', ' rm'].map((word) => `requests${word}`),
      'config',
      'config reload',
      'context',
      'context ls',
      'context set',
      'context use',
      'context rm',
      'version',
      'health',
      'health graph',
      'health metrics',
      'health alerts',
      'health bandwidth',
      'ipfs',
      'ipfs gc',
      'log',
      'log level',
      'plugins',
      'plugins ls',
      'plugins install',
      'plugins link',
      'plugins update',
      'plugins inspect',
      'plugins uninstall',
      'completion',
      'commands',
      'help',
    ]
      .map((path) => `ipfs-cluster-ctl ${path}`)
      .concat(''),
  )
})
