import { expect, test, vi } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { ACCOUNT, REQUEST, TOKEN, withAccounts } from './busy-accounts.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

async function setUp() {
  const api = withAccounts(fakeApi())
  const { url, port } = await startServer(api, { basic_auth_credentials: { alice: 'secret' } })
  return { api, port, client: createClient({ host: url, auth: { user: 'alice', password: 'secret' } }) }
}

test('the client returns accounts, tokens and requests unchanged', async () => {
  const { client } = await setUp()
  expect(await client.accounts()).toEqual([ACCOUNT])
  expect(await client.account('acme')).toEqual(ACCOUNT)
  expect(await client.tokens()).toEqual([TOKEN])
  expect(await client.revokeToken(TOKEN.id)).toEqual({ ...TOKEN, revokedAt: 1_767_225_600_004 })
  expect(await client.requests()).toEqual({ requests: [REQUEST], next: 'cursor', count: 2 })
  expect(await client.request('r1')).toEqual(REQUEST)
  expect(await client.whoAmI()).toMatchObject({ user: 'alice', isAdministrator: true, areAccountsEnabled: false })
})

test('the cluster receives the arguments of the client', async () => {
  const { api, client } = await setUp()
  const { accounts } = api
  const spies = [
    ...(['create', 'setQuota', 'remove', 'createToken', 'requests'] as const).map((name) => vi.spyOn(accounts, name)),
    vi.spyOn(api.viewOf().requests, 'set'),
  ]
  const token = { account: 'acme', scopes: ['pin'], label: 'CI', expiresAt: Date.UTC(2130, 0) } as const
  const query = {
    cids: [REQUEST.cid],
    name: 'a&b',
    match: 'ipartial',
    statuses: ['queued', 'failed'],
    metadata: { k: '' },
    before: 2_001,
    after: 1_001,
    cursor: 'x',
    limit: 0,
    withCount: true,
  } as const
  api.paths.set('/ipns/docs.example', REQUEST.cid)
  await client.createAccount('acme', { pins: 0 })
  await client.setQuota('acme', { pins: null, rate: 5 })
  await client.removeAccount('acme', { isForced: true })
  await client.createToken(token)
  await client.requests(query)
  await client.setNamedPin('my site', '/ipns/docs.example', { replicationFactorMax: 2 }, { keep: 3 })
  expect(spies.map(({ mock }) => mock.calls[0])).toMatchObject([
    ['acme', { pins: 0 }, { by: { user: 'alice' } }],
    ['acme', { pins: null, rate: 5 }, {}],
    ['acme', { isForced: true }],
    [token, {}],
    [query, {}],
    [
      { name: 'my site', cid: REQUEST.cid, replicationFactorMax: 2 },
      { keep: 3, path: '/ipns/docs.example' },
    ],
  ])
})

test.each([
  ['/tokens', '{"account":"acme","scopes":["read"],"expires":"1h"}', /Unrecognized key.*expires/],
  ['/tokens', '{"account":"acme","scopes":["write"]}', /scopes\.0/],
  ['/tokens?expires_at=2130-01-01T00:00:00Z', '{"account":"acme","scopes":["read"]}', /takes a JSON body/],
  ['/accounts', '{"name":"acme","quota":{"pins":-1}}', /quota\.pins/],
  ['/accounts/acme', 'pins=1', /error decoding request body/],
  ['/names/site', '', /either the parameter cid or path/],
  [`/names/site?cid=${REQUEST.cid}&keep=0`, '', /keep invalid/],
])('POST %s with %s is rejected', async (path, body, message) => {
  const { port } = await setUp()
  const headers: [string, string][] = [['Authorization', `Basic ${btoa('alice:secret')}`]]
  const response = await rawRequest(port, { method: 'POST', path, body, headers })
  expect(response).toMatchObject({ status: 400, body: expect.stringMatching(message) })
})

test('the client sends no value that would mean something else', async () => {
  const { client } = await setUp()
  await expect(client.setQuota('acme', { pins: Number.NaN })).rejects.toThrow('pins cannot be NaN')
  await expect(client.removeAccount('../pins/x')).rejects.toThrow('invalid name')
  await expect(client.revokeToken('ipfsc_secret')).rejects.toThrow('by its ID')
})
