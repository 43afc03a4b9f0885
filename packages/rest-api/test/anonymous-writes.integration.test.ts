import type { AbortOptions } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES } from '@cluster/interface/api'
import { eventually, type FakeClusterApi, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { describe, expect, onTestFinished, test } from 'vitest'
import { UPLOAD_TYPE } from '../src/contract/content-types.ts'
import { restApiConfig } from '../src/index.ts'
import { createPinningService } from '../src/pinning-service/index.ts'
import { CID } from './busy-cluster.ts'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, portOf, startServer } from './server-for-test.ts'

const PEER = '12D3KooWKSnRizGDkhdoQrqVENWNYeFZLtgQPT9N9JBHyNkHQVid'
const FILE = '--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\nhello\r\n--b--\r\n'

/** They do not call the cluster. */
const LOCAL: readonly Route[] = [ROUTES.login, ROUTES.logout, ROUTES.token, ROUTES.reloadConfig, ROUTES.setLogLevels]
const INPUTS = new Map<Route, { query?: string; body?: string }>([
  [ROUTES.setNamedPin, { query: `cid=${CID}` }],
  [ROUTES.limitMoves, { query: 'bytes-per-second=1' }],
  [ROUTES.replicationSet, { query: 'factors=2' }],
  [ROUTES.setSite, { query: 'name=blog' }],
  [ROUTES.removeSite, { query: 'subdomain=blog' }],
  [ROUTES.stopSite, { query: 'name=blog' }],
  [ROUTES.grantHost, { query: 'host=example.org&account=acme' }],
  [ROUTES.blockPath, { query: `path=${CID}` }],
  [ROUTES.unblockPath, { query: `path=${CID}` }],
  [ROUTES.add, { body: FILE }],
  [ROUTES.missingBlocks, { body: '{"blocks":[]}' }],
  [ROUTES.tar, { body: '{"paths":[]}' }],
  [ROUTES.editPins, { body: '{"filter":{},"set":{"name":"a"}}' }],
  [ROUTES.peerAdd, { body: JSON.stringify({ peer_id: PEER }) }],
  [ROUTES.createAccount, { body: '{"name":"acme"}' }],
  [ROUTES.setQuota, { body: '{"quota":{}}' }],
  [ROUTES.createUploadToken, { body: '{"account":"acme","max_bytes":1}' }],
  [ROUTES.createS3Key, { body: '{"account":"acme","scopes":["read"]}' }],
  [ROUTES.createToken, { body: '{"account":"acme","scopes":["read"]}' }],
])

/** Sends a write to a peer that has not caught up, and lets the peer learn of accounts while the write is pending. */
async function expectCancelled(start: (api: FakeClusterApi) => Promise<number>, line: string, body?: string) {
  const call = Promise.withResolvers<AbortOptions | undefined>()
  const pending = Promise.withResolvers<never>()
  pending.promise.catch(() => undefined)
  const never = () => pending.promise
  const hang = (...args: (AbortOptions | undefined)[]) => {
    call.resolve(args.at(-1))
    return Object.assign(never(), { [Symbol.asyncIterator]: () => ({ next: never }) })
  }
  const hanging = <T extends object>(target: T, fixed: Readonly<Record<PropertyKey, unknown>>): T =>
    new Proxy(target, { get: (_, name) => (name in fixed ? fixed[name] : hang) })
  const listeners: (() => void)[] = []
  const onChange = (listener: () => void) => void listeners.push(listener)
  const state = {
    isEnabled: false,
    requiresCredentials: false,
    isCaughtUp: false,
    onChange,
    tokensFor: () => hanging({}, {}),
  }
  const reads = { version: () => '1', resolve: async () => CID, pinGet: async () => undefined }
  const viewOf = () => ({ requests: hanging({}, {}) })
  const ports = { sites: hanging({}, {}), takedowns: hanging({}, {}) }
  const port = await start(hanging(fakeApi(), { ...reads, ...ports, viewOf, accounts: hanging({}, state) }))
  // The server cannot stop while a call hangs, so a failed test would also wait for the timeout of its hook.
  onTestFinished(() => pending.reject(new Error('the test has ended')))
  const [method = '', path = ''] = line.split(' ')
  const headers: [string, string][] = body === FILE ? [['Content-Type', 'multipart/form-data; boundary=b']] : []
  if (path.startsWith(ROUTES.addBlocks.path)) headers.push(['Content-Type', UPLOAD_TYPE])
  // The connection is closed without a response.
  rawRequest(port, { method, path, body, headers }).then(
    (response) => call.reject(new Error(`${response.status} ${response.body}`)),
    () => undefined,
  )
  const signal = (await call.promise)?.signal
  expect(signal?.aborted).toBe(false)
  state.requiresCredentials = true
  for (const listener of listeners) listener()
  await eventually(() => expect(signal?.aborted).toBe(true), { intervalMs: 1 })
}

describe('a pending anonymous write is cancelled when a starting peer learns of accounts', () => {
  const writes = Object.values<Route>(ROUTES).filter(
    (route) => route.method !== 'GET' && route.access !== 'upload' && !LOCAL.includes(route),
  )

  test.each(writes)('$method $path', (route) => {
    const { query = '', body } = INPUTS.get(route) ?? {}
    const path = route.path
      .replace(':peer', PEER)
      .replace(':namespace', 'ipfs')
      .replace(/:hash|\*/, CID)
      .replace(/:\w+/, '1'.repeat(16))
    return expectCancelled(async (api) => (await startServer(api)).port, `${route.method} ${path}?${query}`, body)
  })

  test.each(['POST /pins', `POST /pins/${CID}`, `DELETE /pins/${CID}`])('%s of the pinning service', (line) => {
    const start = async (api: FakeClusterApi) => {
      const config = restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' })
      const server = createPinningService({ api, clock: new VirtualClock(), logger: new MemoryLogger() }, config)
      await server.start()
      onTestFinished(() => server.stop())
      return portOf(server.addresses[0] ?? '')
    }
    return expectCancelled(start, line, line.startsWith('POST') ? JSON.stringify({ cid: CID }) : undefined)
  })

  test.each([
    `pin/add?arg=${CID}`,
    `pin/rm?arg=${CID}&timeout=1h`,
    `pin/update?arg=${CID}&arg=${CID}`,
    'repo/gc',
    'add',
  ])('%s of the proxy', (command) => {
    const start = async (api: FakeClusterApi) => (await startProxy((_, res) => res.end('{}'), { api })).port
    return expectCancelled(start, `POST /api/v0/${command}`, command === 'add' ? FILE : undefined)
  })
})
