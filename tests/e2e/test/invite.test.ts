import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cluster/rest-api/client'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'

it('a peer joins with the line that `peers invite` prints, stores pins, and the used token is refused', async () => {
  await using cluster = await TestCluster.create()
  const [first, second, third] = await cluster.newPeers(3, {
    secret: undefined,
    ipfs: 'embedded',
  })
  if (!first || !second || !third) throw new Error('expected three peers')
  await first.init()
  first.start()
  await first.ready()

  const line = await first.ctlOk('peers', 'invite')
  const [, token = ''] = /^ipfs-cluster-service init --join (\S+)\n$/.exec(line) ?? []
  // The variable for the node's port would select the kind of node by itself.
  const { CLUSTER_EMBEDDED_LISTENMULTIADDRESS: swarm, ...env } = second.initEnv
  const { stderr } = await second.service(['init', '--join', token], env)
  expect(stderr).toMatch(/uses an embedded IPFS node, like the inviting peer.*\n.* may fill its disk/)
  await second.configure({ 'ipfs_connector.embedded.listen_multiaddress': swarm })
  const { cid } = (await Array.fromAsync(createClient({ host: first.restUrl }).add('older than the peer')))[0] ?? {}
  second.start()
  await second.ready()
  expect(await first.ctlOk('peers', 'ls')).toContain(second.id)
  expect(await second.ctlOk('peers', 'invite', '--list')).toMatch(new RegExp(`USED.*\n  > used by ${second.id}`))

  await eventually(async () => expect(await second.ctlOk('status', '--local', `${cid}`)).toContain('PINNED'))

  const refused = await third.service(['init', '--join', '-'], third.initEnv, line)
  expect(refused).toMatchObject({ code: 4, stderr: expect.stringContaining(`already been used by ${second.id}`) })
  expect(existsSync(third.setup.folder)).toBe(false)

  await first.stop()
  expect(await second.ctlOk('cat', `${cid}`)).toBe('older than the peer')

  const { secret } = JSON.parse(await readFile(join(first.setup.folder, 'service.json'), 'utf8')).cluster
  for (const hidden of [token, secret]) expect(first.log + second.log + refused.stderr).not.toContain(hidden)
})
