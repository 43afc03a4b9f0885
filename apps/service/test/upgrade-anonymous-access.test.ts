import { expect, test } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

const USERS = { 'api.restapi.basic_auth_credentials': { alice: 'secret' } }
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
