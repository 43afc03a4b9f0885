import { FakeClusterApi, freePort, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { generateIdentity } from '../src/identity.ts'
import { Apis } from '../src/peer/apis.ts'
import { changed, read } from './config/golden-file.ts'

const USERS = { 'api.restapi.basic_auth_credentials': { alice: 'secret' } }
const SERVICE_USERS = { 'api.pinsvcapi.basic_auth_credentials': { bob: 'other' } }
const OPEN = { 'cluster.allow_anonymous': true }
const STRANGER = { 'x-forwarded-for': '192.0.2.1' }

/** `statuses` are those of the REST API, the pinning service and the proxy. */
async function startApis(settings: object) {
  const ports = [await freePort(), await freePort(), await freePort()]
  const configWith = (changes: object) =>
    read(
      changed({
        'api.restapi.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[0]}`,
        'api.restapi.dashboard': false,
        'api.pinsvcapi.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[1]}`,
        'api.ipfsproxy.listen_multiaddress': `/ip4/127.0.0.1/tcp/${ports[2]}`,
        ipfs_connector: { embedded: {} },
        ...changes,
      }),
    )
  const clock = new VirtualClock()
  const deps = { configFolder: '.', clock, logger: new MemoryLogger(), metrics: undefined, tracing: undefined }
  const apis = new Apis({ config: configWith(settings), identity: await generateIdentity(), ...deps })
  onTestFinished(() => apis.stop())
  await apis.start(new FakeClusterApi({ clock }), [])
  const statuses = (headers: Record<string, string> = {}) =>
    Promise.all(
      ['id', 'pins', 'api/v0/pin/ls'].map(async (path, n) => {
        const response = await fetch(`http://127.0.0.1:${ports[n]}/${path}`, { headers })
        await response.bytes()
        return response.status
      }),
    )
  return { statuses, reload: (changes: object) => apis.configure(configWith(changes)) }
}

test.each([
  [{}, undefined, [403, 403, 403]],
  [OPEN, undefined, [200, 200, 200]],
  [USERS, undefined, [401, 401, 401]],
  [USERS, 'alice:secret', [200, 200, 200]],
  [{ ...USERS, ...OPEN }, undefined, [401, 200, 200]],
  [{ ...SERVICE_USERS, ...OPEN }, undefined, [200, 401, 200]],
  [{ ...USERS, ...SERVICE_USERS }, 'alice:secret', [200, 401, 200]],
  [SERVICE_USERS, 'bob:other', [401, 200, 401]],
])('with %j, a stranger with the login %s gets %j from the three APIs', async (settings, login, expected) => {
  const { statuses } = await startApis(settings)
  expect(await statuses({ ...STRANGER, ...(login && { authorization: `Basic ${btoa(login)}` }) })).toEqual(expected)
})

test.each([USERS, SERVICE_USERS])("%j closes all APIs to the peer's own user, from reload to reload", async (users) => {
  const { statuses, reload } = await startApis(users)
  expect(await statuses()).toEqual([401, 401, 401])
  await reload({})
  expect(await statuses()).toEqual([200, 200, 200])
  await reload(users)
  expect(await statuses()).toEqual([401, 401, 401])
})
