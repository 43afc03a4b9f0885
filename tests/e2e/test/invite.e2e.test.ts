import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { ADMIN, adminOf, WITH_ADMIN } from '../src/accounts.ts'
import { TestCluster } from '../src/cluster.ts'
import { anonymousStatuses, inShell } from '../src/guide-shell.ts'

it('a peer joins with the line that `peers invite` prints, has the same users, stores pins, and the used token is refused', async () => {
  await using cluster = await TestCluster.create()
  const [first, second, third] = await cluster.newPeers(3, {
    secret: undefined,
    ipfs: 'embedded',
  })
  if (!first || !second || !third) throw new Error('expected three peers')
  await first.init()
  await first.configure(WITH_ADMIN)
  first.start()
  await first.ready()

  const line = await inShell(first, 'ipfs-cluster-ctl peers invite')
  const [, token = ''] = /^ipfs-cluster-service init --join (\S+)\n$/.exec(line) ?? []
  // The node's variables would select the kind of node by themselves.
  const env = Object.fromEntries(Object.entries(second.initEnv).filter(([name]) => !name.includes('_EMBEDDED_')))
  const swarm = second.initEnv.CLUSTER_EMBEDDED_LISTENMULTIADDRESS
  const { stderr } = await second.service(['init', '--join', token], env)
  expect(stderr).toMatch(/uses an embedded IPFS node, like the inviting peer.*\n.* may fill its disk/)
  await second.configure({ 'ipfs_connector.embedded.listen_multiaddress': swarm })
  const { cid } = (await Array.fromAsync(adminOf(first).add('older than the peer')))[0] ?? {}
  second.start()
  await second.ready()
  expect(await anonymousStatuses(second)).toEqual(await anonymousStatuses(first))
  expect((await second.service(['status'])).stdout).toMatch(/[12] peers up/)
  expect(await readFile(join(second.setup.folder, 'service.json'), 'utf8')).toContain(`"${ADMIN.user}": "scrypt1_`)
  expect(await inShell(first, 'ipfs-cluster-ctl peers ls')).toContain(second.id)
  expect(await inShell(second, 'ipfs-cluster-ctl peers invite --list')).toMatch(
    new RegExp(`USED.*\n  > used by ${second.id}`),
  )

  await eventually(async () =>
    expect(await inShell(second, `ipfs-cluster-ctl status --local ${cid}`)).toContain('PINNED'),
  )

  const refused = await third.service(['init', '--join', '-'], third.initEnv, line)
  expect(refused).toMatchObject({ code: 4, stderr: expect.stringContaining(`already been used by ${second.id}`) })
  expect(existsSync(third.setup.folder)).toBe(false)

  await first.stop()
  expect(await inShell(second, `ipfs-cluster-ctl cat ${cid}`)).toBe('older than the peer')

  const { secret } = JSON.parse(await readFile(join(first.setup.folder, 'service.json'), 'utf8')).cluster
  for (const hidden of [token, secret]) expect(first.log + second.log + refused.stderr).not.toContain(hidden)
})
