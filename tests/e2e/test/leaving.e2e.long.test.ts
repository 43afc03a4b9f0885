import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { allocationsOf, expectMetrics, gatedCluster, type Member, membersOf } from '../src/gated-cluster.ts'
import type { Peer } from '../src/peer.ts'

const FILES = ['one', 'two', 'three']
const withFakes = (count: number) => gatedCluster(count, () => FakeKubo.start())

/** Returns the CIDs that none of these members holds. */
const missingIn = (members: readonly Member<FakeKubo>[], cids: readonly string[]): string[] =>
  cids.filter((cid) => !members.some(({ kubo: { repo } }) => repo.pins.has(cid) && repo.lacks(cid) === undefined))

const leaderOf = async (peer: Peer): Promise<string> =>
  JSON.parse(await (await fetch(`${peer.restUrl}/health/ready`)).text()).leader

it('a removal completes exactly once despite Ctrl-C, a restart and a leader change', async () => {
  const { cluster, member, addFiles, start } = await withFakes(3)
  const [asked, other, leaving] = [member(0), member(1), member(2)]
  const { peers } = cluster
  await start()
  const cids = await addFiles(FILES, leaving)
  for (const { gate } of [asked, other]) gate.close()
  const removal = asked.peer.startCtl('peers', 'rm', leaving.peer.id)
  await within(20_000, peers, async () => expect(asked.gate.held + other.gate.held).toBeGreaterThan(0))
  await removal.interrupt()

  await asked.peer.kill()
  asked.peer.start()
  await asked.peer.ready()
  const leaderId = await leaderOf(asked.peer)
  const leader = peers.find(({ id }) => id === leaderId)
  const follower = peers.find(({ id }) => id !== leaderId)
  if (leader === undefined || follower === undefined) throw new Error(`${leaderId} is not a member`)
  await leader.kill()
  const followers = peers.filter((peer) => peer !== leader).map(({ id }) => id)
  await within(20_000, peers, async () => expect(followers).toContain(await leaderOf(follower)))
  leader.start()
  await leader.ready()
  for (const peer of peers) expect(await peer.ctlOk('peers', 'admin-state')).toContain(`${leaving.peer.id} | leaving`)
  expect(missingIn([leaving], cids)).toEqual([])

  for (const { gate } of [asked, other]) gate.open()
  expect(await leaving.peer.exited()).toBe(0)
  expect(missingIn([asked, other], cids)).toEqual([])
  await within(5_000, peers, async () => expect(await membersOf(asked.peer)).not.toContain(leaving.peer.id))

  // The removed peer rejoins as an active member, and can then be drained without being removed again.
  leaving.peer.start({ args: ['--bootstrap', asked.peer.address] })
  await leaving.peer.ready()
  for (const peer of peers) await within(20_000, peers, () => expectMetrics(peer, peers))
  for (const peer of peers) expect(await peer.ctlOk('peers', 'admin-state')).not.toContain(leaving.peer.id)
  await addFiles(['after its return'], leaving)
  await asked.peer.ctlOk('peers', 'drain', leaving.peer.id)
  expect(await asked.peer.ctlOk('peers', 'admin-state')).toContain(`${leaving.peer.id} | drained`)
  expect(await membersOf(asked.peer)).toContain(leaving.peer.id)
  expect(leaving.peer.running).toBe(true)
})

it('a move without enough space reports its pins and the reason, and waits; --force warns about the loss', async () => {
  const { cluster, member, addFiles, start } = await withFakes(2)
  const [full, leaving] = [member(0), member(1)]
  await start()
  const [fitting = '', ...large] = await addFiles(FILES, leaving)
  for (const cid of large) full.kubo.contents.set(cid, { type: 'broken', message: 'write: no space left on device' })

  const removal = full.peer.startCtl('peers', 'rm', leaving.peer.id)
  await within(15_000, cluster.peers, async () => {
    const notice = removal.stderr.slice(removal.stderr.lastIndexOf('stuck:'))
    expect(notice).toContain('2 pins cannot move')
    for (const cid of large) expect(notice).toMatch(new RegExp(`${cid}.*(space|room)`))
    expect(missingIn([full], [fitting])).toEqual([])
  })
  // Wait until the leaving peer has unpinned the one pin that fits on the other peer. Until then, the new replica may
  // be unconfirmed, and the --force warning would count that pin as at risk too.
  await within(45_000, cluster.peers, async () => expect(missingIn([leaving], [fitting])).toEqual([fitting]))
  expect(removal.isRunning).toBe(true)
  expect(missingIn([leaving], large)).toEqual([])
  expect(await membersOf(full.peer)).toContain(leaving.peer.id)
  await removal.interrupt()

  const forced = await full.peer.ctl('peers', 'rm', '--force', leaving.peer.id)
  expect(forced.code).toBe(0)
  expect(forced.stderr).toMatch(/^WARNING: 2 pins may lose their last replica/m)
  for (const cid of large) expect(forced.stderr).toContain(cid)
  expect(await membersOf(full.peer)).toEqual([full.peer.id])
})

it('the upkeep.json of the previous release still drains a peer, and keeps another in maintenance', async () => {
  const { cluster, member, addFiles, start } = await withFakes(2)
  const [kept, drained] = [member(0), member(1)]
  const { peers } = cluster
  await start()
  const cids = await addFiles(FILES, drained)
  await Promise.all(peers.map((peer) => peer.stop()))
  const saidAt = Date.now()
  const text =
    `{"format":1,"notes":[{"peer":"${drained.peer.id}","what":"drain","until":9007199254740991,"saidAt":${saidAt}},` +
    `{"peer":"${kept.peer.id}","what":"maintenance","until":${saidAt + 3_600_000},"saidAt":${saidAt}}]}\n`
  for (const peer of peers) await writeFile(join(peer.setup.folder, 'raft', 'upkeep.json'), text)
  for (const peer of peers) peer.start()
  await Promise.all(peers.map((peer) => peer.ready()))

  const notes = await kept.peer.ctlOk('peers', 'admin-state')
  expect(notes).toContain(`${drained.peer.id} | drained`)
  expect(notes).toContain(`${kept.peer.id} | in maintenance until`)
  // The drain was interrupted before it moved anything. It resumes automatically.
  await within(20_000, peers, async () => {
    for (const cid of cids) expect(await allocationsOf(kept.peer, cid)).toEqual([kept.peer.id])
    expect(missingIn([kept], cids)).toEqual([])
  })
  expect(await membersOf(kept.peer)).toContain(drained.peer.id)
  await kept.peer.ctlOk('peers', 'drain', '--undo', drained.peer.id)
  expect(await kept.peer.ctlOk('peers', 'admin-state')).not.toContain(drained.peer.id)
})
