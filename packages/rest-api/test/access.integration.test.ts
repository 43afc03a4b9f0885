import { get, type IncomingMessage } from 'node:http'
import { eventually } from '@cluster/testkit'
import { describe, expect, onTestFinished, test } from 'vitest'
import { restApiConfig } from '../src/index.ts'
import { busyCluster } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

type Headers = Readonly<Record<string, string>>

const PEER = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const USERS = { basic_auth_credentials: { alice: 'secret', bob: 'other' } }
const ALICE = { authorization: `Basic ${btoa('alice:secret')}` }
const BOB = { authorization: `Basic ${btoa('bob:other')}` }

const send = async (port: number, line: string, headers: Headers = {}) => {
  const [method = '', path = ''] = line.split(' ')
  const response = await rawRequest(port, { method, path, headers: Object.entries(headers) })
  const header = (name: string) => response.headers.find(([key]) => key.toLowerCase() === name)?.[1]
  return { ...response, header }
}
const statusOf = async (...args: Parameters<typeof send>) => (await send(...args)).status
const login = async (port: number) => ({
  cookie: (await send(port, 'POST /login', ALICE)).header('set-cookie')?.split(';')[0] ?? '',
})
const asBearer = ({ cookie }: { cookie: string }) => ({ authorization: `Bearer ${cookie.split('=')[1]}` })

const listen = async (port: number, headers: Headers) => {
  // The name of the cookie depends on the Host header, which must equal that of `rawRequest`.
  const res = await new Promise<IncomingMessage>((resolve, reject) =>
    get(
      { host: '127.0.0.1', port, path: '/events', headers: { host: 'golden', ...headers }, agent: false },
      resolve,
    ).on('error', reject),
  )
  onTestFinished(() => void res.destroy())
  expect(res.statusCode).toBe(200)
  return res.resume()
}
const closed = (res: IncomingMessage) => eventually(() => res.destroyed, { intervalMs: 1 })

describe('access ends', () => {
  test('a session can neither create a token nor renew itself', async () => {
    const { port } = await startServer(fakeApi(), USERS)
    const session = await login(port)
    for (const headers of [session, asBearer(session)])
      for (const line of ['POST /token', 'POST /login']) expect(await statusOf(port, line, headers)).toBe(401)
    const { token } = JSON.parse((await send(port, 'POST /token', ALICE)).body)
    expect(await statusOf(port, 'POST /token', { authorization: `Bearer ${token}` })).toBe(200)
  })

  test('logout ends one session and its streams, also after a reload', async () => {
    const { port, server } = await startServer(fakeApi(), USERS)
    const [ended, other] = [await login(port), await login(port)]
    const [stream, otherStream] = [await listen(port, ended), await listen(port, other)]
    expect(await statusOf(port, 'POST /logout', ended)).toBe(204)
    await closed(stream)
    await server.configure(restApiConfig.parse(USERS))
    for (const headers of [ended, asBearer(ended)]) expect(await statusOf(port, 'GET /id', headers)).toBe(401)
    expect([await statusOf(port, 'GET /id', other), otherStream.destroyed]).toEqual([200, false])
  })

  test('a session is valid only in the process that started it, so no other can miss its logout', async () => {
    const [own, other] = [await startServer(fakeApi(), USERS), await startServer(fakeApi(), USERS)]
    const session = await login(own.port)
    expect(await statusOf(own.port, 'GET /id', session)).toBe(200)
    for (const headers of [session, asBearer(session)]) expect(await statusOf(other.port, 'GET /id', headers)).toBe(401)
  })

  test('a login ends the session whose cookie it replaces', async () => {
    const { port } = await startServer(fakeApi(), USERS)
    const first = await login(port)
    await send(port, 'POST /login', { ...first, ...BOB })
    expect(await statusOf(port, 'GET /id', first)).toBe(401)
  })

  test('adding a removed user again does not revive their session', async () => {
    const { port, server } = await startServer(fakeApi(), USERS)
    const session = await login(port)
    await server.configure(restApiConfig.parse({ basic_auth_credentials: { bob: 'other' } }))
    await server.configure(restApiConfig.parse(USERS))
    expect(await statusOf(port, 'GET /id', session)).toBe(401)
  })

  test('a page that polls with an ended session does not lock its user out', async () => {
    const { port } = await startServer(fakeApi(), USERS)
    const session = await login(port)
    await send(port, 'POST /logout', session)
    for (let i = 0; i < 15; i++) expect(await statusOf(port, 'GET /id', session)).toBe(401)
    expect(await statusOf(port, 'POST /login', BOB)).toBe(204)
  })

  test('the streams of a session end when it expires', async () => {
    const { port, clock } = await startServer(fakeApi(), USERS)
    const session = await login(port)
    await clock.advance(12 * 3_600_000 - 5_000)
    const stream = await listen(port, session)
    await clock.advance(6_000)
    await closed(stream)
  })

  test.each([
    ['removes the user', USERS, { bob: 'other' }],
    ['changes the password', USERS, { alice: 'new', bob: 'other' }],
    ['adds the first user', {}, { bob: 'other' }],
  ])('a stream ends when a reload %s', async (_, before, basic_auth_credentials) => {
    const { port, server } = await startServer(fakeApi(), before)
    const [alice, bob] = [await listen(port, ALICE), await listen(port, BOB)]
    await server.configure(restApiConfig.parse({ basic_auth_credentials }))
    await closed(alice)
    expect([await statusOf(port, 'GET /id', BOB), bob.destroyed]).toEqual([200, false])
  })

  test('a user who reloads a new password of their own still gets the response', async () => {
    const reloadConfig = async () => {
      await server.configure(restApiConfig.parse({ basic_auth_credentials: { alice: 'new' } }))
      return { changed: [], restart: [] }
    }
    const { port, server } = await startServer(Object.assign(fakeApi(), { reloadConfig }), USERS)
    expect(await statusOf(port, 'POST /config/reload', ALICE)).toBe(200)
  })
})

describe('what an API without users withholds', () => {
  test.each([
    [{}, ''],
    [USERS, 'a "user"'],
  ])('through an API with %j, the history names the user %j', async (config, user) => {
    const { port } = await startServer(await busyCluster(), config)
    for (const line of ['GET /history', 'GET /history/operations']) {
      const { body } = await send(port, line, ALICE)
      expect(new Set(body.match(/"user":.*?,/g))).toEqual(new Set([`"user":${JSON.stringify(user)},`]))
    }
  })

  test.each([
    [{ pinsvcapi: 'XXX_hidden_XXX' }, 403],
    [{ pinsvcapi: 'XXX_hidden_XXX', restapi: 'null' }, 403],
  ])('the settings of a peer with the users %j, through an API without users: %i', async (users, status) => {
    const peerConfig = async () =>
      Object.entries(users).map(([api, value]) => ({
        key: `api.${api}.basic_auth_credentials`,
        value,
        origin: 'default',
      }))
    const { port } = await startServer(Object.assign(fakeApi(), { peerConfig }))
    expect(await statusOf(port, `GET /peers/${PEER}/config`)).toBe(status)
  })

  test.each([
    ['XXX_hidden_XXX', {}, 403],
    ['XXX_hidden_XXX', USERS, 200],
    ['null', {}, 200],
  ])('the settings and log of a peer with users %s, through an API with %j: %i', async (value, config, status) => {
    const api = Object.assign(fakeApi(), {
      peerConfig: async () => [{ key: 'api.restapi.basic_auth_credentials', value, origin: 'default' }],
      peerLog: async () => ['a line'],
    })
    const { port } = await startServer(api, config)
    for (const what of ['config', 'log']) expect(await statusOf(port, `GET /peers/${PEER}/${what}`, ALICE)).toBe(status)
  })
})
