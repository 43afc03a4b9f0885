import type { ClusterApi } from '@cluster/interface'
import { ACCOUNT_HEADER } from '@cluster/interface/api'
import { FAKE_PEER_ID, FakeClusterApi, VirtualClock } from '@cluster/testkit'
import { fastify } from 'fastify'
import { expect, onTestFinished, test } from 'vitest'
import { restApi } from '../src/index.ts'
import { viewOfFake, withAccounts } from './busy-accounts.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

/** It has little more than Go's operations. All of its methods need their `this`. */
const minimalApi = () => new FakeClusterApi({ clock: new VirtualClock() })

function serve(cluster: Partial<ClusterApi>) {
  const app = fastify().register(restApi, { cluster })
  onTestFinished(() => app.close())
  return async (method: 'GET' | 'POST', url: string, more = {}) => {
    const response = await app.inject({ method, url, ...more })
    return { status: response.statusCode, body: response.json() }
  }
}

test.each([
  ['GET', '/backup', 'backup'],
  ['GET', '/sites', 'sites.list'],
  ['GET', `/content/ipfs/${CID}?format=tar`, 'dagAt'],
  ['GET', '/accounts', 'accounts.list'],
  ['GET', `/peers/${FAKE_PEER_ID}/config`, 'peerConfig'],
  ['POST', '/moves/pause', 'movesPause'],
  ['POST', '/bulk', 'bulk'],
] as const)('%s %s is refused with the name of its missing handler', async (method, url, handler) => {
  const response = await serve(minimalApi())(method, url)
  expect(response).toMatchObject({ status: 501, body: { message: `this program does not implement ${handler}` } })
})

test('a method that appears later is called, with its `this`', async () => {
  const cluster = minimalApi()
  const send = serve(cluster)
  expect((await send('GET', '/peers/names')).status).toBe(501)
  Object.assign(cluster, {
    peerNames(this: FakeClusterApi) {
      return this.members.map(({ id, peername }) => ({ id, peername, isRemoved: false }))
    },
  })
  expect(await send('GET', '/peers/names')).toMatchObject({ status: 200, body: [{ peername: 'one' }] })
})

test("what an account's view lacks is not taken from the cluster", async () => {
  const cluster = Object.assign(withAccounts(minimalApi()), { operations: async () => [] })
  const view = Object.assign(minimalApi(), { requests: cluster.viewOf().requests })
  const send = serve(Object.assign(cluster, { viewOf: () => viewOfFake(view) }))
  const { body } = await send('GET', '/history/operations', { headers: { [ACCOUNT_HEADER]: 'admin' } })
  expect(body.message).toBe('this program does not implement operations')
})
