import { readdirSync, truncateSync } from 'node:fs'
import { expect, it } from 'vitest'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'
import { walOf } from '../src/state.ts'

it('a corrupt log can be recovered from by following the error message', async () => {
  await using cluster = await TestCluster.create()
  const [a, b, c] = await cluster.addPeers(3, NO_IPFS)
  if (!a || !b || !c) throw new Error('three peers')
  await cluster.startFixed()
  const cid = cidOf('before the damage')
  await pin(a, cid)
  await b.kill()
  truncateSync(walOf(b.setup.folder), 100)
  b.start()
  expect(await b.exited()).toBe(7)
  expect(b.log).toMatch(/peers rm.*state cleanup.*--join/)
  // Without IPFS, no peer can confirm that it has the pin.
  await a.ctlOk('peers', 'rm', '--force', b.id)
  expect((await b.service(['state', 'cleanup', '--force'])).code).toBe(0)
  const [token = ''] = /join1_\S+/.exec(await c.ctlOk('peers', 'invite')) ?? []
  b.start({ args: ['--join', token] })
  await b.ready()
  await expectPins(b, [cid])
  expect(readdirSync(b.setup.folder)).toContain('raft.old.0')
})
