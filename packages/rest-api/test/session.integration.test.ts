import { expect, test } from 'vitest'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const USERS = { basic_auth_credentials: { alice: 'secret', bob: 'other' } }
const HOURS = 3_600_000
const basic = (user: string, password: string): [string, string] => [
  'Authorization',
  `Basic ${btoa(`${user}:${password}`)}`,
]
const PAGE: [string, string] = ['X-Requested-With', 'dashboard']
const cookieIn = (headers: readonly (readonly [string, string])[]) =>
  headers.find(([name]) => name.toLowerCase() === 'set-cookie')?.[1] ?? ''

test('a session cookie replaces username and password until it expires', async () => {
  const { port, clock } = await startServer(fakeApi(), USERS)
  const login = await rawRequest(port, { method: 'POST', path: '/login', headers: [basic('alice', 'secret')] })
  expect(login.status).toBe(204)
  const cookie = cookieIn(login.headers)
  expect(cookie).toMatch(/^cluster_session=[\w.-]+; Max-Age=43200; HttpOnly; SameSite=Strict$/)
  expect(cookie).not.toContain('secret')
  const get = async (value = cookie.split(';')[0] ?? '') =>
    (await rawRequest(port, { path: '/id', headers: [['Cookie', `other=1; ${value}`]] })).status
  expect(await get()).toBe(200)
  expect(await get(`${cookie.split(';')[0]}x`)).toBe(401)
  await clock.advance(13 * HOURS)
  expect(await get()).toBe(401)
})

test('the cookie is Secure behind TLS', async () => {
  const { port } = await startServer(fakeApi(), USERS)
  const headers = [basic('bob', 'other'), ['X-Forwarded-Proto', 'https'] as [string, string]]
  expect(cookieIn((await rawRequest(port, { method: 'POST', path: '/login', headers })).headers)).toMatch(/; Secure$/)
})

test.each([
  ['the dashboard', 'https://pins.example.org', 'same-origin', 204],
  ['the dashboard on a port that Host omits', 'https://pins.example.org:8443', 'same-origin', 204],
  ['a page on another port', 'https://pins.example.org:8443', 'same-site', 403],
  ['another site', 'https://example.net', 'cross-site', 403],
  ['a sandboxed page', 'null', 'same-origin', 403],
  ['a page without TLS', 'http://pins.example.org', 'same-origin', 403],
])('behind a TLS proxy, a login from %s (%s, %s) gets %i', async (_, origin, site, status) => {
  const { port } = await startServer(fakeApi(), USERS)
  const browser = { Host: 'pins.example.org', Origin: origin, 'Sec-Fetch-Site': site, 'X-Forwarded-Proto': 'https' }
  const headers = [basic('bob', 'other'), ...Object.entries(browser)]
  expect((await rawRequest(port, { method: 'POST', path: '/login', headers })).status).toBe(status)
})

test('peers on different ports of one host keep separate cookies', async () => {
  const { port } = await startServer(fakeApi(), USERS)
  const host: [string, string] = ['Host', 'localhost:9194']
  const { headers } = await rawRequest(port, { method: 'POST', path: '/login', headers: [host, basic('bob', 'other')] })
  const [cookie = ''] = cookieIn(headers).split(';')
  expect(cookie).toMatch(/^cluster_session_9194=/)
  const both: [string, string] = ['Cookie', `cluster_session_9094=other; ${cookie}`]
  expect((await rawRequest(port, { path: '/id', headers: [host, both] })).status).toBe(200)
})

test('logging out clears the cookie', async () => {
  const { port } = await startServer(fakeApi(), USERS)
  const { headers } = await rawRequest(port, { method: 'POST', path: '/logout', headers: [basic('bob', 'other')] })
  expect(cookieIn(headers)).toContain('cluster_session=; Max-Age=0')
})

test('a 401 has a challenge, unless a script made the request', async () => {
  const { port } = await startServer(fakeApi(), USERS)
  const challenged = async (headers: [string, string][]) => {
    const response = await rawRequest(port, { path: '/id', headers })
    return [response.status, response.headers.some(([name]) => name.toLowerCase() === 'www-authenticate')]
  }
  expect(await challenged([])).toEqual([401, true])
  expect(await challenged([PAGE])).toEqual([401, false])
})

test('login fails if no users are configured', async () => {
  const { port } = await startServer(fakeApi())
  expect((await rawRequest(port, { method: 'POST', path: '/login' })).status).toBe(401)
})
