import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { readConfig } from '../../src/config/load.ts'
import { type ServiceConfig, serviceSchema } from '../../src/config/schema.ts'
import { SHARED_SETTINGS, sharedSettingDigests, withHashedPasswords } from '../../src/config/shared-settings.ts'
import { type JsonObject, leaves } from '../../src/config/walk.ts'
import { updatedConfig } from '../../src/init/by-token.ts'
import { copySettings, offeredSettings } from '../../src/invitations/settings.ts'
import { temporaryFolder } from '../folder.ts'
import { changed, read } from './golden-file.ts'

type Keys = Parameters<typeof changed>[0]

const USERS = 'api.restapi.basic_auth_credentials'
const hook = (name: string) => ({ url: `http://127.0.0.1:1/${name}`, secret: `whsec_${'A'.repeat(32)}` })
const PROTECTED = {
  [USERS]: { ada: 'the password' },
  'api.pinsvcapi.basic_auth_credentials': { ada: 'the password' },
  'cluster.webhooks': [hook('a')],
}
const REDEEM = { redeems: true }
const peer = (keys: Keys = {}) => read(changed(keys))

async function differences(...configs: [ServiceConfig, ServiceConfig]): Promise<string[]> {
  await Promise.all(configs.map(withHashedPasswords))
  const [one = {}, other = {}] = configs.map((config) => sharedSettingDigests(config))
  return Object.keys(one).filter((key) => key in other && one[key] !== other[key])
}

function joined(offer: Parameters<typeof copySettings>[1], own: Keys = {}): ServiceConfig {
  const file = changed(own)
  copySettings(file, { ...offer, secret: '' })
  return read(file)
}

it('every shared setting exists', () => {
  const keys = [...leaves(serviceSchema)].map(({ path }) => path.join('.'))
  expect(keys).toEqual(expect.arrayContaining(Object.keys(SHARED_SETTINGS)))
})

describe('digests', () => {
  it.each<[Keys, Keys]>([
    [{ [USERS]: { a: '1', b: '' } }, { [USERS]: { b: '', a: '1' } }],
    [{ 'cluster.webhooks': [hook('a'), hook('b')] }, { 'cluster.webhooks': [hook('b'), hook('a')] }],
    [{ 'cluster.repin_grace_period': '600s' }, {}],
    [{ 'cluster.replication_factor_min': 0, 'cluster.replication_factor_max': 0 }, {}],
    [{ [USERS]: { a: '1' } }, { 'api.restapi': undefined }],
    [{ [USERS]: { a: '1' } }, { 'cluster.follower_mode': true }],
  ])('of %j and %j agree', async (one, other) => {
    expect(await differences(peer(one), peer(other))).toEqual([])
  })

  it.each<Keys>([{ [USERS]: { ada: 'another' } }, { [USERS]: null }, { 'cluster.webhooks': [] }])(
    'show the edit %j',
    async (edit) => {
      expect(await differences(peer(PROTECTED), peer({ ...PROTECTED, ...edit }))).toEqual(Object.keys(edit))
    },
  )

  it('count accounts as require_credentials', async () => {
    const folder = temporaryFolder()
    const { config } = readConfig(changed({}), 'service.json', folder, {})
    const closed = peer({ 'cluster.require_credentials': true })
    expect(await differences(config, closed)).toEqual(['cluster.require_credentials'])
    writeFileSync(join(folder, 'raft.accounts'), '')
    expect(await differences(config, closed)).toEqual([])
  })
})

describe('a token join', () => {
  it('sends hashes and webhooks only on redemption, and leaves no difference', async () => {
    const inviter = peer(PROTECTED)
    expect(JSON.stringify(await offeredSettings(inviter, { ...REDEEM, redeems: false }))).not.toMatch(/ada|whsec/)
    const offer = await offeredSettings(inviter, REDEEM)
    expect(JSON.stringify(offer)).not.toContain('the password')
    expect(await differences(inviter, joined(offer))).toEqual([])
    expect(Object.keys(joined(offer).api)).toEqual(Object.keys(inviter.api))
  })

  it("does not copy allow_anonymous, so the new peer's APIs serve no stranger", async () => {
    const offer = await offeredSettings(peer({ 'cluster.allow_anonymous': true }), REDEEM)
    expect(joined(offer).cluster.allow_anonymous).toBe(false)
  })

  it('takes no protection away from an existing configuration', async () => {
    const own = { ...PROTECTED, 'cluster.require_credentials': true, 'api.restapi.cors_allowed_origins': ['http://a'] }
    expect(joined(await offeredSettings(peer(), REDEEM), own)).toEqual(peer(own))
  })

  it('names and backs up what it replaces in an existing file, and leaves equal passwords alone', async () => {
    const folder = temporaryFolder()
    const text = JSON.stringify(changed({ ...PROTECTED, 'cluster.webhooks': [hook('own')] }))
    writeFileSync(join(folder, 'service.json'), text)
    const offer = {
      ...(await offeredSettings(peer(PROTECTED), REDEEM)),
      fingerprint: '',
      secret: 'ab'.repeat(32),
      members: [],
    }
    const { config, warnings, save } = await updatedConfig(
      { folder, env: {}, force: false, logger: new MemoryLogger() },
      offer,
    )
    await save()
    expect([config.api.restapi?.basic_auth_credentials, config.cluster.webhooks]).toEqual([
      PROTECTED[USERS],
      [hook('a')],
    ])
    expect(warnings).toMatchObject([{ text: expect.stringMatching(/own: cluster.webhooks$/) }])
    expect(readFileSync(join(folder, 'service.json.old.0'), 'utf8')).toBe(text)
  })

  it('without the users locks the APIs if the inviting peer has some', () => {
    const settings = { 'cluster.require_credentials': 'false' }
    expect(joined({ settings, hasUsers: true }).cluster.require_credentials).toBe(true)
    expect(joined({ settings, hasUsers: false }).cluster.require_credentials).toBe(false)
  })

  it('locks a peer that cannot get the users, since they do not fit', async () => {
    const huge = peer({ ...PROTECTED, 'cluster.webhooks': [hook('a'.repeat(50_000))] })
    const { settings } = await offeredSettings(huge, REDEEM)
    expect([settings['cluster.require_credentials'], settings[USERS]]).toEqual(['true', undefined])
  })
})

describe('the network settings of an embedded node', () => {
  const node = (embedded: JsonObject): Keys => ({ ipfs_connector: { embedded } })
  const offerOf = async (keys: Keys) => offeredSettings(peer(keys), REDEEM)
  const networkOf = (config: ServiceConfig) => config.ipfs_connector.embedded?.network

  it.each<JsonObject>([
    {},
    { network: 'private' },
    { network: 'fetching', routers: [], bootstrap: [] },
    { network: 'public', routers: ['http://127.0.0.1:1'], allow_private_addresses: true },
  ])('are copied exactly: %j', async (settings) => {
    const joiner = joined(await offerOf(node(settings)), node({ network: 'fetching', routers: ['http://127.0.0.1:2'] }))
    expect(joiner.ipfs_connector).toEqual(peer(node(settings)).ipfs_connector)
  })

  it('make the node private if the inviting peer offers none', () => {
    expect(networkOf(joined({ settings: {}, hasUsers: false }, node({ network: 'fetching' })))).toBe('private')
  })

  it('stay if the node is private, or the inviting peer has Kubo', async () => {
    expect(networkOf(joined(await offerOf(node({ network: 'public' })), node({ network: 'private' })))).toBe('private')
    expect(networkOf(joined({ ...(await offerOf({})), ipfs: 'kubo' }, node({ network: 'fetching' })))).toBe('fetching')
  })

  it('differ from other ones, but not from absent ones that mean the same, nor from a peer with Kubo', async () => {
    const closed = peer(node({ network: 'private', allow_private_addresses: false }))
    expect(await differences(closed, peer(node({ network: 'public' })))).toEqual(['ipfs_connector.embedded.network'])
    expect(await differences(closed, peer(node({})))).toEqual([])
    expect(await differences(closed, peer())).toEqual([])
  })

  it('come from variables, where an empty list is a value', () => {
    const env = { CLUSTER_EMBEDDED_ROUTERS: '[]', CLUSTER_EMBEDDED_BOOTSTRAP: '[]' }
    const { embedded } = read(changed(node({ network: 'private' })), env).ipfs_connector
    expect(embedded).toMatchObject({ network: 'private', routers: [], bootstrap: [] })
  })

  it.each<JsonObject>([
    { network: 'open' },
    { routers: ['localhost:1'] },
    { routers: ['http://ada:password@127.0.0.1:1'] },
    { bootstrap: ['/ip4/127.0.0.1/tcp/1'] },
  ])('cannot be %j', (settings) => {
    expect(() => peer(node(settings))).toThrow(`ipfs_connector.embedded.${Object.keys(settings)}`)
  })
})
