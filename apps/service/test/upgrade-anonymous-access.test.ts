import { expect, test } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

const USERS = { 'api.restapi.basic_auth_credentials': { alice: 'secret' } }
const REST = { 'api.restapi.http_listen_multiaddress': '/ip4/0.0.0.0/tcp/9094' }
const PROXY = { 'api.ipfsproxy.listen_multiaddress': '/ip4/0.0.0.0/tcp/9095' }

test.each([
  [USERS, {}, undefined],
  [REST, {}, 'api.restapi'],
  [{ ...REST, ...PROXY, ...USERS }, {}, 'api.ipfsproxy'],
  [{ ...REST, 'cluster.require_credentials': true }, {}, undefined],
  [REST, { CLUSTER_ALLOWANONYMOUS: 'true' }, undefined],
])('with %j and %j, upgrade-check says that other machines lose %s', async (settings, env, api) => {
  expect(await upgradedPeer(settings).lines('API', env)).toEqual(
    api === undefined ? [] : [expect.stringContaining(`other machines need credentials for ${api}, and`)],
  )
})

test('upgrade-check says that other local users lose an API on loopback', async () => {
  expect(await upgradedPeer({}).lines('API')).toEqual([expect.stringContaining("only the peer's own user and root")])
})

test.each([
  [['*'], ['GET'], {}, undefined],
  [['*'], ['GET', 'POST'], {}, 'cors_allowed_origins'],
  [['*'], ['GET', 'POST'], USERS, undefined],
  [['https://app.example'], ['POST'], {}, undefined],
  [['https://app.example'], [], USERS, 'cors_allowed_methods'],
])('with the origins %j, the methods %j and %j, upgrade-check asks for %s', async (origins, methods, more, key) => {
  const settings = { 'api.restapi.cors_allowed_origins': origins, 'api.restapi.cors_allowed_methods': methods, ...more }
  expect(await upgradedPeer(settings).lines('CORS')).toEqual(
    key === undefined ? [] : [expect.stringContaining(`api.restapi.${key}`)],
  )
})

const SERVICE_USERS = { 'api.pinsvcapi.basic_auth_credentials': { bob: 'other' } }

test.each([
  [{}, undefined],
  [USERS, 'api.pinsvcapi, api.ipfsproxy'],
  [SERVICE_USERS, 'api.restapi, api.ipfsproxy'],
  [{ ...USERS, 'cluster.require_credentials': true }, undefined],
  [{ ...USERS, 'cluster.allow_anonymous': true }, undefined],
])("with %j, upgrade-check says that the peer's own user needs credentials for %s", async (settings, apis) => {
  expect(await upgradedPeer(settings, '2.0.0').lines('users')).toEqual(
    apis === undefined ? [] : [expect.stringContaining(`need credentials for ${apis} too`)],
  )
})

test.each([
  [{}, 1],
  [USERS, 0],
  [{ 'cluster.allow_anonymous': true }, 0],
])('with %j, upgrade-check says whether a removal closes the cluster port', async (settings, count) => {
  const lines = await upgradedPeer(settings, '2.0.0').lines('cluster port')
  expect(lines).toEqual(Array(count).fill(expect.stringContaining('by the secret alone')))
})
