import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { ClusterError, pinOf, TrackerStatus } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { CID } from 'multiformats/cid'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmQGDNoLzizBoWMmpMRvocNCbkUAQo5zSAzZmcrSwEWiNu'
const INCOMPLETE = 'bafkreihffbnps3ylqqwcrmm6tlsenbkdsdmaclqjtz7obgqo3sj6jwxxqy'
const STATS = '{"Stats":{"BlockCount":1}}\n'
/** Stands for the blocks of a CAR, and exceeds the buffers of all streams. */
const BLOCKS = 'x'.repeat(1_000_000)

/** A CAR with up to two roots, in Latin-1. */
function car(...roots: string[]): string {
  const byte = String.fromCharCode
  const links = roots.map((root) => CID.parse(root).bytes).map((cid) => byte(0xd8, 42, 0x58, cid.length + 1, 0, ...cid))
  const header = `\xa2eroots${byte(0x80 + roots.length)}${links.join('')}gversion\x01`
  return byte(header.length) + header + BLOCKS
}
const partOf = (file: string) => `--b\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n${file}\r\n`
const bodyOf = (files: string[]) => Buffer.from(`${files.map(partOf).join('')}--b--\r\n`, 'latin1')
const rootLine = (cid: string, error = '') => `{"Root":{"Cid":{"/":"${cid}"},"PinErrorMsg":"${error}"}}\n`

async function start(status = 200, { incomplete = INCOMPLETE, hasRoot = true } = {}) {
  const uploads: { url: string; body: Buffer }[] = []
  const { api, port, clock } = await startProxy(async (req, res) => {
    const [url, body] = [req.url ?? '', await buffer(req)]
    if (body.length > 0) uploads.push({ url, body })
    if (url.includes('/dag/import')) res.writeHead(status).end(status === 200 ? STATS : 'disk full')
    else if (url.includes('/refs?')) res.end(`{"Err":""}\n{"Err":"${url.includes(incomplete) ? 'not found' : ''}"}\n`)
    else if (url.endsWith('/version')) res.end('{"Version":"0.43.0"}')
    else if (url.includes('/block/stat') && !hasRoot) res.writeHead(500).end()
    else res.end(`{"Key":"${A}","Size":1,"Cid":{"/":"${A}"}}\n`)
  })
  const headers = [
    ['Content-Type', 'multipart/form-data; boundary=b'],
    ['TE', 'trailers'],
  ] as const
  const post = (command: string, ...files: string[]) =>
    rawRequest(port, { method: 'POST', path: `/api/v0/${command}`, headers, body: bodyOf(files) })
  return { api, port, clock, uploads, post, pinned: () => [...api.pinset.keys()] }
}

describe('dag/import', () => {
  test('stores all CARs in the daemon, and pins their complete roots in the cluster only', async () => {
    const { post, uploads, pinned } = await start()
    const cars = [car(A, INCOMPLETE), car(), car(B, A)]
    const { body } = await post('dag/import?stats=true', ...cars)
    expect(body).toBe(rootLine(A) + rootLine(INCOMPLETE, 'not found') + rootLine(B) + STATS)
    expect(pinned()).toEqual([A, B])
    expect(uploads.map(({ url, body }) => [url, body.equals(bodyOf(cars))])).toEqual([
      ['/api/v0/dag/import?pin-roots=false&stats=true', true],
    ])
  })

  test.each(['pin-roots=false', 'pinRoots=false', 'local-only=true'])('pins nowhere with %s', async (query) => {
    const { post, uploads, pinned } = await start()
    expect((await post(`dag/import?${query}`, car(A))).body).toBe(STATS)
    expect(uploads[0]?.url).toContain('pin-roots=false')
    expect(pinned()).toEqual([])
  })

  test('fails if the cluster does not pin', async () => {
    const { post, api } = await start()
    api.failNext('pin', new ClusterError('PIN_INVALID', { why: 'no room' }))
    expect(await post('dag/import', car(A))).toMatchObject({ status: 500, body: expect.stringContaining('no room') })
  })

  test.each([
    [500, 'disk full'],
    [200, 'not a CAR file'],
  ])('pins no root of a malformed upload, to which the daemon responds with %i', async (status, why) => {
    const { post, pinned } = await start(status)
    expect(await post('dag/import', car(A), BLOCKS)).toMatchObject({ status: 500, body: expect.stringContaining(why) })
    expect(pinned()).toEqual([])
  })
})

test.each(['dag/import/', 'dag/import?pin-roots', 'dag/put/?pin=1', 'block/put/x?pin=T'])(
  '%s pins in the cluster, and not in the daemon',
  async (command) => {
    const { post, uploads, pinned } = await start()
    await post(command, car(A))
    expect(pinned()).toEqual([A])
    expect(uploads[0]?.url).toMatch(/\?pin(-roots)?=false$/)
  },
)

describe.each(['dag/import', 'dag/put?pin=true', 'block/put?pin=true', `pin/add?arg=${A}&offline=true`])(
  '%s',
  (command) => {
    test.each([
      ['succeeds once a peer has pinned the content', TrackerStatus.pinned, `"${A}"`],
      ['fails if no peer can pin the content', TrackerStatus.pinError, 'no peer has pinned it'],
    ])('%s', async (_, last, expected) => {
      const { api, clock, post } = await start()
      const statuses = [TrackerStatus.unpinned, TrackerStatus.pinning, last]
      const statusOf = api.status.bind(api)
      vi.spyOn(api, 'status').mockImplementation(async (cid) => {
        const [info, status] = [await statusOf(cid), statuses.shift() ?? last]
        return { ...info, peerMap: new Map([...info.peerMap].map(([peer, each]) => [peer, { ...each, status }])) }
      })
      // Each pause between two polls lasts 11 seconds.
      const schedule = clock.schedule.bind(clock)
      vi.spyOn(clock, 'schedule').mockImplementation((ms, ...rest) => {
        if (ms <= 1_000)
          setImmediate(() => {
            clock.skip(11_000)
            void clock.advance(0)
          })
        return schedule(ms, ...rest)
      })
      const { body, trailers } = await post(command, command.startsWith('pin/') ? '' : car(A))
      expect(body + trailers.join()).toContain(expected)
      expect(statuses).toEqual([])
    })
  },
)

test.each(['dag/import', 'dag/put?pin=true', 'block/put?pin=true'])(
  '%s fails if the content has fewer copies than its minimum factor',
  async (command) => {
    const { api, clock, post } = await start()
    const [pin, statusOf] = [api.pin.bind(api), api.status.bind(api)]
    vi.spyOn(api, 'pin').mockImplementation(async (wanted) => ({ ...(await pin(wanted)), replicationFactorMin: 2 }))
    vi.spyOn(api, 'status').mockImplementation((cid) => {
      clock.skip(11_000)
      return statusOf(cid)
    })
    const { body, trailers } = await post(command, car(A))
    expect(body + trailers.join()).toContain('has only 1 of 2 required copies')
  },
)

/** Each status takes 11 seconds. */
function reportAlways({ api, clock }: Awaited<ReturnType<typeof start>>, status: TrackerStatus) {
  const statusOf = api.status.bind(api)
  return vi.spyOn(api, 'status').mockImplementation(async (cid) => {
    const info = await statusOf(cid)
    clock.skip(11_000)
    return { ...info, peerMap: new Map([...info.peerMap].map(([peer, each]) => [peer, { ...each, status }])) }
  })
}

test.each([
  ['accepts a parent before its children', true],
  ['fails if the block itself has been collected', false],
])('block/put %s', async (_, hasRoot) => {
  const proxy = await start(200, { incomplete: A, hasRoot })
  reportAlways(proxy, TrackerStatus.pinError)
  expect((await proxy.post('block/put?pin=true', 'x')).body.includes(`"Key":"${A}"`)).toBe(hasRoot)
})

test('pin/ls lists a pending pin, unless it must be stored', async () => {
  const proxy = await start()
  await proxy.api.pin(pinOf(A))
  const pending = reportAlways(proxy, TrackerStatus.pinning)
  const list = async (query: string) => (await proxy.post(`pin/ls?arg=${A}${query}`)).body
  expect(await list('')).toContain('recursive')
  expect(await list('&require-stored=true')).toContain('no peer has pinned it')
  pending.mockRestore()
  expect(await list('&require-stored=true')).toContain('recursive')
})

test.each([
  ['add/', 'add'],
  [`pin/add/?arg=${A}`, `pinPath /ipfs/${A}`],
  [`pin/add?arg=${A}&offline=true`, `pinPath /ipfs/${A}`],
  [`pin/update/${B}?arg=${A}&unpin=false&offline=true`, `pinPath /ipfs/${A}`],
])('%s is handled by the cluster', async (command, call) => {
  const { api, post, uploads } = await start()
  await api.pin(pinOf(B))
  expect((await post(command, '')).status).toBe(200)
  expect(api.calls.join()).toContain(call)
  expect(uploads).toEqual([])
})

test.each([
  ['object/put?pin=true', 'not in the cluster'],
  ['urlstore/add', 'not in the cluster'],
  ['dag/put?PIN=false&pin=true', 'given twice'],
  ['dag/import?local-only&pin-roots', 'cannot be used with'],
])('%s is refused with the reason', async (command, why) => {
  const { post, uploads } = await start()
  expect(await post(command, 'x')).toMatchObject({ status: 400, body: expect.stringContaining(why) })
  expect(uploads).toEqual([])
})

describe('the connector of another cluster', () => {
  function connectTo(port: number) {
    const config = ipfsHttpConfig.parse({ node_multiaddress: `/ip4/127.0.0.1/tcp/${port}` })
    const connector = new KuboConnector({ config })
    onTestFinished(() => connector.stop())
    return connector
  }

  test('fails to pin what no peer can fetch', async () => {
    const proxy = await start(200, { incomplete: A })
    reportAlways(proxy, TrackerStatus.pinError)
    await expect(connectTo(proxy.port).pin(pinOf(A))).rejects.toThrow('no peer has pinned it')
  })

  test('waits for a slow pin, and confirms it only when it is stored', async () => {
    const proxy = await start()
    const connector = connectTo(proxy.port)
    await expect(connector.expectStored(pinOf(A))).rejects.toThrow('no peer of the cluster')
    const pending = reportAlways(proxy, TrackerStatus.pinning)
    const pinning = connector.pin(pinOf(A))
    await vi.waitUntil(() => pending.mock.calls.length > 2, 10_000)
    await expect(connector.expectStored(pinOf(A))).rejects.toThrow('no peer of the cluster')
    pending.mockRestore()
    await pinning
    for (const maxDepth of [-1, 0]) await connector.expectStored({ cid: A, maxDepth })
  })

  test('pins through the proxy of Go, but confirms nothing', async () => {
    await using go = createServer((_, res) =>
      res
        .writeHead(200, { Server: 'ipfs-cluster/ipfsproxy/1.1.6', Connection: 'close' })
        .end(`{"Cid":"${A}","Type":"recursive"}`),
    )
    await once(go.listen(0, '127.0.0.1'), 'listening')
    const connector = connectTo((go.address() as AddressInfo).port)
    await connector.pin(pinOf(A))
    expect(connector.listsPendingPins).toBe(true)
    await expect(connector.expectStored(pinOf(A))).rejects.toThrow('does not say whether its cluster holds')
  })
})
