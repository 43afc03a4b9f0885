import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { type GoldenRun, goldenRun, goldenText } from './config/golden-file.ts'
import { type RunOptions, runProgram } from './program.ts'

let root: string
let place: string
let count = 0
const conf = (): string => join(place, 'conf')
const home = (): string => join(place, 'home')
const at = (name: string): string => join(conf(), name)

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'service-init-'))
})
beforeEach(() => {
  place = join(root, String(count++))
})
afterAll(() => rmSync(root, { recursive: true, force: true }))

const run = (args: readonly string[], more: Partial<RunOptions> = {}) =>
  runProgram({ home: home(), args: ['-c', conf(), ...args], ...more })

/**
 * Normalizes output for comparison with the recorded output of the Go program. It uses the recording's directory names,
 * removes the time and source location from log lines, and drops our advice.
 */
const comparable = (text: string): string =>
  text
    .replaceAll(place, '/mnt')
    .replace(/^\S+Z\t(\w+)\t(\w+)\t(?:\S+\.go:\d+\t)?/gm, '$1 $2 ')
    .replace(/^(this is a public cluster|to start this peer|to let another peer join|that prints a token).*\n/gm, '')

const withoutSecrets = (text: string): string =>
  text.replace(/"secret": "\w+"/, '"secret": ""').replace(/"peername": "[^"]*"/, '"peername": ""')

/**
 * Takes a service.json written by Go, and replaces Go's defaults with those of our `init` command where the two differ
 * (docs/reference/compatibility.md).
 */
const withOurDefaults = (text: string): string =>
  text
    .replace(/^\{\n(?= *"cluster")/, '$&  "$schema": "./service.schema.json",\n')
    .replace('"max_append_entries": 64', '"max_append_entries": 1024')
    .replace(/^( *)"metric_type": "\w+"$/m, '$&,\n$1"gc_when_full": true')
    .replace('"disable_repinning": true', '"disable_repinning": false')
    .replace(/^( *)"\/ip4\/0\.0\.0\.0\/tcp\/9096",\n/m, '$&$1"/ip6/::/tcp/9096",\n')

async function replay({ argv, env, stdin }: GoldenRun) {
  const args = argv.slice(1).map((word) => word.replace('/mnt/conf', conf()))
  const variables = Object.entries(env).map(([name, value]) => [name, value.replace('/mnt/conf', conf())])
  return runProgram({ home: home(), args, env: Object.fromEntries(variables), stdin })
}

describe('init matches the recordings of Go', () => {
  /**
   * Each case is a pair: the name of a recorded run of Go's `init`, and the content of the configuration directory
   * before that run.
   */
  const cases: ReadonlyArray<readonly [string, 'nothing' | 'raft' | 'identity' | 'service']> = [
    ['svc-init-raft', 'nothing'],
    ['svc-init-crdt', 'nothing'], // `init` without flags: Go defaults to crdt, this program to raft
    ['svc-init-peers', 'nothing'],
    ['svc-init-env', 'nothing'],
    ['svc-init-env-identity', 'nothing'],
    ['svc-init-default-folder', 'nothing'],
    ['svc-init-path-env', 'nothing'],
    ['svc-init-again-yes', 'raft'],
    ['svc-init-again-third', 'raft'],
    ['svc-init-again-no', 'raft'],
    ['svc-init-force', 'raft'],
    ['svc-init-identity-only', 'identity'],
    ['svc-init-service-only', 'service'],
  ]
  it.each(cases)('%s', async (name, before) => {
    const golden = goldenRun(name)
    if (before !== 'nothing') {
      mkdirSync(conf(), { recursive: true })
      if (before !== 'service') writeFileSync(at('identity.json'), goldenText('identity.json'))
      if (before !== 'identity') writeFileSync(at('service.json'), goldenText('service.json'))
    }
    const result = await replay(golden)
    expect(result.code).toBe(golden.exit)
    expect(comparable(result.stdout)).toBe(golden.stdout)
    expect(comparable(result.stderr)).toBe(comparable(golden.stderr))
    for (const [path, text] of Object.entries(golden.files_after ?? {})) {
      if (path.endsWith('identity.json') && golden.env.CLUSTER_ID === undefined) continue
      const expected = withOurDefaults(name === 'svc-init-crdt' ? goldenText('service.json') : text)
      const written = readFileSync(path.replace('/mnt', place), 'utf8')
      expect(withoutSecrets(written)).toBe(withoutSecrets(expected))
    }
  })

  // Go exits with 0: see the row on prompts in docs/reference/compatibility.md.
  it.each(['svc-init-again-eof', 'svc-init-again-garbage'])('%s, but fails', async (name) => {
    mkdirSync(conf(), { recursive: true })
    writeFileSync(at('service.json'), goldenText('service.json'))
    const golden = goldenRun(name)
    expect(await replay(golden)).toEqual({ code: 2, stdout: golden.stdout, stderr: expect.stringContaining('--force') })
    expect(readFileSync(at('service.json'), 'utf8')).toBe(goldenText('service.json'))
  })

  it('uses the recorded file modes', async () => {
    // The recording was made with this umask.
    await run(['init'], { enter: ['sh', '-c', 'umask 022 && exec "$@"', 'sh'] })
    const { folder, files } = JSON.parse(goldenText('modes.json'))
    const mode = (path: string) => `0o${(statSync(path).mode & 0o777).toString(8)}`
    expect(mode(conf())).toBe(folder)
    for (const [name, expected] of Object.entries(files)) expect(mode(at(name))).toBe(expected)
  })
})

describe('init differs from Go, on purpose:', () => {
  it('--force works before and after the command', async () => {
    await run(['init'])
    expect(await runProgram({ home: home(), args: ['-c', conf(), '--force', 'init'] })).toMatchObject({
      code: 0,
      stdout: '',
    })
  })

  it.each([
    [['--peers', '/ip4/1.2.3.4/tcp/9096'], 2, 'error parsing --peers multiaddress "/ip4/1.2.3.4/tcp/9096"'],
    [['--peers', 'foo'], 2, 'error parsing --peers multiaddress "foo": a multiaddress must start with /'],
    [
      ['--datastore', 'sqlite'],
      2,
      `flag value must be set to 'leveldb', 'badger', 'badger3' or 'pebble', not "sqlite"`,
    ],
    [['--ipfs', 'x'], 2, `flag value must be set to 'kubo' or 'embedded'`],
    [['ftp://x'], 2, 'error in the source URL "ftp://x"'],
    [['--nosuch'], 2, 'Incorrect Usage: flag provided but not defined: -nosuch\nSee --help for all flags.'],
  ])('%j is rejected before anything is written', async (args, expected, text) => {
    const { code, stderr } = await run(['init', ...args])
    expect(code).toBe(expected)
    expect(stderr).toContain(text)
    expect(stderr.trimEnd().split('\n')).toHaveLength(text.split('\n').length)
    expect(existsSync(conf())).toBe(false)
  })

  it('an invalid variable is named, and nothing is written', async () => {
    const { code, stderr } = await run(['init'], { env: { CLUSTER_REPLICATIONFACTORMIN: 'x' } })
    expect(code).toBe(1)
    expect(stderr).toContain('CLUSTER_REPLICATIONFACTORMIN="x": not a number')
    expect(existsSync(conf())).toBe(false)
  })

  it('a source URL still writes the given peers to the peerstore', async () => {
    const address = '/ip4/1.2.3.4/tcp/9096/p2p/12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'
    const { code } = await run(['init', 'http://127.0.0.1:7777/conf.json', '--peers', address])
    expect(code).toBe(0)
    expect(readFileSync(at('service.json'), 'utf8')).toBe('{\n  "source": "http://127.0.0.1:7777/conf.json"\n}')
    expect(readFileSync(at('peerstore'), 'utf8')).toBe(`${address}\n`)
  })
})

it('init rejects a whole word as an answer, and fails at the end of the input', async () => {
  await run(['init'])
  const { code, stdout, stderr } = await run(['init'], { stdin: 'yes\n' })
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining('not answered') })
  expect(stdout).toContain("Please press either 'y' or 'n'")
})

describe('init --custom-secret', () => {
  it('prompts for the secret', async () => {
    const secret = 'ab'.repeat(32)
    const { code, stdout } = await run(['init', '-s'], { stdin: `${secret}\n` })
    expect(code).toBe(0)
    expect(stdout).toBe('Enter cluster secret (32-byte hex string): ')
    expect(JSON.parse(readFileSync(at('service.json'), 'utf8')).cluster.secret).toBe(secret)
  })

  it.each([
    ['', 'the secret is empty'],
    ['1122', 'input secret is 2 bytes, cluster secret should be 32'],
    ['z'.repeat(64), 'input secret has a non-hexadecimal character at position 1'],
  ])('rejects %s', async (secret, text) => {
    const { code, stderr } = await run(['init', '-s'], { stdin: `${secret}\n` })
    expect(code).toBe(2)
    expect(stderr).toContain(`error parsing user-provided secret: ${text}`)
    expect(existsSync(conf())).toBe(false)
  })
})

it('init prints how another peer joins, without the secret', async () => {
  const { stderr } = await run(['init'])
  expect(stderr).toMatch(
    / daemon\n.*: ipfs-cluster-ctl peers invite\n.*: ipfs-cluster-service daemon --join <token>\n$/,
  )
  expect(stderr).not.toContain(JSON.parse(readFileSync(at('service.json'), 'utf8')).cluster.secret)
})

it('init --randomports gives each listener a different port', async () => {
  await run(['init', '--randomports', '--ipfs', 'embedded'])
  const ports = [...readFileSync(at('service.json'), 'utf8').matchAll(/\/(?:tcp|udp)\/(\d+)/g)].map(([, port]) => port)
  const used = ports.filter((port) => port !== '8888' && port !== '6831' && port !== '5001')
  expect(new Set(used).size).toBe(7)
  expect(used).not.toContain('9096')
})

it('init --ipfs embedded writes that section instead of ipfshttp', async () => {
  await run(['init', '--ipfs', 'embedded'])
  expect(JSON.parse(readFileSync(at('service.json'), 'utf8')).ipfs_connector).toEqual({
    embedded: {
      folder: 'ipfs',
      peering: [],
      network: 'fetching',
      routers: ['https://delegated-ipfs.dev', 'https://cid.contact'],
      listen_multiaddress: ['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001'],
      announce_multiaddress: [],
      storage_max: '1PB',
      connect_swarms_delay: '30s',
      ipfs_request_timeout: '5m0s',
      pin_timeout: '2m0s',
      unpin_disable: false,
      informer_trigger_interval: 0,
    },
  })
})

it('init does not create a new identity next to existing raft state', async () => {
  await run(['init'])
  rmSync(at('identity.json'))
  mkdirSync(at('raft/wal'), { recursive: true })
  const refused = await run(['init'], { stdin: 'y\n' })
  expect(refused.code).toBe(1)
  expect(refused.stderr).toContain(
    `error creating identity: ${at('identity.json')}: the file is missing, but raft/ holds the state`,
  )
  expect((await run(['init', '--force'])).code).toBe(0)
})

describe('init with a seed', () => {
  const SEED = 'a seed of thirty-two characters!'
  /** The peer ids derived from `SEED`, cross-checked with an independent implementation of HKDF and Ed25519. */
  const IDS = [
    '12D3KooWJqsEgCVSXNqL4v6cj5eNdUTDgEyoSYW7BEbbsbP6cd4z',
    '12D3KooWQyvbEHoGGycsyFTdkLzqikLv5yet4zD3oCpZ7SNf12LV',
    '12D3KooWJhz7iyT9dZTuNYpRRuJdgpYvPKDymxuPErj35uBtyZW4',
  ]
  const written = () => ({
    id: String(JSON.parse(readFileSync(at('identity.json'), 'utf8')).id),
    config: JSON.parse(readFileSync(at('service.json'), 'utf8')),
  })

  it('derives all initial peers, their addresses and the shared secret', async () => {
    const peers = '/dns4/c-0/tcp/9096,/dns4/c-1/tcp/9096,/dns4/c-2/tcp/9096'
    const all: ReturnType<typeof written>[] = []
    for (const index of ['0', '1', '2']) {
      const env = { CLUSTER_IDENTITYSEED: `${SEED}\n`, CLUSTER_IDENTITYINDEX: index, CLUSTER_BOOTSTRAPEXPECT: '3' }
      expect(await run(['init', '--force', '--peers', peers], { env })).toMatchObject({ code: 0 })
      all.push(written())
      rmSync(at('identity.json'))
    }
    const ids = all.map(({ id }) => id)
    // These ids must never change in a later release.
    expect(ids).toEqual(IDS)
    for (const { config } of all) {
      expect(config.consensus.raft?.init_peerset).toEqual(ids)
      expect(config.cluster.secret).toBe(all[0]?.config.cluster.secret)
    }
    expect(readFileSync(at('peerstore'), 'utf8')).toBe(ids.map((id, n) => `/dns4/c-${n}/tcp/9096/p2p/${id}\n`).join(''))
  })

  it('uses an explicit secret, and is idempotent', async () => {
    const args = ['init', '--force', '--identity-seed', SEED, '--identity-index', '7']
    const secret = 'ab'.repeat(32)
    for (let i = 0; i < 2; i++) expect(await run(args, { env: { CLUSTER_SECRET: secret } })).toMatchObject({ code: 0 })
    expect(written().config.cluster.secret).toBe(secret)
    expect(written().config.consensus.raft?.init_peerset).toEqual([])
    const other = await run([...args.slice(0, -1), '8'])
    expect(other.code).toBe(1)
    expect(other.stderr).toContain(`this peer already has the id ${written().id}, but the seed and index yield 12D3`)
  })

  it.each([
    [['--identity-seed', SEED.slice(0, -1), '--identity-index', '0'], 'the identity seed has 31 characters'],
    [['--identity-seed', SEED], '--identity-index is missing'],
    [['--identity-seed', SEED, '--identity-index', 'c-1'], '--identity-index is "c-1"'],
    [['--identity-seed', SEED, '--identity-index', '0', '--bootstrap-expect', '0'], '--bootstrap-expect is "0"'],
    [
      ['--identity-seed', SEED, '--identity-index', '3', '--bootstrap-expect', '3'],
      'index 3 is outside the 3 initial peers',
    ],
    [['--bootstrap-expect', '3'], '--bootstrap-expect requires a seed'],
  ])('rejects %j', async (args, text) => {
    const { code, stderr } = await run(['init', ...args])
    expect(code).toBe(2)
    expect(stderr).toContain(text)
    expect(stderr).not.toContain(SEED.slice(0, -1))
    expect(existsSync(conf())).toBe(false)
  })
})

it('init reports a read-only directory and leaves nothing behind', async () => {
  mkdirSync(place, { recursive: true })
  writeFileSync(conf(), '')
  const { code, stderr } = await run(['--config', at('below'), 'init'])
  expect(code).toBe(6)
  expect(stderr).toContain(`cannot write ${at('below')}`)
})

describe("the container image's variables", () => {
  const PEER = '12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW'

  it.each([
    ['crdt', [], { crdt: { trusted_peers: [PEER] } }],
    ['crdt', ['--consensus', 'raft'], { raft: { init_peerset: [PEER] } }],
    ['', [], { raft: { init_peerset: [PEER] } }],
  ])('apply to init, unless a flag is given: "%s" %j', async (mode, flags, consensus) => {
    const env = { IPFS_CLUSTER_CONSENSUS: mode, IPFS_CLUSTER_PEERS: `/ip4/192.0.2.1/tcp/9096/p2p/${PEER}` }
    await run(['init', ...flags], { env })
    expect(JSON.parse(readFileSync(at('service.json'), 'utf8'))).toMatchObject({ consensus })
  })
})
