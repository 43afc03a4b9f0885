import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

const LOG_IS_MISSING = 'lists this peer as a member, but its log is missing'
const stopAll = (peers: readonly LibraryPeer[]) => Promise.all(peers.map((peer) => peer.stop()))

it.each(['loses its folder', 'has no folder'])(
  'an initial peer that %s waits for the peer with its acknowledged pin',
  async (how) => {
    const [a, b, c] = await Promise.all([LibraryPeer.create(), LibraryPeer.create(), LibraryPeer.create()])
    if (how === 'has no folder') b.options = {}
    for (const peer of [a, b, c]) peer.options = { ...peer.options, initPeerset: [a.address, b.address, c.address] }
    await Promise.all([a.start(), b.start(), c.start()])
    await c.stop()
    await a.pin('acknowledged')
    await stopAll([a, b])
    b.wipe()

    const early = Promise.all([b.start(), c.start()])
    await eventually(() => b.logged.includes(LOG_IS_MISSING))
    expect([b.isReady, c.isReady]).toEqual([false, false])
    await Promise.all([a.start(), early])
    await b.pin('later')
    for (const peer of [a, b, c]) expect(await peer.names()).toEqual(['acknowledged', 'later'])
  },
)

it('two peers that lost their raft directories never bootstrap while the third is down', async () => {
  const [a, b, c] = await LibraryPeer.three()
  await a.pin('acknowledged')
  await stopAll([a, b, c])
  for (const peer of [a, b]) peer.wipe('raft')
  // After a third of `waitForLeaderMs`, peers that never had a log would bootstrap with a majority.
  const options = { bootstrapTimeoutMs: 3_000, settings: { waitForLeaderMs: 300 } }
  for (const start of await Promise.allSettled([a.start(options), b.start(options)]))
    expect(start).toMatchObject({ status: 'rejected', reason: { code: 'NO_LEADER' } })
})

it('when two of three peers lose their folders, none becomes ready, and the third says what to do', async () => {
  const peers = await LibraryPeer.three()
  const [a, b, c] = peers
  await c.pin('acknowledged')
  await stopAll(peers)
  for (const peer of [a, b]) peer.wipe()
  const starts = Promise.allSettled([c.start(), a.start(), b.start()])
  await eventually(() => c.logged.includes('state recover --readmit'), { timeoutMs: 40_000 })
  await stopAll(peers)
  for (const start of await starts) expect(start).toMatchObject({ reason: { message: 'stopped by the test' } })
})

it('a peer joins through `bootstrap`, and rejoins without it after it has lost its raft directory', async () => {
  const [a, b, c] = await Promise.all([LibraryPeer.create(), LibraryPeer.create(), LibraryPeer.create()])
  await a.start()
  for (const joiner of [b, c]) await joiner.start({ bootstrap: [a.address] })
  await a.pin('acknowledged')
  await c.stop()
  c.wipe('raft')
  await c.start()
  expect(await c.names()).toEqual(['acknowledged'])
  expect(c.running.session.peers.voters()).toHaveLength(3)

  await stopAll([a, b, c])
  c.wipe('raft')
  await expect(c.start({ bootstrapTimeoutMs: 1_000 })).rejects.toMatchObject({ code: 'LOG_MISSING' })
})

it('the peer that the others joined rejoins them after it has lost its raft directory', async () => {
  const [a, b, c] = await Promise.all([LibraryPeer.create(), LibraryPeer.create(), LibraryPeer.create()])
  await a.start()
  for (const joiner of [b, c]) await joiner.start({ bootstrap: [a.address] })
  await a.pin('acknowledged')
  await a.stop()
  a.wipe('raft')
  await a.start()
  await a.pin('later')
  for (const peer of [a, b, c]) expect(await peer.names()).toEqual(['acknowledged', 'later'])
})

it('a removed peer stops, keeps its data as a backup, and does not bootstrap a cluster of its own', async () => {
  const [a, , c] = await LibraryPeer.three()
  await a.pin('kept')
  await a.running.cluster.peerRemove(c.id)
  await c.running.stopped
  expect(existsSync(join(c.folder, 'raft.old.0', 'wal'))).toBe(true)
  await expect(c.start()).rejects.toMatchObject({ code: 'REMOVED' })

  const back = c.start({ initPeerset: [] })
  await eventually(async () => void (await a.running.cluster.peerAdd(c.id)))
  await back
  expect(await c.names()).toEqual(['kept'])
})
