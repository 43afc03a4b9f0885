import { defaultPinOptions, type Pin, pinOf } from '@cluster/interface'
import { FAKE_PEER_ID, fakePeer } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { checkDocumented } from './documented.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const CID_V1 = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const OTHER_PEER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'

/** Request line, expected status, and expected calls to the cluster. */
const TABLE: readonly (readonly [string, number, ...string[]])[] = [
  ['GET /id', 200, 'id'],
  ['GET /id?x=1&x=2', 200, 'id'],
  ['GET /version', 200, 'version'],
  ['GET /peers', 200, 'peers'],
  [`DELETE /peers/${OTHER_PEER}`, 204, `peerRemove ${OTHER_PEER}`],
  ['DELETE /peers/x', 400],
  ['GET /allocations', 204, 'pins 30'],
  ['GET /allocations?filter=', 204, 'pins 30'],
  ['GET /allocations?filter=pin,shard-pin', 204, 'pins 18'],
  ['GET /allocations?filter=pin,nonsense', 204, 'pins 2'],
  ['GET /allocations?filter=pin%20', 400],
  [`GET /allocations/${CID}`, 404, `pinGet ${CID}`],
  ['GET /pins', 204, 'statusAll 0 false'],
  ['GET /pins?local=true&filter=error', 204, 'statusAll 14 true'],
  ['GET /pins?local=1&filter=pinned,%20queued', 204, 'statusAll 1552 false'],
  [`GET /pins?cids=${CID},${CID_V1}&filter=nonsense`, 200, `status ${CID} false`, `status ${CID_V1} false`],
  ['GET /pins?under-replicated=true&filter=error', 204, 'pins 30'],
  [`GET /pins/${CID}`, 200, `status ${CID} false`],
  [`GET /pins/${CID}?local=true`, 200, `status ${CID} true`],
  // The same CID in upper-case base32. The cluster only sees the canonical form.
  [`GET /pins/${CID_V1.toUpperCase()}`, 200, `status ${CID_V1} false`],
  [`POST /pins/${CID}`, 200, `pin ${CID}`],
  [`POST /pins/${CID}/recover`, 200, `recover ${CID} false`],
  [`POST /pins/${CID}/recover?local=true`, 404, `recover ${CID} true`],
  ['POST /pins/recover', 204, 'recoverAll false'],
  ['POST /pins/recover?local=true', 204, 'recoverAll true'],
  ['POST /pins/ipfs/recover', 400],
  [`POST /pins/ipfs/${CID}`, 200, `pinPath /ipfs/${CID}`, `pin ${CID}`],
  [`POST /pins/ipld/${CID}`, 200, `pinPath /ipld/${CID}`, `pin ${CID}`],
  [`POST /pins/ipfs/${CID}/recover`, 500, `pinPath /ipfs/${CID}/recover`],
  [`POST /pins/ipfs/${CID}/a%2Fb`, 500, `pinPath /ipfs/${CID}/a/b`],
  [`POST /pins/ipfs/${CID}/%C3%BC%20%25`, 500, `pinPath /ipfs/${CID}/ü %`],
  // URLs and paths that users paste in place of a CID.
  [`POST /pins/https%3A%2F%2Fipfs.io%2Fipfs%2F${CID}`, 200, `pin ${CID}`],
  [`POST /pins/https%3A%2F%2Fipfs.io%2Fipfs%2F${CID}%3Ffilename%3Da.txt/recover`, 200, `recover ${CID} false`],
  [`POST /pins/https://${CID_V1}.ipfs.dweb.link/`, 200, `pin ${CID_V1}`],
  [`POST /pins/https%3A%2F%2Fipfs.io%2Fipfs%2F${CID}%2Fa`, 500, `pinPath /ipfs/${CID}/a`],
  [`POST /pins/https://ipfs.io/ipfs/${CID}/a%3F%2520%20`, 500, `pinPath /ipfs/${CID}/a?%20 `],
  [`POST /pins/ipfs%3A%2F%2F${CID}%2Fa%2520b`, 500, `pinPath /ipfs/${CID}/a b`],
  [`DELETE /pins/%2fipfs%2f${CID}`, 404, `unpin ${CID}`],
  [`GET /pins/ipfs%3A%2F%2F${CID}`, 200, `status ${CID} false`],
  [`GET /pins/ipfs/${CID}`, 200, `status ${CID} false`],
  [`GET /allocations/%2Fipfs%2F${CID}`, 404, `pinGet ${CID}`],
  [`GET /allocations/ipfs/${CID}`, 404, `pinGet ${CID}`],
  [`GET /pins/https%3A%2F%2Fexample.org%2F${CID}`, 301],
  ['POST /pins/ipns/docs.example', 500, 'pinPath /ipns/docs.example'],
  ['POST /pins/ipfs/nonsense', 400],
  [`POST /pins/other/${CID}`, 404],
  [`DELETE /pins/${CID}`, 404, `unpin ${CID}`],
  [`DELETE /pins/ipfs/${CID}`, 404, `unpinPath /ipfs/${CID}`, `unpin ${CID}`],
  [`DELETE /pins/ipfs/${CID}?expire-in=x`, 400],
  ['POST /ipfs/gc', 200, 'repoGc false'],
  ['POST /ipfs/gc?local=true', 200, 'repoGc true'],
  ['GET /health', 204],
  ['GET /health/live', 204],
  ['GET /health/ready', 200],
  ['GET /health/graph', 200, 'connectGraph'],
  ['GET /health/alerts', 200, 'alerts'],
  ['GET /health/bandwidth', 200, 'bandwidth'],
  ['GET /monitor/metrics', 200, 'metricNames'],
  ['GET /monitor/metrics/tag:group', 200, 'metrics tag:group'],
  ['GET /monitor/metrics/a%20b', 200, 'metrics a b'],
  [`GET /pins/${CID}/explain`, 200, `explain ${CID}`],
  ['GET /pins/nonsense/explain', 400],
  [`GET /plan/${CID}?replication=1`, 200, `pinDryRun ${CID}`],
  [`GET /plan/${CID}?replication=x`, 400],
  [`GET /plan/ipfs/${CID}`, 200, `pinPathDryRun /ipfs/${CID}`],
  ['GET /plan/other/x', 404],
  ['GET /events?since=x', 400],
  ['GET /events?since=-1', 400],
  ['POST /token', 401],
  ['POST /login', 401],
  ['POST /logout', 204],
  ['GET /overview', 501],
  [`GET /content/ipfs/${CID}/a`, 501],
  [`GET /folder/ipfs/${CID}`, 501],
  ['GET /content/other/x', 404],
  ['GET /monitor/history/freespace', 501],
  ['POST /health', 405],
  ['POST /health/alerts', 404],
  ['GET /ID', 404],
  ['GET /pins/a/b', 404],
  ['GET /%zz', 400],
  ['GET //id', 301],
  [`POST //pins/${CID}`, 307],
  ['GET /pins/../id', 301],
  ['GET /id//', 307],
]

describe('each route makes exactly the expected call to the cluster', () => {
  for (const [line, status, ...calls] of TABLE) {
    test(`${line} answers ${status}`, async () => {
      const api = fakeApi({ others: [fakePeer(OTHER_PEER, 'two')] })
      const { port } = await startServer(api)
      const [method = '', path = ''] = line.split(' ')
      expect((await rawRequest(port, { method, path })).status).toBe(status)
      expect(api.calls).toEqual(calls)
    })
  }
})

/**
 * Decoding base58 and base36 takes quadratic time, so an overlong id could take seconds if the header size limit is
 * high.
 */
describe('an overlong id is rejected before it is decoded', () => {
  const long = '1'.repeat(3_000)
  test.each([
    'GET /pins/zLONG',
    'GET /pins/kLONG',
    'POST /pins/zLONG',
    'GET /allocations/zLONG',
    `GET /pins?cids=${CID},zLONG`,
    'GET /allocations?limit=1&cursor=zLONG',
    `POST /pins/${CID}?pin-update=zLONG`,
    `POST /pins/${CID}?origins=/ip4/10.0.0.1/tcp/1/p2p/LONG`,
    'POST /pins/ipfs/zLONG',
    'DELETE /peers/LONG',
    'DELETE /peers/zLONG',
  ])('%s', async (line) => {
    const [method = '', path = ''] = line.replace('LONG', long).split(' ')
    const api = fakeApi()
    const { port } = await startServer(api)
    const { status, body } = await rawRequest(port, { method, path })
    expect(status).toBe(400)
    expect(body).toMatch(/too long: 30\d\d characters, the maximum is 1024/)
    expect(api.calls).toEqual([])
  })
})

const pinned = async (query: string): Promise<Pin | undefined> => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const seen: Pin[] = []
  const pin = api.pin.bind(api)
  api.pin = (given) => {
    seen.push(given)
    return pin(given)
  }
  await rawRequest(port, { method: 'POST', path: `/pins/${CID}?${query}` })
  return seen[0]
}

describe('pin options', () => {
  test('default when none are given', async () => {
    expect(await pinned('')).toEqual(pinOf(CID))
  })

  test('are all applied to the pin', async () => {
    const origin = `/ip4/10.10.0.9/tcp/4001/p2p/${OTHER_PEER}`
    const query =
      `name=a%20b&mode=direct&replication-min=1&replication-max=2&shard-size=18446744073709551615` +
      `&user-allocations=${FAKE_PEER_ID},nonsense,${OTHER_PEER}&expire-at=2035-01-02T03:04:05.5%2B01:00` +
      `&meta-Key=v+1&meta-=x&meta-Key=v+1&pin-update=${CID_V1}&origins=${encodeURIComponent(origin)}`
    expect(await pinned(query)).toEqual(
      pinOf(CID, {
        ...defaultPinOptions(),
        name: 'a b',
        mode: 'direct',
        replicationFactorMin: 1,
        replicationFactorMax: 2,
        shardSize: 2n ** 64n - 1n,
        userAllocations: [FAKE_PEER_ID, OTHER_PEER],
        expireAt: BigInt(Date.parse('2035-01-02T02:04:05.5Z')) * 1_000_000n,
        metadata: { Key: 'v 1' },
        pinUpdate: CID_V1,
        origins: [origin],
      }),
    )
  })

  test('a direct pin is one block deep', async () => {
    expect(await pinned('mode=direct')).toMatchObject({ mode: 'direct', maxDepth: 0 })
  })

  test('replication sets both factors', async () => {
    expect(await pinned('replication=-1&replication-min=4')).toMatchObject({
      replicationFactorMin: -1,
      replicationFactorMax: -1,
    })
  })

  test('expire-in is relative to now, and expire-at takes precedence', async () => {
    const now = 1_767_225_600_000n
    expect(await pinned('expire-in=1h0.5s')).toMatchObject({ expireAt: (now + 3_600_500n) * 1_000_000n })
    expect(await pinned('expire-at=2035-01-02')).toMatchObject({ expireAt: 2_051_308_800n * 10n ** 9n })
    expect(await pinned('expire-in=1h&expire-at=2035-01-02T03:04:05Z')).toMatchObject({
      expireAt: BigInt(Date.parse('2035-01-02T03:04:05Z')) * 1_000_000n,
    })
  })

  test('metadata may have any name', async () => {
    const metadata = (await pinned('meta-__proto__=x&meta-a.b=y'))?.metadata ?? {}
    expect(Object.entries(metadata)).toEqual([
      ['__proto__', 'x'],
      ['a.b', 'y'],
    ])
  })
})

test('adding a peer tolerates any content type, unknown fields and trailing bytes', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const body = `{"x":1,"peer_id":"${OTHER_PEER}"} trailing`
  const headers: [string, string][] = [['Content-Type', 'application/x-www-form-urlencoded']]
  const response = await rawRequest(port, { method: 'POST', path: '/peers', headers, body })
  expect(response.status).toBe(200)
  expect(api.calls).toEqual([`peerAdd ${OTHER_PEER}`])
})

test('a peer id may be a CID of a libp2p key', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const key = 'bafzaajaiaejca2r6w4bhr5bv7qvtmnwxzksi7nqqnwm6cxfcz4ntzzw4mj6h26xd'
  const response = await rawRequest(port, { method: 'DELETE', path: `/peers/${key}` })
  expect([response.status, api.calls.length]).toEqual([204, 1])
  expect(api.calls[0]).toMatch(/^peerRemove 12D3KooW/)
})

test('adding a peer rejects an oversized body', async () => {
  const { port } = await startServer(fakeApi())
  const response = await rawRequest(port, { method: 'POST', path: '/peers', body: ' '.repeat(70_000) })
  expect(response.status).toBe(400)
})

test('readiness is reported in the status code, so load balancers need not read the body', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  api.readiness = { ...api.readiness, ready: false, role: 'follower', appliedIndex: 3, commitIndex: 9 }
  const response = await rawRequest(port, { path: '/health/ready' })
  expect(response.status).toBe(503)
  expect(JSON.parse(response.body)).toEqual({
    ready: false,
    role: 'follower',
    leader: FAKE_PEER_ID,
    applied_index: 3,
    commit_index: 9,
    leader_contact_ms: 0,
    cluster: 'c1',
  })
})

test('the peer status only has diverged peers and under-replicated pins if there are any', async () => {
  const api = fakeApi()
  const { port } = await startServer(api)
  const client = createClient({ host: `127.0.0.1:${port}` })
  expect((await rawRequest(port, { path: '/health/ready' })).body).not.toContain('differs')
  api.readiness = { ...api.readiness, differsFrom: [{ peer: OTHER_PEER, index: 12 }] }
  const response = await rawRequest(port, { path: '/health/ready' })
  expect(JSON.parse(response.body).differs_from).toEqual([{ peer: OTHER_PEER, index: 12 }])
  checkDocumented('ready', response)
  expect(await client.ready()).toEqual(api.readiness)
})
