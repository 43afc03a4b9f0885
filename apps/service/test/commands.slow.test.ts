import { once } from 'node:events'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { lockFolder } from '@cluster/runtime/lock'
import { NO_ROUTERS, needsUnprivileged, UNPRIVILEGED } from '@cluster/testkit'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import type { Json } from '../src/config/walk.ts'
import { changed, goldenRun, goldenText } from './config/golden-file.ts'
import { runProgram, startProgram } from './program.ts'

let root: string
let place: string
let count = 0
const conf = (): string => join(place, 'conf')
const at = (name: string): string => join(conf(), name)
const run = (args: readonly string[], env: Record<string, string> = {}) =>
  runProgram({ home: place, args: ['-c', conf(), ...args], env })

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'service-commands-'))
})
beforeEach(() => {
  place = join(root, String(count++))
  mkdirSync(conf(), { recursive: true })
  for (const name of ['service.json', 'identity.json']) writeFileSync(at(name), goldenText(name), { mode: 0o600 })
})
afterAll(() => rmSync(root, { recursive: true, force: true }))

const write = (changes: Readonly<Record<string, Json | undefined>>) =>
  writeFileSync(at('service.json'), JSON.stringify(changed(changes)))

describe('a daemon that cannot start', () => {
  /**
   * Each row describes one failure: the name of the recording of Go's output, a function that causes the failure, and
   * the expected message.
   */
  const rows: ReadonlyArray<readonly [string, () => void, string]> = [
    ['svc-daemon-bad-json', () => writeFileSync(at('service.json'), '{"cluster":'), 'line 1, column 12'],
    [
      'svc-daemon-bad-secret',
      () => write({ 'cluster.secret': '1122' }),
      'input secret is 2 bytes, cluster secret should be 32',
    ],
    ['svc-daemon-bad-type', () => write({ 'cluster.secret': 5 }), 'cluster.secret: expected a string, not a number'],
    [
      'svc-daemon-bad-duration',
      () => write({ 'cluster.monitor_ping_interval': 'abc' }),
      'cluster.monitor_ping_interval "abc": invalid duration "abc"',
    ],
    [
      'svc-daemon-bad-disk-ttl',
      () => write({ 'informer.disk.metric_ttl': undefined }),
      'informer.disk.metric_ttl: is missing',
    ],
    [
      'svc-daemon-bad-proxy-node',
      () => write({ 'api.ipfsproxy.node_multiaddress': 'foo' }),
      'api.ipfsproxy.node_multiaddress "foo"',
    ],
    [
      'svc-daemon-bad-no-consensus',
      () => write({ consensus: undefined }),
      'could not determine the consensus component',
    ],
    ['svc-daemon-both-consensus', () => write({ 'consensus.crdt': {} }), 'could not determine the consensus component'],
    ['svc-daemon-bad-no-informer', () => write({ informer: undefined }), 'no informers are passed'],
    [
      'svc-daemon-bad-replication',
      () => write({ 'cluster.replication_factor_min': 3, 'cluster.replication_factor_max': 2 }),
      'cluster.replication_factor_min 3: is larger than',
    ],
    [
      'svc-daemon-peer-addresses-bad',
      () => write({ 'cluster.peer_addresses': ['foo'] }),
      'cluster.peer_addresses[0] "foo"',
    ],
    [
      'svc-daemon-bad-identity',
      () => writeFileSync(at('identity.json'), '{"id":"x","private_key":"y"}'),
      'id "x": error decoding cluster ID',
    ],
    ['svc-daemon-no-identity', () => rmSync(at('identity.json')), 'identity.json: no such file or directory'],
  ]
  it.each(rows)(
    'as in %s, prints the cause on one line, exits with 1 and releases the lock',
    async (name, breakIt, text) => {
      breakIt()
      const { code, stdout, stderr } = await run(['daemon'])
      expect({ code, stdout }).toEqual({ code: goldenRun(name).exit, stdout: '' })
      const lines = stderr.trimEnd().split('\n')
      expect(lines).toHaveLength(2)
      expect(lines[0]).toMatch(
        /\tINFO\tservice\tInitializing\. For verbose output run with "-l debug"\. Please wait\.\.\.$/,
      )
      expect(lines[1]).toMatch(/^error loading configurations: .*\. Fix: /)
      expect(lines[1]).toContain(text)
      expect(existsSync(at('cluster.lock'))).toBe(false)
    },
  )

  it('reports that init has not been run', async () => {
    rmSync(at('service.json'))
    const { code, stderr } = await run(['daemon'])
    expect(code).toBe(1)
    expect(stderr).toContain(
      `error loading configurations: open ${at('service.json')}: no such file or directory. Fix: if the peer has another directory`,
    )
  })

  it('names the invalid environment variable', async () => {
    const bad = await run(['daemon'], { CLUSTER_RAFT_COMMITRETRIES: 'x' })
    expect(bad.code).toBe(1)
    expect(bad.stderr).toContain('CLUSTER_RAFT_COMMITRETRIES="x": not a number')
    const id = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
    const identity = await run(['daemon'], { CLUSTER_ID: id })
    expect(identity.code).toBe(1)
    expect(identity.stderr).toContain('identity ID does not match the private_key')
  })

  it('reports a read-only directory', needsUnprivileged(), async () => {
    chmodSync(conf(), 0o555)
    const { code, stderr } = await runProgram({
      home: place,
      args: ['-c', conf(), 'daemon'],
      enter: UNPRIVILEGED,
    })
    chmodSync(conf(), 0o755)
    expect(code).toBe(6)
    expect(stderr).toContain(`error obtaining execution lock: cannot write ${at('cluster.lock')}: `)
    expect(stderr).toMatch(/permission denied\. Fix: give the files back .*chown -R/)
  })

  it('names a port that is in use, or an address that is not local', async () => {
    const server = createServer()
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo // a listening TCP server has an AddressInfo
    const taken = `/ip4/127.0.0.1/tcp/${port}`
    for (const [address, expected] of [
      [taken, 8],
      ['/ip4/192.0.2.77/tcp/9096', 1],
    ] as const) {
      write({
        'cluster.listen_multiaddress': address,
        ipfs_connector: { embedded: { listen_multiaddress: '/ip4/127.0.0.1/tcp/0' } },
      })
      const { code, stderr } = await run(['daemon'])
      expect(code).toBe(expected)
      expect(stderr.trimEnd().split('\n').at(-1)).toMatch(/^error starting cluster: .* Fix: /)
      expect(stderr).toContain(address)
      expect(existsSync(at('cluster.lock'))).toBe(false)
    }
    server.close()
  })
})

it('only version and help run while a peer holds the lock', async () => {
  const lock = await lockFolder(conf())
  for (const args of [
    ['daemon'],
    ['state', 'cleanup', '-f'],
    ['state', 'export'],
    ['state', 'import', '-f', 'x'],
    ['init', '-f'],
  ]) {
    const { code, stderr } = await run(args)
    expect(code).toBe(3)
    expect(stderr).toContain(
      `error obtaining execution lock: another process (${process.pid}) is already using ${conf()}. Fix: `,
    )
  }
  expect((await run(['version'])).code).toBe(0)
  lock.release()
  expect(readFileSync(at('service.json'), 'utf8')).toBe(goldenText('service.json'))
})

describe('a standalone peer', () => {
  it('runs until a signal, cleans up, and resumes on the next start', async () => {
    write({
      'cluster.listen_multiaddress': '/ip4/127.0.0.1/tcp/0',
      api: { restapi: { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' } },
      ipfs_connector: { embedded: { listen_multiaddress: '/ip4/127.0.0.1/tcp/0' } },
    })
    for (const word of ['initializing raft cluster with the following voters:', 'existing Raft state found!']) {
      const child = startProgram({ home: place, args: ['-c', conf(), 'daemon'] })
      let log = ''
      child.stdout.resume()
      for await (const chunk of child.stderr) {
        log += chunk
        if (log.includes('** IPFS Cluster is READY **') && !child.killed) child.kill('SIGTERM')
      }
      const code = child.exitCode ?? (await once(child, 'exit'))[0]
      expect(log).toContain(word)
      expect(code).toBe(0)
    }
    expect(readdirSync(conf())).not.toContain('cluster.lock')
  })
})

it('the commands of the README run as printed', async () => {
  rmSync(conf(), { recursive: true })
  const readme = readFileSync(join(import.meta.dirname, '..', 'README.md'), 'utf8')
  const lines = /```sh\n(.*?)```/s.exec(readme)?.[1]?.trimEnd().split('\n') ?? []
  const env = {
    CLUSTER_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
    CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: `/unix${join(place, 'api')}`,
    CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
    CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
    ...NO_ROUTERS,
    CLUSTER_EMBEDDED_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
  }
  expect(lines).toHaveLength(4)
  for (const line of lines) {
    const [program, ...args] = line.replace(/\s*#.*$/, '').split(' ')
    expect(program).toBe('ipfs-cluster-service')
    if (args.at(-1) === '&') {
      const daemon = startProgram({ home: place, args: args.slice(0, -1), env })
      daemon.stdout.resume()
      daemon.stderr.resume()
      onTestFinished(async () => {
        daemon.kill('SIGTERM')
        if (daemon.exitCode === null) await once(daemon, 'exit')
      })
    } else expect(await runProgram({ home: place, args, env })).toMatchObject({ code: 0 })
  }
})

describe('the command line', () => {
  it('fails on a missing or unknown command', async () => {
    const bare = await run([])
    expect(bare.code).toBe(1)
    expect(bare.stdout).toMatch(/^NAME:\n {3}ipfs-cluster-service - IPFS Cluster peer/)
    expect(await run(['nosuch'])).toEqual({ code: 2, stdout: '', stderr: 'unknown command "nosuch": see --help\n' })
    expect(await run(['state', 'version'])).toMatchObject({ code: 2, stdout: '' })
    expect((await run(['--nosuch', 'version'])).stderr).toContain(
      'Incorrect Usage: flag provided but not defined: -nosuch',
    )
    expect((await run(['-l', 'a:b:c', 'daemon'])).code).toBe(2)
    const forgotten = await run(['daemon', '/ip4/192.0.2.1/tcp/9096'])
    expect(forgotten.code).toBe(2)
    expect(forgotten.stderr).toContain('got "/ip4/192.0.2.1/tcp/9096". Fix: to join a cluster, use --bootstrap ADDRESS')
    expect(await run(['state', 'import', '--rmin', 'x'])).toEqual({
      code: 2,
      stdout: '',
      stderr: 'Incorrect Usage: invalid value "x" for flag -rmin: parse error\nSee --help for all flags.\n',
    })
  })

  it('prints version and help', async () => {
    const { version } = JSON.parse(readFileSync(join(import.meta.dirname, '..', 'package.json'), 'utf8'))
    expect((await run(['version'])).stdout).toBe(`${version}\n`)
    expect((await runProgram({ home: place, args: ['--version'] })).stdout).toBe(
      `ipfs-cluster-service version ${version}\n`,
    )
    for (const args of [['--help'], ['help'], ['h'], ['state'], ['init', '-h']]) {
      const { code, stdout } = await run(args)
      expect(code).toBe(0)
      expect(stdout).toContain('USAGE:\n')
    }
  })
})
