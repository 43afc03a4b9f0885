import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createRestServer, restApiConfig } from '@cluster/rest-api'
import { lockFolder } from '@cluster/runtime/lock'
import { FakeClusterApi, MemoryLogger, needs, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { initFile } from '../src/config/schema.ts'
import { generateIdentity, saveIdentity } from '../src/identity.ts'
import { runStatus } from '../src/status/run-status.ts'
import { temporaryFolder } from './folder.ts'

it(
  'status does not report a stopped peer as ready because another peer has its port',
  needs('/proc/locks', process.platform === 'linux'),
  async () => {
    const deps = { clock: new VirtualClock(), logger: new MemoryLogger() }
    const api = new FakeClusterApi(deps)
    const config = restApiConfig.parse({ http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' })
    const server = createRestServer({ api, ...deps }, config)
    await server.start()
    onTestFinished(() => server.stop())
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'service.json'), JSON.stringify(initFile('kubo')))
    await saveIdentity(folder, await generateIdentity())
    const address = { CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: server.addresses[0], CLUSTER_SECRET: 'ab'.repeat(32) }
    const status = (env = {}) =>
      runStatus({ folder, force: false, logger: deps.logger, env: { ...address, ...env } }, '0s', () => {})

    await expect(status()).rejects.toThrow(`another peer answers there: ${api.self.id}`)
    await expect(status()).rejects.toMatchObject({ fix: expect.stringContaining('--config') })
    expect(await status({ CLUSTER_ID: api.self.id })).toBe(0)
    const lock = await lockFolder(folder)
    onTestFinished(() => lock.release())
    expect(await status()).toBe(0)
  },
)
