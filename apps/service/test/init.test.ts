import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { prepareEnvironment } from '@cluster/cli'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import type { Environment } from '../src/config/environment.ts'
import { readConfig } from '../src/config/load.ts'
import { fileOf } from '../src/config/write.ts'
import { loadPeer } from '../src/daemon/load-peer.ts'
import { initFollower } from '../src/follow/init.ts'
import { type InitOptions, initialise } from '../src/init/initialise.ts'
import { goldenText } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

function init(
  folder: string,
  force = false,
  customSecret = false,
  env: Environment = {},
  flags: Partial<InitOptions> = {},
): Promise<string> {
  const logged: string[] = []
  const input = new PassThrough()
  input.end()
  return initialise({
    session: { folder, force, logger: new MemoryLogger(), env },
    source: undefined,
    consensus: 'raft',
    datastore: 'pebble',
    ipfs: 'kubo',
    customSecret,
    peers: undefined,
    seed: { seed: undefined, index: undefined, expect: undefined },
    randomPorts: false,
    say: (text) => logged.push(text),
    input,
    output: { write: () => true },
    ...flags,
  }).then(() => logged.join('\n'))
}

it('init keeps the identity from a legacy service.json', async () => {
  const { id, private_key } = JSON.parse(goldenText('identity.json'))
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'service.json'), JSON.stringify({ cluster: { id, private_key } }))
  mkdirSync(join(folder, 'raft'))
  await init(folder, true)
  expect(readFileSync(join(folder, 'identity.json'), 'utf8')).toBe(goldenText('identity.json'))
})

describe('a repeated init', () => {
  const OTHER = 'ab'.repeat(32)
  const fileIn = (folder: string) => join(folder, 'service.json')
  const read = (folder: string) => JSON.parse(readFileSync(fileIn(folder), 'utf8'))

  it('keeps the secret and the ID that it has printed, and takes the peers', async () => {
    const folder = temporaryFolder()
    const [, id] = /to start this peer, (\w+), run:/.exec(await init(folder)) ?? []
    const { secret } = read(folder).cluster
    const peers = `/ip4/192.0.2.1/tcp/9096/p2p/${id}`
    expect(await init(folder, true, false, {}, { peers })).toContain(`to start this peer, ${id}, run:`)
    expect(read(folder)).toMatchObject({ cluster: { secret }, consensus: { raft: { init_peerset: [id] } } })
  })

  it('keeps the secret of a file that is no valid JSON', async () => {
    const folder = temporaryFolder()
    writeFileSync(fileIn(folder), `{ "cluster": { "secret": "${OTHER}",, }`)
    await init(folder, true)
    expect(read(folder).cluster.secret).toBe(OTHER)
  })

  it('takes the secret of the environment', async () => {
    const folder = temporaryFolder()
    await init(folder)
    await init(folder, true, false, { CLUSTER_SECRET: OTHER })
    expect(read(folder).cluster.secret).toBe(OTHER)
  })
})

it('a gateway serves just published content by default, also if a variable adds it after init', async () => {
  const env = { CLUSTER_GATEWAY_DOMAINS: 'example.net' }
  const served = async (atInit: Environment) => {
    const folder = temporaryFolder()
    await init(folder, false, false, atInit)
    const text = readFileSync(join(folder, 'service.json'), 'utf8')
    return readConfig(JSON.parse(text), 'service.json', folder, env).config.api.gateway?.serve
  }
  expect(await served(env)).toBe('published')
  expect(await served({ ...env, CLUSTER_GATEWAY_SERVE: 'all' })).toBe('all')
  expect(await served({})).toBe('published')
})

it('init writes nothing if the secret prompt is left empty', async () => {
  const folder = join(temporaryFolder(), 'conf')
  await expect(init(folder, false, true)).rejects.toThrow('error parsing user-provided secret: the secret is empty')
  expect(existsSync(folder)).toBe(false)
})

it('of several concurrent inits, one writes the files and the others report why they did not', async () => {
  const folder = join(temporaryFolder(), 'conf')
  const results = await Promise.allSettled(Array.from({ length: 5 }, () => init(folder, true)))
  const [winner, ...more] = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  expect(more).toEqual([])
  expect(winner).toContain(JSON.parse(readFileSync(join(folder, 'identity.json'), 'utf8')).id)
  for (const result of results) {
    if (result.status === 'rejected') expect(result.reason).toMatchObject({ cause: { code: 'LOCKED' } })
  }
})

describe('secrets from _FILE variables', () => {
  const { id, private_key } = JSON.parse(goldenText('identity.json'))
  const secret = 'ab'.repeat(32)
  const SECRETS = {
    CLUSTER_SECRET: secret,
    CLUSTER_PRIVATEKEY: private_key,
    CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'ada:HUSH',
    CLUSTER_PINSVCAPI_HEADERS: 'X-Key:HUSH',
    CLUSTER_IPFSHTTP_AUTHORIZATION: 'Bearer HUSH',
    CLUSTER_WEBHOOKS: JSON.stringify([{ url: 'http://hooks.test/', secret: `whsec_${'HUSH'.repeat(8)}` }]),
  }
  const logger = new MemoryLogger()

  async function setUp() {
    const [folder, secrets] = [temporaryFolder(), temporaryFolder()]
    const env: Record<string, string> = { CLUSTER_ID: id }
    for (const [name, value] of Object.entries(SECRETS)) {
      env[`${name}_FILE`] = join(secrets, name)
      writeFileSync(join(secrets, name), `${value}\n`)
    }
    prepareEnvironment(env)
    await init(folder, false, false, env)
    const load = (env: Environment) => loadPeer({ folder, force: false, logger, env }, () => undefined)
    const json = (name: string) => JSON.parse(readFileSync(join(folder, name), 'utf8'))
    return { folder, secrets, env, load, json }
  }

  it('are in no file of a peer or a follower', async () => {
    const { folder, env } = await setUp()
    const follower = { name: 'f', folder: temporaryFolder(), env, logger, force: false }
    await initFollower(follower, 'http://template.test/', {})
    for (const each of [folder, follower.folder])
      for (const name of readdirSync(each))
        for (const value of [secret, private_key, 'HUSH'])
          expect(readFileSync(join(each, name), 'utf8').includes(value), name).toBe(false)
  })

  it('still apply when the variables are unset', async () => {
    const { env, load } = await setUp()
    const { config } = await load(env)
    expect(fileOf(config)).toMatchObject({
      cluster: { secret },
      api: { restapi: { basic_auth_credentials: { ada: 'HUSH' } } },
    })
    expect(await load({})).toMatchObject({ config, identity: { id } })
  })

  it.each(Object.entries(SECRETS))('stop the peer if the file of %s is gone, unless it is set', async (name, value) => {
    const { secrets, load } = await setUp()
    rmSync(join(secrets, name))
    await expect(load({})).rejects.toHaveProperty('cause.message', expect.stringContaining(`set ${name}_FILE`))
    expect((await load({ [name]: value })).identity.id).toBe(id)
  })

  it('are valid for editors, but a remote configuration cannot refer to them', async () => {
    const { folder, json } = await setUp()
    expect(z.fromJSONSchema(json('service.schema.json')).safeParse(json('service.json')).error).toBeUndefined()
    expect(() => readConfig(json('service.json'), 'http://source.test/', folder, {})).toThrow('cluster.secret')
  })
})

describe('the network of an embedded node', () => {
  const PUBLIC = { CLUSTER_EMBEDDED_NETWORK: 'public' }

  it.each([
    [{ ipfs: 'embedded' }, {}, 'fetching'],
    [{ ipfs: 'embedded' }, PUBLIC, 'public'],
    [{ ipfs: undefined, network: 'private' }, {}, 'private'],
  ])('with %j and %j is %s', async (flags, env, network) => {
    const folder = temporaryFolder()
    expect(await init(folder, false, false, env, flags)).toContain(`network is ${network}`)
    const { embedded } = JSON.parse(readFileSync(join(folder, 'service.json'), 'utf8')).ipfs_connector
    expect(embedded.network).toBe(network)
    expect(embedded.routers).toEqual(['https://delegated-ipfs.dev', 'https://cid.contact'])
    expect(embedded).not.toHaveProperty('bootstrap')
  })

  it.each([
    ['', []],
    ['[]', []],
    ['http://127.0.0.1:1', ['http://127.0.0.1:1']],
  ])('has only the routers of the variable %j', async (CLUSTER_EMBEDDED_ROUTERS, routers) => {
    const folder = temporaryFolder()
    await init(folder, false, false, { CLUSTER_EMBEDDED_ROUTERS }, { ipfs: 'embedded' })
    const { embedded } = JSON.parse(readFileSync(join(folder, 'service.json'), 'utf8')).ipfs_connector
    expect(embedded.routers).toEqual(routers)
  })

  it.each([
    [{ network: 'open' }, {}, 'one of private, fetching, public'],
    [{ ipfs: 'kubo' }, {}, 'no effect on Kubo'],
    [{ source: 'http://127.0.0.1:1' }, {}, 'remote configuration'],
    [{}, PUBLIC, 'would override'],
  ])('is refused with %j and %j', async (flags, env, why) => {
    const folder = temporaryFolder()
    await expect(init(folder, false, false, env, { ipfs: undefined, network: 'private', ...flags })).rejects.toThrow(
      why,
    )
    expect(readdirSync(folder)).toEqual([])
  })
})
