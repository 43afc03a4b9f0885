import { type BulkLine, type PeerId, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { PEERS, peerIdAt, World } from '../support/world.ts'

const [A, B, C, D] = PEERS
const cid = cidOf('a')
let world: World
afterEach(() => world.stop())

const check = (...peers: PeerId[]) => world.run(world.first.cluster.peersCheck(peers))

/** Starts five voters, and pins on some of them. */
async function pinOn(min: number, ...peers: PeerId[]): Promise<void> {
  world = await World.start(5)
  await world.clock.advance(2_000)
  const factors = { replicationFactorMin: min, replicationFactorMax: peers.length }
  await world.run(world.first.cluster.pin(pinOf(cid, { ...factors, userAllocations: peers })))
  await world.clock.advance(2_000)
}

it('peers that are each safe to stop are not if they have all replicas of a pin, which is counted once', async () => {
  await pinOn(1, B, C)
  for (const peers of [[B], [C, C], [B, D], [D, B]])
    expect(await check(...peers)).toMatchObject({ stop: { isSafe: true }, wipe: { isSafe: true } })
  const unsafe = { isSafe: false, pins: { count: 1, examples: [{ cid }] } }
  expect(await check(D, B, C)).toMatchObject({ stop: unsafe, wipe: unsafe })
  expect(await check(B, C)).toMatchObject({ peers: [B, C], stop: unsafe, wipe: unsafe })
})

it('peers may be safe to stop together, but not to wipe', async () => {
  await pinOn(2, B, C, D)
  expect((await check(B)).wipe.isSafe).toBe(true)
  expect(await check(B, C)).toMatchObject({ stop: { isSafe: true }, wipe: { isSafe: false, pins: { count: 1 } } })
})

it('reads the replica that would remain, although one of the peers has just read its own', async () => {
  await pinOn(1, B, C, D)
  world.peer(3).ipfs.lost.add(cid)
  expect((await check(B)).wipe.isSafe).toBe(true)
  expect(await check(A, B, C)).toMatchObject({ stop: { pins: { count: 1 } }, wipe: { pins: { count: 1 } } })
})

it('counts all of them against the quorum', async () => {
  await pinOn(1, A)
  expect((await check(B, C)).stop.isSafe).toBe(true)
  expect((await check(B, C, D)).stop.reasons).toEqual([expect.stringContaining('2 of 5 peers would be up')])
})

it('finds that the other voters depend on their relays', async () => {
  await pinOn(1, A)
  const behindNat = [A, D, peerIdAt(4)]
  world.relayingOf = (id) => ({
    isRelay: !behindNat.includes(id),
    relayed: behindNat.includes(id) ? behindNat.filter((other) => other !== id) : [],
  })
  await world.clock.advance(45_000)
  expect((await check(B)).stop.isSafe).toBe(true)
  expect((await check(B, C)).stop.reasons).toEqual([expect.stringContaining('cannot reach each other')])
})

it('finds content that only they keep for undo', async () => {
  await pinOn(2, B, C)
  async function* lines(): AsyncGenerator<BulkLine> {
    yield { type: 'unpin', cid }
  }
  await world.run(Array.fromAsync(world.first.cluster.bulk(lines())))
  await world.clock.advance(2_000)
  expect((await check(D, B)).wipe.isSafe).toBe(true)
  expect(await check(B, C)).toMatchObject({ stop: { isSafe: true }, wipe: { isSafe: false, pins: { count: 1 } } })
})

it('refuses an empty list, and one with a stranger', async () => {
  world = await World.start(2)
  await expect(check()).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  await expect(check(B, C)).rejects.toMatchObject({ code: 'NOT_A_MEMBER' })
})
