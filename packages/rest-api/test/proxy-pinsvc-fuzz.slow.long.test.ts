import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { describe, expect, onTestFinished, test } from 'vitest'
import { restApiConfig } from '../src/index.ts'
import { createPinningService } from '../src/pinning-service/index.ts'
import { defaultIpfsProxyConfig } from '../src/proxy/config.ts'
import { createIpfsProxy } from '../src/proxy/index.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, portOf } from './server-for-test.ts'

const REQUESTS = 400
const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const LISTEN = '/ip4/127.0.0.1/tcp/0'
const PIECES = [
  '',
  '0',
  '-1',
  '1e9',
  '99999999999999999999',
  'true',
  'false',
  'null',
  CID,
  'bafy',
  `/ipfs/${CID}`,
  `${CID}/a`,
  ',',
  '=',
  '&',
  ';',
  '+',
  '%',
  '%zz',
  '%00',
  '%0d%0a',
  '%ff%fe',
  '%2F',
  '%2e%2e',
  '..',
  '//',
  '/./',
  '?',
  '#',
  'pinned',
  'failed',
  'exact',
  'ipartial',
  '2035-01-02T03:04:05Z',
  '0001-01-01T00:00:00Z',
  '{"a":"b"}',
  '[]',
  '"',
  '__proto__',
  'constructor',
  'a'.repeat(300),
  'direct',
  'recursive',
  'size-1',
  'sha2-256',
]
const BODIES = [
  '{',
  '}',
  '{"cid":"',
  CID,
  '"',
  ',"name":',
  '5',
  ',"meta":{',
  '"__proto__":',
  'null',
  '[',
  ']',
  '--b\r\n',
  '--b--',
  'Content-Disposition: form-data; filename=',
  '\r\n',
  '\r\n\r\n',
  ',"origins":["/ip4/1.2.3.4/p2p/x"]',
  '\u0000',
]

const anything = (random: SeededRandom, pieces = PIECES, most = 3): string =>
  Array.from({ length: random.int(0, most) }, () => random.pick(pieces)).join('')

const requestOf = (random: SeededRandom, paths: readonly string[], names: readonly string[]) => {
  const path = random
    .pick(paths)
    .replace('*', () => (random.chance(0.4) ? CID : anything(random)))
    .replaceAll(/[\s#]/g, '')
  const query = Array.from({ length: random.int(0, 4) }, () => `${random.pick(names)}=${anything(random)}`).join('&')
  const method = random.pick(['GET', 'POST', 'PUT', 'DELETE', 'OPTIONS', 'HEAD'])
  const hasBody = random.chance(0.5)
  const type = random.pick(['application/json', 'multipart/form-data; boundary=b', 'x'])
  return {
    method,
    path: `${path || '/'}?${query}`.replaceAll(/[\s#]/g, ''),
    headers: [['Content-Type', type] as [string, string]],
    ...(hasBody ? { body: anything(random, BODIES, 10) } : {}),
  }
}

const seeds = Array.from({ length: 4 }, (_, seed) => seed)

describe.each(seeds)('random requests with seed %d', (seed) => {
  test('the pinning services API always responds, and never with a server error', async () => {
    const random = new SeededRandom(seed)
    const logger = new MemoryLogger()
    const service = createPinningService(
      { api: fakeApi(), clock: new VirtualClock(0), logger },
      restApiConfig.parse({ http_listen_multiaddress: LISTEN }),
    )
    await service.start()
    onTestFinished(() => service.stop())
    const port = portOf(service.addresses[0] ?? '')
    const names = ['cid', 'name', 'match', 'status', 'before', 'after', 'limit', 'meta', 'other']
    for (let i = 0; i < REQUESTS; i++) {
      const request = requestOf(random, ['/pins', '/pins/*', '/token', '/health', '/*'], names)
      const { status } = await rawRequest(port, request)
      expect(status >= 200 && status < 500, `${status} for ${JSON.stringify(request)}`).toBe(true)
    }
  })

  test('the IPFS proxy always responds, in JSON for intercepted commands', async () => {
    const random = new SeededRandom(seed)
    const daemon = createServer((req, res) => req.resume().once('end', () => res.writeHead(418).end()))
    await once(daemon.listen(0, '127.0.0.1'), 'listening')
    const proxy = createIpfsProxy(
      { api: fakeApi(), clock: new VirtualClock(), logger: new MemoryLogger() },
      {
        ...defaultIpfsProxyConfig,
        listen_multiaddress: [LISTEN],
        node_multiaddress: `/ip4/127.0.0.1/tcp/${(daemon.address() as AddressInfo).port}`,
      },
    )
    await proxy.start()
    onTestFinished(async () => {
      await proxy.stop()
      daemon.close()
    })
    const port = portOf(proxy.addresses[0] ?? '')
    const commands = [
      'pin/add',
      'pin/add/*',
      'pin/rm',
      'pin/ls',
      'pin/ls/*',
      'pin/update',
      'add',
      'repo/stat',
      'repo/gc',
    ]
    const paths = [...commands, 'block/put', 'dag/put', 'dag/import', '*'].map((command) => `/api/v0/${command}`)
    const names = ['arg', 'type', 'stream', 's', 'unpin', 'pin', 'stream-channels', 'trickle', 'chunker', 'only-hash']
    for (let i = 0; i < REQUESTS; i++) {
      const request = requestOf(random, paths, names)
      const { status, headers, body } = await rawRequest(port, request)
      const isOwn = headers.some(([name, value]) => name === 'Server' && value.startsWith('ipfs-cluster'))
      expect([200, 301, 400, 418, 500, 502], JSON.stringify(request)).toContain(status)
      if (isOwn) for (const line of body.split('\n').filter((text) => text !== '')) JSON.parse(line)
    }
  })
})
