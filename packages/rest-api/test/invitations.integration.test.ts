import type { InviteOptions } from '@cluster/interface'
import { expect, test } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { INVITATION } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

type Header = [string, string]
const CREATED = { ...INVITATION, token: 'join1_x', addresses: ['/ip4/192.0.2.1/tcp/9096'] }

async function start(section: Parameters<typeof startServer>[1] = {}) {
  const calls: InviteOptions[] = []
  const api = Object.assign(fakeApi(), {
    async invite(options: InviteOptions = {}) {
      calls.push(options)
      return CREATED
    },
  })
  const { port, url } = await startServer(api, section)
  const post = (headers: Header[], path = '/invitations') => rawRequest(port, { method: 'POST', path, headers })
  return { calls, post, client: createClient({ host: url }) }
}

test('the client passes the options, and invalid ones are rejected', async () => {
  const { client, calls, post } = await start()
  const options = { ttlMs: 1_500, uses: 3, addresses: ['/dns4/a/tcp/1', '/ip6/::1/tcp/2'] }
  expect(await client.invite(options)).toEqual(CREATED)
  for (const query of ['ttl=soon', 'uses=-1', 'uses=1.5'])
    expect((await post([], `/invitations?${query}`)).status, query).toBe(400)
  expect(calls).toMatchObject([options])
  await expect(client.revokeInvitation('join1_x')).rejects.toThrow(/^an invitation ID has 16 hexadecimal digits$/)
})

test('without users, neither a website nor a proxied client can create a token', async () => {
  const { post, calls } = await start({ cors_allowed_origins: ['https://app.example'], cors_allowed_methods: ['POST'] })
  const refused: Header[] = [
    ['Origin', 'https://app.example'],
    ['Origin', 'https://other.example'],
    ['X-Forwarded-For', '192.0.2.1'],
    ['Host', 'cluster.example.org'],
  ]
  for (const header of refused) expect((await post([header])).status, header.join()).toBe(403)
  expect(calls).toEqual([])
  const { status, headers } = await post([])
  expect(status).toBe(200)
  expect(headers.map(([, value]) => value)).toContain('no-store')
})

test('with users, a password creates a token from anywhere, but a session does not', async () => {
  const { post, calls } = await start({ basic_auth_credentials: { alice: 'secret' } })
  const password: Header = ['Authorization', `Basic ${btoa('alice:secret')}`]
  const { headers } = await post([password], '/login')
  const [cookie = ''] = headers.find(([name]) => name.toLowerCase() === 'set-cookie')?.[1].split(';') ?? []
  expect((await post([])).status).toBe(401)
  expect(await post([['Cookie', cookie]])).toMatchObject({ status: 403, body: expect.stringContaining('a session') })
  expect((await post([password, ['X-Forwarded-For', '192.0.2.1']])).status).toBe(200)
  expect(calls).toMatchObject([{ by: { user: 'alice' } }])
})
