import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'

it('a peer joins with the line that `peers invite` prints, and the used token is refused', async () => {
  await using cluster = await TestCluster.create()
  const [first, second, third] = await cluster.newPeers(3, {
    secret: undefined,
    ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' },
  })
  if (!first || !second || !third) throw new Error('expected three peers')
  await first.init()
  first.start()
  await first.ready()

  const line = await first.ctlOk('peers', 'invite')
  const [, token = ''] = /^ipfs-cluster-service init --join (\S+)\n$/.exec(line) ?? []
  await second.init(['--join', token])
  second.start()
  await second.ready()
  expect(await first.ctlOk('peers', 'ls')).toContain(second.id)
  expect(await second.ctlOk('peers', 'invite', '--list')).toMatch(new RegExp(`USED.*\n  > used by ${second.id}`))

  const refused = await third.service(['init', '--join', '-'], third.initEnv, line)
  expect(refused).toMatchObject({ code: 4, stderr: expect.stringContaining(`already been used by ${second.id}`) })
  expect(existsSync(third.setup.folder)).toBe(false)

  const { secret } = JSON.parse(await readFile(join(first.setup.folder, 'service.json'), 'utf8')).cluster
  for (const hidden of [token, secret]) expect(first.log + second.log + refused.stderr).not.toContain(hidden)
})
