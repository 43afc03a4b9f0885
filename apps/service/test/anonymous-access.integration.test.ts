import { FakeClusterApi, freePort, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { Apis } from '../src/peer/apis.ts'
import { changed, read } from './config/golden-file.ts'

const USERS = { 'api.restapi.basic_auth_credentials': { alice: 'secret' } }
const OPEN = { 'cluster.allow_anonymous': true }

test.each([
  [{}, undefined, [403, 403, 403]],
  [OPEN, undefined, [200, 200, 200]],
  [USERS, undefined, [401, 403, 403]],
  [USERS, 'alice:secret', [200, 200, 200]],
  [{ ...USERS, ...OPEN }, undefined, [401, 200, 200]],
  [{ ...USERS, 'api.pinsvcapi.basic_auth_credentials': { bob: 'other' } }, 'alice:secret', [200, 401, 200]],
])('with %j, a stranger with the login %s gets %j from the three APIs', async (settings, login, expected) => {
  const ports = [await freePort(), await freePort(), await freePort()]
  const config = read(
    changed({
      'api.restapi.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[0]}`,
      'api.restapi.dashboard': false,
      'api.pinsvcapi.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[1]}`,
      'api.ipfsproxy.listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[2]}`,
      ipfs_connector: { embedded: {} },
      ...settings,
    }),
  )
  const clock = new VirtualClock()
  const logger = new MemoryLogger()
  const apis = new Apis({ config, configFolder: '.', clock, logger, metrics: undefined, tracing: undefined })
  onTestFinished(() => apis.stop())
  await apis.start(new FakeClusterApi({ clock }), [])
  const headers = { 'x-forwarded-for': '192.0.2.1', ...(login && { authorization: `Basic ${btoa(login)}` }) }
  const statuses = ['id', 'pins', 'api/v0/pin/ls'].map(async (path, n) => {
    const response = await fetch(`http://127.0.0.1:${ports[n]}/${path}`, { headers })
    await response.bytes()
    return response.status
  })
  expect(await Promise.all(statuses)).toEqual(expected)
})
