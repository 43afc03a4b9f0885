import { type NamedPeer, pinOf } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES, withRefusals } from '@cluster/interface/api'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { createRestClient, type Transport } from '../src/client/index.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const GARAGE = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
const OTHER = '12D3KooWPwrYNjHRyGCwjCYdNQBrxULAZxCcrAgDE2VJZxnPcVbP'
const KNOWN: readonly NamedPeer[] = [
  { id: GARAGE, peername: 'garage', isRemoved: false },
  { id: OTHER, peername: '11', isRemoved: false },
]

async function setUp(known = KNOWN, more: object = {}) {
  const api = Object.assign(fakeApi(), { peerNames: vi.fn(() => known) }, more)
  const { url } = await startServer(api)
  const send = async (method: string, path: string, init: RequestInit = {}) => {
    const response = await fetch(`${url}${path}`, { method, ...init })
    return { status: response.status, text: await response.text() }
  }
  return { api, send }
}

const PEER_ROUTES = Object.values<Route>(ROUTES).filter(({ path }) => path.includes(':peer'))

it.each(PEER_ROUTES)('$method $path takes a name or a prefix, and refuses an ambiguous one', async (route) => {
  const seen = new Set<string>()
  const record = async (peer: string) => void seen.add(peer)
  async function* stream(peer: string) {
    seen.add(peer)
    yield []
  }
  const { send } = await setUp(KNOWN, {
    peerRemove: record,
    peerUndrain: record,
    peerMaintenance: record,
    peerCheck: record,
    peerLog: record,
    peerConfig: record,
    peerRemoval: stream,
    peerDrain: stream,
  })
  const sendFor = (peer: string) => send(route.method, route.path.replace(':peer', peer))
  expect(await sendFor('12D3KooWPw')).toEqual({ status: 400, text: expect.stringMatching(`${GARAGE}.*${OTHER}`) })
  expect(await sendFor('shed')).toEqual({ status: 400, text: expect.stringContaining('error decoding Peer ID: no') })
  expect(seen.size).toBe(0)
  for (const peer of ['garage', '12D3KooWPwrYNjH', '11', FAKE_PEER_ID]) await sendFor(peer)
  expect([...seen]).toEqual([GARAGE, OTHER, FAKE_PEER_ID])
})

it('checks all peers of a list, also by name or in repeated parameters, and refuses an incomplete list', async () => {
  const verdict = { isSafe: true, reasons: [], pins: { count: 0, examples: [] } }
  const { send } = await setUp(KNOWN, {
    peersCheck: async (peers: string[]) => ({ peers, stop: verdict, wipe: verdict }),
  })
  for (const query of ['peers=garage,11', `peers=garage&peers=${OTHER}`])
    expect(JSON.parse((await send('GET', `/peers/check?${query}`)).text).peers).toEqual([GARAGE, OTHER])
  for (const query of ['', 'peers=', 'peers=garage,', 'peers=garage,shed', 'peers=garage&other=11'])
    expect((await send('GET', `/peers/check?${query}`)).status).toBe(400)
})

it('refuses to remove the successor of a removed peer by their name', async () => {
  const { send } = await setUp([...KNOWN, { id: FAKE_PEER_ID, peername: 'garage', isRemoved: true }])
  expect((await send('DELETE', '/peers/garage')).text).toContain('may mean several peers')
  expect((await send('POST', '/peers/garage/remove')).text).toContain('may mean several peers')
})

it('takes names in the allocations of a query, a body, an upload and a bulk line', async () => {
  const seen: unknown[] = []
  const { api, send } = await setUp(KNOWN, {
    async *bulk(lines: AsyncIterable<{ pin: { userAllocations: unknown } }>) {
      for await (const line of lines) seen.push(line.pin.userAllocations)
      yield []
    },
  })
  const [pin, add] = [vi.spyOn(api, 'pin'), vi.spyOn(api, 'add')]
  await send('POST', `/pins/${CID}?allocations=garage,${OTHER}`)
  await send('POST', `/pins/${CID}`, { body: '{"user_allocations":["garage","11"]}' })
  const body = new FormData()
  body.append('file', new Blob(['x']), 'x')
  await send('POST', '/add?user-allocations=garage,11', { body })
  const line = JSON.stringify({ type: 'pin', cid: CID, user_allocations: ['garage', '11'] })
  await send('POST', '/bulk', { body: `${line}\n{"type":"end","changes":1}\n` })
  seen.push(...pin.mock.calls.slice(0, 2).map(([sent]) => sent.userAllocations), add.mock.calls[0]?.[1].userAllocations)
  expect(seen).toEqual(Array(4).fill([GARAGE, OTHER]))
})

it('refuses an unknown name among the allocations, unless Go would have accepted the list', async () => {
  const { send } = await setUp()
  const statusOf = async (list: string) => (await send('POST', `/pins/${CID}?user-allocations=${list}`)).status
  expect(await statusOf('garage,shed')).toBe(400)
  expect(await statusOf(`${GARAGE},12D3KooWPw`)).toBe(400)
  expect(await statusOf(`${GARAGE},shed`)).toBe(200)
})

it('selects pins by the name of their holder', async () => {
  const { api, send } = await setUp()
  const pin = { ...pinOf(CID, { replicationFactorMin: 1, replicationFactorMax: 1 }), allocations: [GARAGE] }
  vi.spyOn(api, 'pins').mockImplementation(async function* () {
    yield [pin]
  })
  expect((await send('GET', '/allocations?holder=garage')).text).toContain(CID)
  expect((await send('GET', '/allocations?holder=11')).status).toBe(204)
  expect((await send('GET', '/pins?holder=shed')).text).toContain('parameter holder invalid: no peer has the name')
})

it('looks up no name for an account', async () => {
  const { api, send } = await setUp(KNOWN, { viewOf: () => withRefusals(fakeApi()) })
  const headers = { 'x-cluster-account': 'friend' }
  for (const peer of ['garage', '12D3KooWPw'])
    for (const [method, path] of [
      ['GET', `/allocations?holder=${peer}`],
      ['POST', `/pins/${CID}?user-allocations=${peer}`],
    ] as const)
      expect((await send(method, path, { headers })).status).toBe(400)
  expect((await send('GET', '/peers/names', { headers })).status).toBe(403)
  expect(api.peerNames).not.toHaveBeenCalled()
})

/** Makes every call that takes allocations, and returns the requests and errors. Only `/peers/names` may succeed. */
async function sentWithName(names: string | undefined) {
  const sent: string[] = []
  const transport: Transport = async ({ path }) => {
    const text = path === '/peers/names' ? names : undefined
    if (path.includes('user-allocations')) sent.push(path)
    const body = (async function* () {
      yield new TextEncoder().encode(text ?? '')
    })()
    return { status: text === undefined ? 404 : 200, header: () => undefined, trailer: () => [], body }
  }
  const client = createRestClient({ transport })
  const options = { userAllocations: [OTHER, 'garage'] }
  const path = `/ipfs/${CID}`
  const results = await Promise.allSettled([
    client.pin(CID, options),
    client.pinPath(path, options),
    client.pinDryRun(CID, options),
    client.pinPathDryRun(path, options),
    Array.fromAsync(client.add([], options)),
    Array.fromAsync(client.addCar((async function* () {})(), options)),
    Array.fromAsync(client.bulk([{ type: 'pin', pin: pinOf(CID, options) }])),
    Array.fromAsync(client.bulk([{ type: 'pin', path, options }])),
  ])
  return { sent, errors: results.map((result) => result.status === 'rejected' && String(result.reason)) }
}

it('the client sends only full IDs as allocations', async () => {
  const { sent } = await sentWithName(ROUTES.peerNames.answer.codec.encode(KNOWN))
  expect(sent).toEqual(Array(8).fill(expect.stringContaining(`user-allocations=${OTHER}%2C${GARAGE}`)))
})

it('the client sends no name to a peer that would ignore it', async () => {
  expect(await sentWithName(undefined)).toEqual({
    sent: [],
    errors: Array(8).fill(expect.stringContaining('Use the full ID')),
  })
})
