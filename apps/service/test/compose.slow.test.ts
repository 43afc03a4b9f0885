import { execFile, execFileSync } from 'node:child_process'
import { readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { freePort, guardVariables, Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { applyEnvironment } from '../src/config/environment.ts'
import { TestPeer } from './running.ts'

const compose = parse(readFileSync(new URL('../../../compose.yaml', import.meta.url), 'utf8'), { merge: true })

it(
  'compose.yaml makes an existing Kubo sync its blocks, from its next start',
  skipFor(await kuboMissing()),
  async () => {
    await using kubo = await Kubo.start()
    const connector = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: kubo.api }) })
    onTestFinished(() => connector.stop())
    expect((await connector.inspect()).durability).toMatchObject({ by: 'peer', folder: `${kubo.folder}/blocks` })

    const configs = [{ source: 'kubo-sync', target: expect.stringMatching(/^\/container-init\.d\/.*\.sh$/) }]
    expect(compose.services).toMatchObject({ ipfs0: { configs }, ipfs1: { configs }, ipfs2: { configs } })
    const script = compose.configs['kubo-sync'].content.replaceAll('$$', '$')
    execFileSync('sh', ['-ec', script], { env: { ...process.env, IPFS_PATH: kubo.folder } })
    expect((await connector.inspect()).durability).toMatchObject({ by: 'peer', mayNeedRestart: true })
    // Without its blocks, the repository looks like one that this process cannot reach.
    const [blocks, hidden] = [join(kubo.folder, 'blocks'), join(kubo.folder, 'hidden')]
    const config = readFileSync(join(kubo.folder, 'config'), 'utf8')
    renameSync(blocks, hidden)
    expect((await connector.inspect()).durability).toEqual({ by: 'nobody', mayNeedRestart: true })
    expect(readFileSync(join(kubo.folder, 'config'), 'utf8')).toBe(config)
    renameSync(hidden, blocks)

    await kubo.kill('SIGTERM')
    await kubo.restart()
    expect((await connector.inspect()).durability).toEqual({ by: 'kubo' })
  },
)

it.each(['cluster0', 'cluster1', 'cluster2'])('%s of compose.yaml does not start without a login', (name) => {
  const { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS, CLUSTER_CREDENTIALS } = compose.services[name].environment
  for (const value of [CLUSTER_RESTAPI_BASICAUTHCREDENTIALS, CLUSTER_CREDENTIALS])
    expect(value).toMatch(/^\$\{CLUSTER_CREDENTIALS:\?[^}]+\}$/)
})

it('ipfs-cluster-ctl needs no flags in a container of compose.yaml, whose API requires the login', async () => {
  const port = await freePort()
  const env = Object.fromEntries(
    Object.entries<string>(compose.services.cluster1.environment)
      .filter(([name]) => /CREDENTIALS$|^IPFS_CLUSTER_HOST$/.test(name))
      .map(([name, value]) => [name, value.replace(/^\$\{.*/, 'admin:secret').replace(':9094', `:${port}`)]),
  )
  const peer = await TestPeer.create()
  const file = { api: { restapi: { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${port}` } } }
  applyEnvironment(file, env)
  Object.assign(peer.settings, file)
  await peer.start()
  const { stdout } = await promisify(execFile)(
    join(import.meta.dirname, '../../ctl/bin/ipfs-cluster-ctl'),
    ['peers', 'ls'],
    {
      env: { ...guardVariables(), PATH: process.env.PATH, HOME: peer.folder, ...env },
    },
  )
  expect([stdout, (await fetch(`http://127.0.0.1:${port}/id`)).status]).toEqual([expect.stringContaining(peer.id), 401])
})
