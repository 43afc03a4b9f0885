import type { AddOptions } from '@cluster/interface'
import { noise } from '@cluster/replica/harness'
import { addOptions, collect, file, upload } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { PEERS, type Peer, World } from '../support/world.ts'

const [A, B, C] = PEERS
const FULL = { code: 'PEER_FULL' }
const EVERYWHERE = { replicationFactorMin: -1, replicationFactorMax: -1 }

let world: World
beforeEach(async () => {
  world = await World.start(3)
})
afterEach(() => world.stop())

const add = (bytes: number, options: Partial<AddOptions> = {}) =>
  collect(
    world.first.cluster.add(
      upload(file('file', noise('a', bytes))),
      addOptions({ ...EVERYWHERE, chunker: 'size-1000', ...options }),
    ),
  )
const storedOn = ({ ipfs }: Peer) => [...ipfs.blocks.values()].reduce((sum, { length }) => sum + length, 0)

async function disks(...bytes: readonly number[]): Promise<void> {
  for (const [i, size] of bytes.entries())
    Object.assign(world.peer(i).ipfs, {
      repo: { repoSize: 0n, storageMax: 10n ** 9n },
      freeBytes: async () => BigInt(size),
    })
  await world.clock.advance(30_000)
}

describe('an upload', () => {
  it('is refused by every peer on which it would reach the reserve', async () => {
    await disks(20_000, 20_000, 20_000)
    const error = await world.run(add(19_500)).catch((err: unknown) => err)
    expect(error).toMatchObject({ ...FULL, message: expect.stringContaining('reserve of 1 kB') })
    expect(String(error)).toContain('every peer stores everything')
    for (const [id, peer] of world.peers) {
      expect(String(error)).toContain(`peer ${id} has no space`)
      expect(storedOn(peer)).toBe(0)
    }
  })

  it('shares the room with a concurrent one', async () => {
    await disks(20_000)
    Object.assign(world.first.ipfs, { freeBytes: async () => BigInt(20_000 - storedOn(world.first)) })
    await world.run(
      Promise.allSettled([add(15_000, { local: true }), add(15_000, { local: true, chunker: 'size-999' })]),
    )
    expect(storedOn(world.first)).toBeLessThanOrEqual(19_000)
  })

  it('continues on the peers that have room, and is not sent to a full one', async () => {
    await disks(20_000, 100_000, 0)
    expect((await world.run(add(50_000))).at(-1)?.allocations?.toSorted()).toEqual([A, B].toSorted())
    expect(storedOn(world.peer(1))).toBeGreaterThan(50_000)
    expect(world.first.deps.capacity.isFull(C)).toBe(true)
  })
})
