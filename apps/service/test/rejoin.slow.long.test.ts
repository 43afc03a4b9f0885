import { join } from 'node:path'
import { RaftFolder } from '@cluster/core'
import { RAFT_PROTOCOL } from '@cluster/raft'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { TestPeer } from './running.ts'

it('a peer that was removed while offline rejoins with --bootstrap, and without it exits first', async () => {
  const [a, b, c] = await Promise.all([TestPeer.create(), TestPeer.create(), TestPeer.create()])
  await (await a.start()).ready
  for (const joiner of [b, c]) await (await joiner.start([a.address])).ready
  // Run the scenario twice: while the leader is still trying to tell the peer that it was removed, and after the leader
  // has given up.
  for (const isForgotten of [false, true]) {
    await c.stop()
    const before = a.logged.length
    await a.remove(c)
    if (isForgotten) await eventually(() => a.logged.slice(before).includes('removed peer dropped'))
    await (await c.start([a.address])).ready
  }
  expect(c.logged).not.toContain('peer no longer in peerset')
  expect(c.logged.match(/the old state is in/g)).toHaveLength(2)

  // Without --bootstrap, the peer exits in both cases.
  for (const isForgotten of [false, true]) {
    await c.stop()
    const before = a.logged.length
    await a.remove(c)
    if (isForgotten) await eventually(() => a.logged.slice(before).includes('removed peer dropped'))
    const member = await c.start()
    await expect(member.stopped).rejects.toMatchObject({ code: 'REMOVED' })
    await (await c.start([a.address])).ready
  }
  expect(await c.members()).toHaveLength(3)
})

it('a peer that moves to another cluster is not captured by its old leader, which still lists it', async () => {
  const [a, b, c, d] = await Promise.all([TestPeer.create(), TestPeer.create(), TestPeer.create(), TestPeer.create()])
  for (const initialPeer of [a, d]) await (await initialPeer.start()).ready
  for (const joiner of [b, c]) await (await joiner.start([a.address])).ready
  await Promise.all([c.stop(), d.stop()])
  await new RaftFolder(join(c.folder, 'raft')).replace(1)
  const before = c.logged.length
  const moving = c.start([d.address])
  // Wait until the old leader `a` has connected to `c`, and only then start `d`, the peer that `c` wants to join.
  await eventually(() => c.logged.slice(before).includes(`negotiated protocol ${RAFT_PROTOCOL}`), { timeoutMs: 10_000 })
  await (await d.start()).ready
  await (await moving).ready
  expect(await c.members()).toEqual([c.id, d.id].sort())
})

it('a removed peer that could not reach its --bootstrap target does not wait forever as a member', async () => {
  const [a, b, c] = await Promise.all([TestPeer.create(), TestPeer.create(), TestPeer.create()])
  await (await a.start()).ready
  for (const joiner of [b, c]) await (await joiner.start([a.address])).ready
  await c.stop()
  await a.remove(c)
  await eventually(() => a.logged.includes('removed peer dropped'))
  await a.stop()
  const member = await c.start([a.address])
  await a.start()
  await expect(member.stopped).rejects.toMatchObject({ code: 'JOIN_REFUSED' })
  await (await c.start([a.address])).ready
})
