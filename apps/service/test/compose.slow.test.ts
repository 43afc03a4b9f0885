import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'

const compose = parse(readFileSync(new URL('../../../compose.yaml', import.meta.url), 'utf8'), { merge: true })

it('compose.yaml makes an existing Kubo sync its blocks', skipFor(await kuboMissing()), async () => {
  await using kubo = await Kubo.start()
  const connector = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: kubo.api }) })
  onTestFinished(() => connector.stop())
  expect((await connector.inspect()).durability).toMatchObject({ by: 'peer', folder: `${kubo.folder}/blocks` })

  const configs = [{ source: 'kubo-sync', target: expect.stringMatching(/^\/container-init\.d\/.*\.sh$/) }]
  expect(compose.services).toMatchObject({ ipfs0: { configs }, ipfs1: { configs }, ipfs2: { configs } })
  await kubo.kill('SIGTERM')
  const script = compose.configs['kubo-sync'].content.replaceAll('$$', '$')
  execFileSync('sh', ['-ec', script], { env: { ...process.env, IPFS_PATH: kubo.folder } })
  await kubo.restart()
  expect((await connector.inspect()).durability).toEqual({ by: 'kubo' })
})
