import { createHmac } from 'node:crypto'
import { createRestServer, restApiConfig } from '@cluster/rest-api'
import { FakeClusterApi, freePort, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { withHashedPasswords } from '../src/config/shared-settings.ts'
import { checkApiAccess } from '../src/doctor/api-users.ts'
import { generateIdentity, saveIdentity } from '../src/identity.ts'
import { Apis } from '../src/peer/apis.ts'
import { credentialsProblem } from '../src/status/own-client.ts'
import { changed, read } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

const REST_USERS = { 'api.restapi.basic_auth_credentials': { alice: 'secret' } }
const SERVICE_USERS = { 'api.pinsvcapi.basic_auth_credentials': { bob: 'other' } }

/** A peer whose passwords are hashes, as after a token join. */
async function peerWith(users: object) {
  const config = await withHashedPasswords(
    read(
      changed({
        'api.restapi.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${await freePort()}`,
        'api.restapi.dashboard': false,
        'api.pinsvcapi.http_listen_multiaddress': '/ip4/127.0.0.1/tcp/0',
        'api.ipfsproxy.listen_multiaddress': '/ip4/127.0.0.1/tcp/0',
        ipfs_connector: { embedded: {} },
        ...users,
      }),
    ),
  )
  const [folder, identity] = [temporaryFolder(), await generateIdentity()]
  await saveIdentity(folder, identity)
  const deps = { clock: new VirtualClock(), logger: new MemoryLogger() }
  return { config, identity, deps, api: new FakeClusterApi(deps), place: { folder, env: {} } }
}

it.each([REST_USERS, SERVICE_USERS])(
  "with %j, a peer's own commands get in, but not another member's",
  async (users) => {
    const { config, identity, deps, api, place } = await peerWith(users)
    const apis = new Apis({ config, identity, configFolder: '.', ...deps, metrics: undefined, tracing: undefined })
    onTestFinished(() => apis.stop())
    await apis.start(api, [])
    expect(await credentialsProblem(config, place)).toBeUndefined()
    // That member has the same secret and the same hashes, and also tries the password of release 2.0.0.
    const other = await peerWith(users)
    expect((await credentialsProblem(config, other.place))?.text).toContain('the peer refuses the credentials')
  },
)

it('the commands get into a running peer of release 2.0.0', async () => {
  const { config, deps, api, place } = await peerWith(REST_USERS)
  const { http_listen_multiaddress, basic_auth_credentials: hashes } = config.api.restapi ?? expect.unreachable()
  const password = createHmac('sha256', config.cluster.secret ?? '')
    .update(hashes?.alice ?? '')
    .digest('hex')
  const basic_auth_credentials = { ...hashes, 'ipfs-cluster-service': password }
  const server = createRestServer(
    { api, ...deps },
    restApiConfig.parse({ http_listen_multiaddress, basic_auth_credentials }),
  )
  await server.start()
  onTestFinished(() => server.stop())
  expect(await credentialsProblem(config, place)).toBeUndefined()
})

it.each([
  [REST_USERS, undefined],
  [SERVICE_USERS, 'the REST API has none'],
  [{ ...REST_USERS, 'cluster.allow_anonymous': true }, 'without credentials on api.pinsvcapi, api.ipfsproxy'],
])('with %j, doctor warns: %s', (settings, text) => {
  const warnings = checkApiAccess(read(changed(settings))).map((finding) => finding.text)
  expect(warnings).toEqual(text === undefined ? [] : [expect.stringContaining(text)])
})
