import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { gunzipSync } from 'node:zlib'
import type { ClusterApi } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { defaultIpfsProxyConfig } from '../src/proxy/config.ts'
import { createIpfsProxy, type IpfsProxy } from '../src/proxy/index.ts'
import type { Difference } from './golden-differences.ts'
import { rawRequest, readingTrailers } from './raw-request.ts'
import type { Recording } from './recorded-api.ts'
import { clusterBehind, daemonBehind } from './recorded-ipfs.ts'
import { portOf } from './server-for-test.ts'

const recordings: Recording[] = JSON.parse(readFileSync(new URL('golden/proxy.json', import.meta.url), 'utf8'))

const bodyOfRecording = (name: string): string =>
  recordings.find((recording) => recording.name === name)?.response.body ?? ''

const badChunker = '{"Message":"unrecognized chunker option: bogus","Code":0,"Type":"error"}\n'

const DIFFERENCES: ReadonlyMap<string, Difference> = new Map<string, Difference>([
  [
    'px-add-badchunker',
    {
      row: 'Failed `add` without a line',
      response: {
        status: 500,
        headers: [
          ['Access-Control-Expose-Headers', 'X-Stream-Output, X-Chunked-Output, X-Content-Length'],
          ['Cache-Control', 'no-cache'],
          ['Connection', 'close'],
          ['Content-Type', 'application/json'],
          ['Server', 'ipfs-cluster/ipfsproxy/1.1.6'],
          ['Vary', 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers'],
        ],
        body: badChunker,
        trailers: [],
      },
    },
  ],
  [
    'px-add-badchunker-nostream',
    {
      row: 'Failed `add` with `stream-channels=false`',
      response: { body: badChunker },
    },
  ],
  [
    'px-pinls-ipfs-path',
    {
      row: 'Closer to Kubo',
      response: {
        body: `{"Message":"Error: path 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6' is not pinned","Code":0,"Type":"error"}`,
      },
    },
  ],
  [
    'px-add-progress',
    {
      row: 'Closer to Kubo',
      response: { body: bodyOfRecording('px-add-progress').replaceAll('"Name":""', '"Name":"big.bin"') },
    },
  ],
  [
    'px-pinadd-two-args',
    {
      row: '`pin/add`, `pin/rm`, `pin/ls` with several arguments',
      response: {
        body: '{"Pins":["QmQGDNoLzizBoWMmpMRvocNCbkUAQo5zSAzZmcrSwEWiNu","QmZ7Y1XFms51mrS9BhVa4AsfiM2vG5jQ1z6ahYCs9jqUym"]}',
      },
    },
  ],
  ...['px-pinls-one-stream', 'px-pinls-one-stream-direct'].map((name): [string, Difference] => [
    name,
    { row: '`pin/ls` with `stream=true` and `arg`', response: { body: `${bodyOfRecording(name)}\n` } },
  ]),
  [
    'px-pinls-stream-1',
    {
      row: 'A parameter of IPFS that is `1`, `t` or empty',
      response: {
        headers: [
          ['Access-Control-Expose-Headers', 'X-Stream-Output, X-Chunked-Output, X-Content-Length'],
          ['Content-Type', 'application/json'],
          ['Server', 'ipfs-cluster/ipfsproxy/1.1.6'],
          ['Trailer', 'X-Stream-Error'],
          ['Transfer-Encoding', 'chunked'],
          ['Vary', 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers'],
        ],
        body: Object.keys(JSON.parse(bodyOfRecording('px-pinls-stream-1')).Keys)
          .map((cid) => `{"Cid":"${cid}","Type":"recursive"}\n`)
          .join(''),
      },
    },
  ],
  ['px-pinls-type-ignored', { row: '`type`, `name` and `names` of `pin/ls`', response: { body: '{"Keys":{}}' } }],
  [
    'px-pinrm-notpinned',
    {
      row: 'Closer to Kubo',
      response: {
        body: '{"Message":"pin is not part of the pinset: not pinned or pinned indirectly","Code":0,"Type":"error"}',
      },
    },
  ],
  [
    'px-repostat-query',
    {
      row: 'Closer to Kubo',
      response: {
        body: '{"RepoSize":1498658,"StorageMax":10000000000,"NumObjects":0,"RepoPath":"","Version":""}',
      },
    },
  ],
])

const [firstRecording] = recordings
if (firstRecording === undefined) throw new Error('no recordings')
let current: Recording = firstRecording
let cluster: ClusterApi
const api = new Proxy({} as ClusterApi, { get: (_target, name) => Reflect.get(cluster, name) })
const daemon = daemonBehind(() => current)
const proxyTo = (port: number): IpfsProxy =>
  createIpfsProxy(
    { api, clock: new VirtualClock(), logger: new MemoryLogger() },
    {
      ...defaultIpfsProxyConfig,
      listen_multiaddress: ['/ip4/127.0.0.1/tcp/0'],
      node_multiaddress: `/ip4/127.0.0.1/tcp/${port}`,
    },
  )
let proxy: IpfsProxy
/** A proxy whose daemon is not running. */
let withoutDaemon: IpfsProxy

beforeAll(async () => {
  await once(daemon.listen(0, '127.0.0.1'), 'listening')
  proxy = proxyTo((daemon.address() as AddressInfo).port)
  withoutDaemon = proxyTo(1)
  await proxy.start()
  await withoutDaemon.start()
})
afterAll(async () => {
  await proxy.stop()
  await withoutDaemon.stop()
  daemon.close()
})

const bodyOf = ({ body, body_base64, body_gzip_base64 }: Recording['request']): Uint8Array | string | undefined => {
  if (body_base64 !== undefined) return Buffer.from(body_base64, 'base64')
  return body_gzip_base64 === undefined ? body : gunzipSync(Buffer.from(body_gzip_base64, 'base64'))
}

const lines = (headers: readonly (readonly [string, string])[], ignored: readonly string[]) =>
  headers
    .filter(([name]) => !['date', ...ignored].includes(name.toLowerCase()))
    .map(([name, value]) => `${name}: ${value}`)
    .sort()

describe('recorded responses of the Go cluster', () => {
  for (const recording of recordings) {
    test(recording.name, async () => {
      current = recording
      cluster = clusterBehind(recording)
      const { request } = recording
      const target = (recording.name.startsWith('px-down') ? withoutDaemon : proxy).addresses[0] ?? ''
      const res = await rawRequest(portOf(target), readingTrailers({ ...request, body: bodyOf(request) }))
      const difference = DIFFERENCES.get(recording.name)
      const { status, headers, body, trailers } = { ...recording.response, ...difference?.response }
      const ignored = difference === undefined ? [] : ['content-length']
      expect(res.status).toBe(status)
      expect(res.body).toBe(body)
      expect(lines(res.headers, ignored)).toEqual(lines(headers, ignored))
      expect(res.trailers).toEqual(trailers)
    })
  }
})

test('every difference belongs to a recording and to a row of docs/reference/compatibility.md', () => {
  const rows = readFileSync(new URL('../../../docs/reference/compatibility.md', import.meta.url), 'utf8')
  for (const [name, { row }] of DIFFERENCES) {
    expect(recordings.map((recording) => recording.name)).toContain(name)
    expect(rows).toContain(`| ${row} |`)
  }
})
