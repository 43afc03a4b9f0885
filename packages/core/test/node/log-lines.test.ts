import { ClusterError, type PeerId, pinOf } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
const once = { replicationFactorMin: 1, replicationFactorMax: 1 }
const alice = { by: { user: 'alice', address: '10.0.0.7' } }
let world: World
afterEach(() => world.stop())

/** Returns the log lines above debug level. */
const logged = (index: number, kind = '') =>
  world
    .peer(index)
    .logger.lines.filter(({ level, text }) => level !== 'debug' && text.startsWith(kind))
    .map(({ text, fields }) => ({ text, ...fields }))

it('logs each pinset change once, with the requester, on the peer that received the request', async () => {
  world = await World.start(2)
  const { cluster } = world.first
  await cluster.pin(pinOf(a, { name: 'first' }), alice)
  await cluster.pin(pinOf(b, { pinUpdate: a }), { by: { user: undefined, address: '10.0.0.8' } })
  await cluster.unpin(a)
  expect(logged(0, 'pinset')).toEqual([
    { text: 'pinset: pin', cid: a, name: 'first', user: 'alice', from: '10.0.0.7' },
    { text: 'pinset: update', cid: b, name: 'first', of: a, from: '10.0.0.8' },
    { text: 'pinset: unpin', cid: a, name: 'first' },
  ])
  expect(logged(1, 'pinset')).toEqual([])
})

it('does not log a rejected request as a change', async () => {
  world = await World.start(1)
  await expect(world.first.cluster.unpin(a, alice)).rejects.toThrow()
  expect(logged(0, 'pinset')).toEqual([])
})

it('logs an expiry on the peer that unpins it', async () => {
  world = await World.start(2)
  const expireAt = BigInt(world.clock.now() + 60_000) * 1_000_000n
  await world.first.cluster.pin(pinOf(a, { expireAt }))
  await world.clock.advance(600_000)
  const lines = [...logged(0, 'pinset: unpin'), ...logged(1, 'pinset: unpin')]
  expect(lines).toEqual([{ text: 'pinset: unpin', cid: a, why: 'expired' }])
})

it('logs each outcome once, on the peer where it happens', async () => {
  world = await World.start(2)
  const { cluster } = world.first
  await cluster.pin(pinOf(a, { ...once, userAllocations: [PEERS[1]] }))
  await settle()
  await cluster.unpin(a)
  await settle()
  expect(logged(0, 'IPFS')).toEqual([])
  expect(logged(1, 'IPFS')).toEqual([
    { text: 'IPFS: pinned', cid: a, took: '0s' },
    { text: 'IPFS: unpinned', cid: a },
  ])
})

it('logs the cause of a failed pin once, and again when it finally succeeds', async () => {
  world = await World.start(1)
  const { cluster, ipfs } = world.first
  ipfs.failingPins.set(a, new ClusterError('IPFS_FAILED', { why: 'no such block' }))
  await cluster.pin(pinOf(a))
  await world.clock.advance(300_000)
  const failure = { text: 'IPFS: cannot pin, will retry', cid: a, attempts: 1, in: '10s' }
  expect(logged(0, 'IPFS')).toEqual([{ ...failure, err: expect.objectContaining({ message: 'no such block' }) }])
  ipfs.failingPins.clear()
  await world.clock.advance(300_000)
  expect(logged(0, 'IPFS').slice(1)).toEqual([
    { text: 'IPFS: pinned', cid: a, took: '0s', attempts: expect.any(Number) },
  ])
})

it('logs who requested adding or removing another peer, through the API or RPC', async () => {
  world = await World.start(3)
  await world.run(world.first.cluster.peerRemove(PEERS[2], alice))
  await world.first.local.peerAdd(PEERS[2], { from: PEERS[1] })
  await world.run(world.first.local.peerRemove(PEERS[2], { from: PEERS[1] }))
  const change = (text: string, from: PeerId) => ({ text: `peerset: asked to ${text} a peer`, peer: PEERS[2], from })
  expect(logged(0, 'peerset')).toEqual([
    { ...change('remove', '10.0.0.7'), user: 'alice' },
    change('add', PEERS[1]),
    change('remove', PEERS[1]),
  ])
})

it('logs one warning for a connected peer that stops publishing, however many metrics it had, and one line when it returns', async () => {
  world = await World.start(2)
  await world.clock.advance(60_000)
  const silence = vi.spyOn(world.peer(1).monitor, 'publish').mockResolvedValue()
  await world.clock.advance(300_000)
  silence.mockRestore()
  await world.clock.advance(60_000)
  expect([...logged(0, 'the metrics of a peer'), ...logged(0, 'a peer')]).toEqual([
    expect.objectContaining({ text: expect.stringContaining('the metrics of a peer have expired'), peer: PEERS[1] }),
    { text: 'a peer is publishing metrics again', peer: PEERS[1], after: expect.stringMatching(/^\d+m/) },
  ])
})
