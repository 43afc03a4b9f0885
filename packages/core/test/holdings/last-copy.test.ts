import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { describe, expect, it, vi } from 'vitest'
import {
  a,
  drain,
  first,
  MINUTE,
  pin,
  removal,
  removalToOneCopy,
  second,
  serve,
  slowReads,
  start,
  third,
  world,
} from './support.ts'

describe('a replica that is listed, but whose blocks are lost,', () => {
  it.each([
    ['a removal', () => removalToOneCopy(second)],
    ['a drain', () => drain(second)],
  ])('is refetched before %s ends', async (_, depart) => {
    await start(2)
    await pin(a)
    serve(world.peer(1), 'a')
    world.first.ipfs.lost.add(a)
    await world.run<unknown>(depart())
    expect(world.first.ipfs.lost).toEqual(new Set())
  })

  it.each([1, 2])('does not make it safe to stop the peer with the other one (minimum %i)', async (min) => {
    await start(3)
    await pin(a, min, first, second)
    world.first.ipfs.lost.add(a)
    const { stop } = await world.run(world.first.cluster.peerCheck(second))
    expect(stop).toMatchObject({ isSafe: false, pins: { count: 1 } })
  })

  it('does not hold up a drain if a third peer can read its own', async () => {
    await start(3)
    await pin(a)
    vi.spyOn(world.first.ipfs, 'readBack').mockRejectedValue(new Error('too many open files'))
    expect((await world.run(drain(third))).flat().at(-1)).toMatchObject({ pending: 0 })
  })

  it('holds up a removal, and shows in the health, while it cannot be refetched', async () => {
    await start(2)
    await pin(a)
    world.first.ipfs.lost.add(a)
    const removing = removalToOneCopy(second)
    await world.clock.advance(MINUTE)
    expect(world.members).toContain(second)
    expect(await world.run(world.first.cluster.replicaHealth())).toMatchObject({ underReplicated: 1, unavailable: 0 })
    serve(world.peer(1), 'a')
    await world.run(removing, 10 * MINUTE)
  })

  it('keeps the draining peer allocated', async () => {
    await start(2)
    await pin(a, 1, first, second)
    world.first.ipfs.lost.add(a)
    await world.first.deps.adminStates.set('drain', second, Number.MAX_SAFE_INTEGER)
    await world.clock.advance(MINUTE)
    expect(world.first.state.pins.get(a)?.allocations).toContain(second)
  })

  it('does not take over from a peer that has lost its allocation', async () => {
    await start(2)
    await pin(a, 1, first, second)
    world.first.ipfs.lost.add(a)
    await world.first.deps.consensus.logPin({ ...pinOf(a), ...world.first.state.pins.get(a), allocations: [first] })
    await world.clock.advance(MINUTE)
    expect(world.peer(1).ipfs.pinned.has(a)).toBe(true)
  })

  it.each([0, 1])('on peer %i of two does not make the third safe to wipe', async (index) => {
    await start(3)
    await pin(a, 2, first, second, third)
    world.peer(index).ipfs.lost.add(a)
    const { wipe } = await world.run(world.first.cluster.peerCheck(third))
    expect(wipe).toMatchObject({ isSafe: false, pins: { count: 1, examples: [{ cid: a }] } })
  })
})

describe('a replica that takes long to read', () => {
  it('leaves the verdict on a wipe open until a later check', async () => {
    await start(3)
    await pin(a)
    slowReads(world.first, MINUTE)
    const check = () => world.run(world.first.cluster.peerCheck(third))
    expect(await check()).toMatchObject({ stop: { isSafe: true }, wipe: { isSafe: false }, reading: 1 })
    await world.clock.advance(MINUTE)
    expect((await check()).wipe.isSafe).toBe(true)
  })

  it('is no longer read when nobody asks for the result', async () => {
    await start(2)
    await pin(a)
    slowReads(world.first, 600 * MINUTE)
    await world.run(world.first.cluster.peerCheck(second))
    const [, options] = vi.mocked(world.first.ipfs.readBack).mock.calls.find(([, asked]) => asked?.isWhole) ?? []
    await world.clock.advance(16 * MINUTE)
    expect(options?.signal?.aborted).toBe(true)
  })
})

describe('removing an unreachable peer', () => {
  const refusal = { code: 'LAST_REPLICA', data: { peer: third, pins: 1, cids: [a] } }
  const crash = async () => {
    await world.clock.advance(MINUTE)
    world.crash(2)
    await world.clock.advance(MINUTE)
  }

  it('needs force if it may have a last replica, and changes nothing otherwise', async () => {
    await start(3)
    await pin(a, 1, third)
    await crash()
    await expect(world.run(removal(third))).rejects.toMatchObject(refusal)
    await expect(world.run(world.first.cluster.peerRemove(third))).rejects.toMatchObject(refusal)
    expect(world.first.deps.adminStates.has('drain', third)).toBe(false)
    await world.run(removal(third, true))
    expect(world.members).not.toContain(third)
  })

  it('needs force if the other replica cannot be read', async () => {
    await start(3)
    await pin(a, 2, first, third)
    world.first.ipfs.lost.add(a)
    world.peer(1).ipfs.stuck.add(a)
    await crash()
    await expect(world.run(removal(third))).rejects.toMatchObject(refusal)
  })

  it.each([false, true])('needs force for a pin that was given to other peers since (unpinned: %s)', async (unpins) => {
    await start(3)
    await pin(a, 1, third)
    await crash()
    world.first.ipfs.stuck.add(a)
    if (unpins) await world.first.cluster.unpin(a)
    await pin(a, 1, first)
    expect(world.first.state.pins.get(a)?.allocations).toEqual([first])
    await expect(world.run(removal(third))).rejects.toMatchObject(refusal)
  })

  it('needs no force for a pin that reaches another peer within seconds', async () => {
    await start(3)
    world.first.ipfs.stuck.add(a)
    await pin(a, 2, first, third)
    world.crash(2)
    world.clock.schedule(1_000, () => world.first.ipfs.release(a))
    await world.run(removal(third))
    expect(world.members).not.toContain(third)
  })

  it('needs no force for pins with other replicas, or pins that it never had', async () => {
    await start(3)
    const [own, others, later] = [cidOf('own'), cidOf('others'), cidOf('later')]
    for (const { ipfs } of world.peers.values()) for (const cid of [own, others, later]) ipfs.stuck.add(cid)
    await pin(a, 2, first, third)
    await pin(own, 1, third)
    await pin(others, 1, first)
    await crash()
    await pin(later)
    await world.run(world.first.cluster.peerRemove(third))
    expect(world.members).not.toContain(third)
  })

  it('needs force for a pin that it got behind a broken link before it went down', async () => {
    await start(3)
    world.cut(first, third)
    await world.clock.advance(30_000)
    for (const { ipfs } of [world.first, world.peer(1)]) ipfs.stuck.add(a)
    await pin(a)
    await crash()
    await world.clock.advance(60_000)
    await expect(world.run(world.first.cluster.peerRemove(third))).rejects.toMatchObject({ code: 'LAST_REPLICA' })
  })

  it('needs no force if it never started after it was added', async () => {
    await start(1)
    world.first.ipfs.stuck.add(a)
    await pin(a)
    world.members.push(second)
    world.nonVoters.add(second)
    await world.run(world.first.cluster.peerRemove(second))
    expect(world.members).toEqual([first])
  })

  it.each([1, 2])('does not cut a graceful removal short (%i replicas)', async (count) => {
    await start(3)
    await pin(a, count, ...[third, first].slice(0, count))
    for (const { ipfs } of [world.first, world.peer(1)]) ipfs.stuck.add(a)
    const interrupted = new AbortController()
    const watching = Array.fromAsync(world.first.cluster.peerRemoval(third, { signal: interrupted.signal }))
    await world.clock.advance(5_000)
    interrupted.abort()
    await expect(watching).rejects.toThrow()
    await crash()
    const rerun = removal(third).catch((err: unknown) => err)
    await world.clock.advance(MINUTE)
    expect(world.members).toContain(third)
    world.revive(2)
    for (const { ipfs } of world.peers.values()) ipfs.release(a)
    if (count === 1) expect(await rerun).toMatchObject(refusal)
    await world.clock.advance(5 * MINUTE)
    expect(world.members).not.toContain(third)
  })
})
