import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { VARIABLES } from '../../src/config/environment.ts'
import { main } from '../../src/program.ts'
import { temporaryFolder } from '../folder.ts'
import { upgradedPeer } from '../upgraded-peer.ts'

afterEach(() => vi.unstubAllEnvs())

/** Runs the program from its entry point, which is where the environment is prepared. */
async function run(folder: string, line: string, env: Record<string, string> = {}) {
  const output: string[] = []
  const onExit = process.listeners('exit')
  const spies = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockImplementation((text) => output.push(String(text)) > 0),
  )
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  try {
    return { code: await main(['--config', folder, ...line.split(' ')]), text: output.join('') }
  } finally {
    vi.unstubAllEnvs()
    for (const spy of spies) spy.mockRestore()
    for (const listener of process.listeners('exit')) if (!onExit.includes(listener)) process.off('exit', listener)
  }
}

const OTHERS = [
  'CLUSTER_PEER_NAME',
  'CLUSTER_ID',
  'CLUSTER_PRIVATEKEY',
  'CLUSTER_JOINTOKEN',
  'CLUSTER_SECRET_FILE',
  'CLUSTER_IDENTITYSEED',
]
const allSetTo = (value: string) =>
  Object.fromEntries([...VARIABLES.keys(), ...OTHERS, 'IPFS_CLUSTER_CONSENSUS'].map((name) => [name, value]))
const crdt = (...trusted_peers: string[]) => ({ consensus: { crdt: { cluster_name: 'test', trusted_peers } } })
const PEER = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'

describe('an empty variable', () => {
  it.each(['', '\n', '""'])('changes no setting: %j', async (value) => {
    const { folder } = upgradedPeer({ ...crdt(PEER), 'api.gateway': {}, 'cluster.log_level': 'error' })
    const shown = await run(folder, 'config show')
    expect(shown.code).toBe(0)
    expect(await run(folder, 'config show', allSetTo(value))).toEqual(shown)
  })

  it('changes nothing that init writes', async () => {
    const written = async (env: Record<string, string>) => {
      const folder = temporaryFolder()
      expect(await run(folder, 'init --ipfs embedded', env)).toMatchObject({ code: 0 })
      return readFileSync(join(folder, 'service.json'), 'utf8').replace(/"secret": "\w{64}"/, '"secret": "random"')
    }
    expect(await written(allSetTo(''))).toBe(await written({}))
  })

  it('does not make init trust every peer, where it used to mean none', async () => {
    const init = (CLUSTER_CRDT_TRUSTEDPEERS: string) =>
      run(temporaryFolder(), 'init --consensus crdt', { CLUSTER_CRDT_TRUSTEDPEERS })
    expect(await init('')).toEqual({ code: 2, text: expect.stringContaining("'[]'") })
    expect(await init('[]')).toMatchObject({ code: 0 })
  })
})

describe('a peer without a secret', () => {
  const NONE = { 'cluster.secret': '' }

  it.each([
    ['the key is missing', { 'cluster.secret': undefined, ...crdt(PEER) }, 'cluster.secret: is missing'],
    ['the key is null', { 'cluster.secret': null, 'cluster.allow_anonymous': true }, 'cluster.secret: is missing'],
    ['it runs raft', NONE, 'CLUSTER_ALLOWANONYMOUS'],
    ['it trusts all crdt peers', { ...NONE, ...crdt('*') }, 'CLUSTER_ALLOWANONYMOUS'],
  ])('does not start if %s', async (_, settings, problem) => {
    const { folder } = upgradedPeer(settings)
    for (const command of ['upgrade-check', 'daemon']) {
      const { code, text } = await run(folder, command, { CLUSTER_SECRET: '' })
      expect([code > 0, text]).toEqual([true, expect.stringContaining(problem)])
    }
  })

  it.each([
    ['allows anonymous access', NONE, { CLUSTER_ALLOWANONYMOUS: 'true' }],
    ['lists its trusted peers', { ...NONE, ...crdt(PEER) }, {}],
    ['gets one from a variable', { 'cluster.secret': undefined }, { CLUSTER_SECRET: 'ab'.repeat(32) }],
  ])('may start if it %s', async (_, settings, env) => {
    expect(await run(upgradedPeer(settings).folder, 'upgrade-check', env)).toMatchObject({ code: 0 })
  })
})

describe('an empty variable that an earlier release took for a value', () => {
  const embedded = { ipfs_connector: { embedded: { network: 'fetching' } } }
  const OVERRIDES = [
    ['CLUSTER_SECRET', {}, 'cut off.*cluster.secret to ""'],
    ['CLUSTER_CRDT_TRUSTEDPEERS', crdt('*'), "CLUSTER_CRDT_TRUSTEDPEERS='\\[\\]'"],
    ['CLUSTER_EMBEDDED_ROUTERS', embedded, "CLUSTER_EMBEDDED_ROUTERS='\\[\\]'"],
    ['CLUSTER_TAGS_TAGS', {}, "CLUSTER_TAGS_TAGS='\\{\\}'"],
  ] as const

  it.each(OVERRIDES)('fails upgrade-check: %s', async (name, settings, fix) => {
    const { text } = await run(upgradedPeer(settings).folder, 'upgrade-check', { [name]: '' })
    expect(text).toMatch(new RegExp(`FAIL  variables: .*${name}.*${fix}`))
  })

  it.each(OVERRIDES)('stops the first start after the upgrade: %s', async (name, settings, fix) => {
    const { code, text } = await run(upgradedPeer(settings, '1.2.0').folder, 'daemon', { [name]: '' })
    expect([code > 0, text]).toEqual([true, expect.stringMatching(fix)])
  })

  it('is not one that changed nothing, or that stood beside a reference to a file', async () => {
    const { folder } = upgradedPeer({ 'cluster.secret': 'file:secret', ...crdt() })
    writeFileSync(join(folder, 'secret'), 'ab'.repeat(32))
    const names = [
      'SECRET',
      'CRDT_TRUSTEDPEERS',
      'CRDT_DATAFOLDER',
      'PEERNAME',
      'AUTOGC',
      'GATEWAY_PUBLICURL',
      'WEBHOOKS',
    ]
    const env = Object.fromEntries(names.map((name) => [`CLUSTER_${name}`, '']))
    expect((await run(folder, 'upgrade-check', env)).text).toMatch(/PASS {2}data(?!.*variables:)/s)
  })
})
