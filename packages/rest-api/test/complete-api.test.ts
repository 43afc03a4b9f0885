import { type ClusterApi, ClusterError, pinOf } from '@cluster/interface'
import { FAKE_PEER_ID, FakeClusterApi, VirtualClock } from '@cluster/testkit'
import { fastify } from 'fastify'
import { expect, onTestFinished, test } from 'vitest'
import { ACCOUNT_HEADER } from '../src/contract/access.ts'
import { restApi } from '../src/index.ts'
import { pinningService } from '../src/pinning-service/index.ts'
import { withAccounts } from './busy-accounts.ts'

const OLD = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const NEW = 'bafkqabtimvwgy3yk'

/** Its only optional method is `replace`. All of its methods need their `this`. */
const minimalApi = () => new FakeClusterApi({ clock: new VirtualClock() })

function serve(cluster: ClusterApi, plugin = restApi) {
  const app = fastify().register(plugin, { cluster })
  onTestFinished(() => app.close())
  return async (method: 'GET' | 'POST', url: string, more = {}) => {
    const response = await app.inject({ method, url, ...more })
    return { status: response.statusCode, body: response.json() }
  }
}

test.each([
  ['GET', '/backup', 400, 'this peer does not support backups'],
  ['GET', '/sites', 400, 'this peer does not support sites'],
  ['GET', `/content/ipfs/${OLD}?format=tar`, 400, 'this peer does not serve content as tar'],
  ['GET', '/accounts', 409, 'this peer does not support accounts'],
  // The missing method is reported, not the missing body.
  ['POST', '/bulk/edit', 400, 'this peer cannot edit pins'],
  ['POST', '/bulk', 501, 'apply a bulk change'],
  ['POST', '/add/blocks', 404, 'not found'],
] as const)('%s %s is refused without its optional method', async (method, url, status, message) => {
  const response = await serve(minimalApi())(method, url)
  expect(response).toMatchObject({ status, body: { message: expect.stringContaining(message) } })
})

test('a method with a fallback may be absent', async () => {
  const cluster = Object.defineProperty(minimalApi(), 'replace', { value: undefined })
  await cluster.pin(pinOf(OLD))
  expect(await serve(cluster)('GET', `/peers/${FAKE_PEER_ID}/log`)).toEqual({ status: 200, body: [] })
  const replaced = await serve(cluster, pinningService)('POST', `/pins/${OLD}`, { payload: { cid: NEW } })
  expect(replaced.status).toBe(202)
  expect([...cluster.pinset.keys()]).toEqual([OLD, NEW])
})

test('a method that appears later is called, with its `this`', async () => {
  const cluster = minimalApi()
  const send = serve(cluster)
  expect((await send('GET', '/peers/names')).status).toBe(400)
  Object.assign(cluster, {
    peerNames(this: FakeClusterApi) {
      return this.members.map(({ id, peername }) => ({ id, peername, isRemoved: false }))
    },
  })
  expect(await send('GET', '/peers/names')).toMatchObject({ status: 200, body: [{ peername: 'one' }] })
})

test('a starting peer says so before it looks at the arguments', async () => {
  const get = () => {
    throw new ClusterError('STARTING', {})
  }
  const send = serve(Object.defineProperty(minimalApi(), 'recover', { get }))
  expect((await send('POST', '/pins/not-a-cid/recover')).status).toBe(503)
})

test("what an account's view lacks is not taken from the cluster", async () => {
  const cluster = Object.assign(withAccounts(minimalApi()), { operations: async () => [] })
  const view = Object.assign(minimalApi(), { requests: cluster.viewOf().requests })
  const send = serve(Object.assign(cluster, { viewOf: () => view }))
  const { body } = await send('GET', '/history/operations', { headers: { [ACCOUNT_HEADER]: 'admin' } })
  expect(body.message).toBe('this peer does not keep a history')
})
