import { ClusterError, type PeerId, pinOf } from '@cluster/interface'
import { settle } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { cidOf } from '../support/cids.ts'
import { PEERS, World } from '../support/world.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
const once = { replicationFactorMin: 1, replicationFactorMax: 1 }
const alice = { by: { user: 'alice', address: '10.0.0.7' } }
let world: World
afterEach(() => world.stop())

/** What people see: the lines above debug level. */
const told = (index: number, kind = '') =>
  world
    .peer(index)
    .logger.lines.filter(({ level, text }) => level !== 'debug' && text.startsWith(kind))
    .map(({ text, fields }) => ({ text, ...fields }))

it('each change of the pinset is one line on the peer that was asked, with who asked', async () => {
  world = await World.start(2)
  const { cluster } = world.first
  await cluster.pin(pinOf(a, { name: 'first' }), alice)
  await cluster.pin(pinOf(b, { pinUpdate: a }), { by: { user: undefined, address: '10.0.0.8' } })
  await cluster.unpin(a)
  expect(told(0, 'pinset')).toEqual([
    { text: 'pinset: pin', cid: a, name: 'first', user: 'alice', from: '10.0.0.7' },
    { text: 'pinset: update', cid: b, name: 'first', of: a, from: '10.0.0.8' },
    { text: 'pinset: unpin', cid: a, name: 'first' },
  ])
  expect(told(1, 'pinset')).toEqual([])
})

it('what was refused is no change', async () => {
  world = await World.start(1)
  await expect(world.first.cluster.unpin(a, alice)).rejects.toThrow()
  expect(told(0, 'pinset')).toEqual([])
})

it('what expires says so, on the peer that unpins it', async () => {
  world = await World.start(2)
  const expireAt = BigInt(world.clock.now() + 60_000) * 1_000_000n
  await world.first.cluster.pin(pinOf(a, { expireAt }))
  await world.clock.advance(600_000)
  const lines = [...told(0, 'pinset: unpin'), ...told(1, 'pinset: unpin')]
  expect(lines).toEqual([{ text: 'pinset: unpin', cid: a, why: 'expired' }])
})

it('each outcome is one line on the peer that it happens on', async () => {
  world = await World.start(2)
  const { cluster } = world.first
  await cluster.pin(pinOf(a, { ...once, userAllocations: [PEERS[1]] }))
  await settle()
  await cluster.unpin(a)
  await settle()
  expect(told(0, 'IPFS')).toEqual([])
  expect(told(1, 'IPFS')).toEqual([
    { text: 'IPFS: pinned', cid: a, took: '0s' },
    { text: 'IPFS: unpinned', cid: a },
  ])
})

it('a pin that fails says why once, and when it is pinned after all', async () => {
  world = await World.start(1)
  const { cluster, ipfs } = world.first
  ipfs.failingPins.set(a, new ClusterError('IPFS_FAILED', { why: 'no such block' }))
  await cluster.pin(pinOf(a))
  await world.clock.advance(300_000)
  const failure = { text: 'IPFS: cannot pin, and tries again', cid: a, attempts: 1, in: '10s' }
  expect(told(0, 'IPFS')).toEqual([{ ...failure, err: expect.objectContaining({ message: 'no such block' }) }])
  ipfs.failingPins.clear()
  await world.clock.advance(300_000)
  expect(told(0, 'IPFS').slice(1)).toEqual([{ text: 'IPFS: pinned', cid: a, took: '0s', attempts: expect.any(Number) }])
})

it('who asks for another peer to be added or removed is told, whichever way it comes', async () => {
  world = await World.start(3)
  await world.run(world.first.cluster.peerRemove(PEERS[2], alice))
  await world.first.local.peerAdd(PEERS[2], { from: PEERS[1] })
  await world.run(world.first.local.peerRemove(PEERS[2], { from: PEERS[1] }))
  const change = (text: string, from: PeerId) => ({ text: `peerset: asked to ${text} a peer`, peer: PEERS[2], from })
  expect(told(0, 'peerset')).toEqual([
    { ...change('remove', '10.0.0.7'), user: 'alice' },
    change('add', PEERS[1]),
    change('remove', PEERS[1]),
  ])
})

it('a peer that falls silent is one warning, however many metrics it had, and one line when it is back', async () => {
  world = await World.start(2)
  await world.clock.advance(60_000)
  world.crash(1)
  await world.clock.advance(300_000)
  world.revive(1)
  await world.clock.advance(60_000)
  expect(told(0, 'a peer')).toEqual([
    expect.objectContaining({ text: expect.stringContaining('no metrics lately'), peer: PEERS[1] }),
    { text: 'a peer publishes its metrics again', peer: PEERS[1], after: expect.stringMatching(/^\d+m/) },
  ])
})
