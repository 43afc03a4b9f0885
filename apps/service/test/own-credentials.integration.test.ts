import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createRestServer, restApiConfig } from '@cluster/rest-api'
import { lockFolder } from '@cluster/runtime/lock'
import { FakeClusterApi, MemoryLogger, NEEDS_LINUX, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import type { Environment } from '../src/config/environment.ts'
import { loadConfig } from '../src/config/load.ts'
import { initFile } from '../src/config/schema.ts'
import { findingLine } from '../src/doctor/finding.ts'
import { checkRunningPeer } from '../src/doctor/running-peer.ts'
import { runStatus, statusJson, statusLine } from '../src/status/run-status.ts'
import { upgradeFindings } from '../src/upgrade/run-check.ts'
import { temporaryFolder } from './folder.ts'

/** Runs the commands against a peer that requires credentials which its service.json does not have. */
async function outputsWith(variables: Environment) {
  const deps = { clock: new VirtualClock(), logger: new MemoryLogger() }
  const settings = { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', basic_auth_credentials: { ada: 'a:b' } }
  const server = createRestServer({ api: new FakeClusterApi(deps), ...deps }, restApiConfig.parse(settings))
  await server.start()
  onTestFinished(() => server.stop())
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'service.json'), JSON.stringify(initFile('kubo')))
  const lock = await lockFolder(folder)
  onTestFinished(() => lock.release())
  const env = { CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: server.addresses[0], ...variables }
  const session = { folder, force: false, logger: deps.logger, env }
  const status: string[] = []
  expect(await runStatus(session, '0s', (facts) => status.push(statusLine(facts), statusJson(facts)))).toBe(0)
  const { findings: doctor } = await checkRunningPeer((await loadConfig(session)).config, undefined, session)
  const upgrade = await Array.fromAsync(upgradeFindings(session))
  return [...status, ...[doctor, upgrade].map((findings) => findings.map(findingLine).join('\n'))]
}

it.each([
  [{}, /requires credentials.*set IPFS_CLUSTER_TOKEN/],
  [{ CLUSTER_CREDENTIALS: 'ada:wrong' }, /refuses the credentials from CLUSTER_CREDENTIALS/],
  [{ IPFS_CLUSTER_TOKEN: 'wrong' }, /refuses the credentials from IPFS_CLUSTER_TOKEN/],
])('with %j, status, doctor and upgrade-check say that they lack credentials', NEEDS_LINUX, async (env, message) => {
  for (const output of await outputsWith(env)) {
    expect(output).toMatch(message)
    expect(output).not.toMatch(/0 of 0|IPFS unknown|wrong/)
  }
})

it('they take credentials from the environment', NEEDS_LINUX, async () => {
  const outputs = await outputsWith({ CLUSTER_CREDENTIALS: 'ada:a:b' })
  expect(outputs[0]).toMatch(/[1-9] peers up/)
  expect(outputs.join()).not.toMatch(/credentials|unauthorized/i)
})
