import { readdir } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

it('with one of three peers dead, a live peer cannot be removed or leave, and the order suggested by the error works', async () => {
  await using cluster = await TestCluster.create()
  const [a, b, dead] = await cluster.addPeers(3, NO_IPFS)
  if (!a || !b || !dead) throw new Error('three peers')
  await b.configure({ 'cluster.leave_on_shutdown': true })
  await cluster.startFixed()
  await dead.kill()
  const order = `peers rm ${dead.id}\`); then remove ${b.id}`

  for (const flags of [['--force'], []]) {
    const { code, stdout, stderr } = await a.ctl('peers', 'rm', ...flags, b.id)
    expect(stdout + stderr).toContain(order)
    expect(code).not.toBe(0)
  }
  const asGo = await fetch(`${a.restUrl}/peers/${b.id}`, { method: 'DELETE' })
  expect({ status: asGo.status, body: await asGo.text() }).toEqual({
    status: 409,
    body: expect.stringContaining(order),
  })

  expect(await b.stop()).toBe(0)
  expect(b.log).toContain(order)
  expect(b.log).toContain('this peer stays a member and keeps its data')
  expect(await readdir(b.setup.folder)).not.toContain('raft.old.0')
  b.start()
  await b.ready()
  const cid = cidOf('after the refusals')
  await pin(a, cid)
  expect(await a.ctlOk('peers', 'admin-state')).not.toContain(b.id)

  await a.ctlOk('peers', 'rm', dead.id)
  await a.ctlOk('peers', 'rm', '--force', b.id)
  expect(await b.exited()).toBe(0)
  await a.ready()
  await expectPins(a, [cid])
  const { stdout } = await b.service(['doctor'])
  expect(stdout).toContain('this peer was removed from its cluster')
  expect(stdout).not.toContain('PASS  majority')

  expect(await a.ctl('peers', 'rm', b.id)).toMatchObject({
    code: 0,
    stderr: `warning: ${b.id} is not a member of this cluster: nothing was removed\n`,
  })
  expect((await fetch(`${a.restUrl}/peers/${b.id}`, { method: 'DELETE' })).status).toBe(204)
})
