import { pinOf } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { World } from '../support/world.ts'

const MINUTE = 60_000

let world: World
afterEach(() => world.stop())

async function withPins(peers: number, count: number): Promise<string[]> {
  world = await World.start(peers)
  for (let i = 0; i < count; i++) await world.first.cluster.pin(pinOf(cidOf(`pin ${i}`)))
  await world.clock.advance(1_000)
  return (await Array.fromAsync(world.first.state.list())).flat().map(({ cid }) => cid)
}

describe('a peer that has lost its blocks, but not its pins', () => {
  async function withLostBlocks() {
    const cids = await withPins(2, 20)
    for (const [i, cid] of cids.entries()) {
      world.first.ipfs.blocks.set(cidOf(`pin ${i}`), Buffer.from(`pin ${i}`))
      world.peer(1).ipfs.lost.add(cid)
    }
    return cids
  }

  it('shows all of them in health within about a minute', async () => {
    await withLostBlocks()
    world.first.ipfs.blocks.clear()
    await world.clock.advance(MINUTE + 5_000)
    expect(world.first.cluster.peerStatus().replicas).toMatchObject({ underReplicated: 20 })
  })

  it('refetches all of them as soon as one is found, and tells the other peers', async () => {
    const [cid = ''] = await withLostBlocks()
    await Array.fromAsync(world.first.cluster.verify({ cid }))
    await world.clock.advance(5_000)
    expect(world.peer(1).ipfs.lost.size).toBe(0)
    const [, second] = (await world.first.cluster.overview()).peers
    expect(second?.scrub).toMatchObject({ corruptBlocks: 20, repairedBlocks: 20, completedAt: expect.any(BigInt) })
    expect(second?.alerts).toMatchObject([{ name: 'corrupt_blocks', peer: world.peer(1).id }])
  })

  it('refetches all of them when a download meets one', async () => {
    const [cid = ''] = await withLostBlocks()
    const { cluster, ipfs } = world.peer(1)
    await cluster.dagAt(`/ipfs/${cid}`)
    await settle()
    await world.clock.advance(5_000)
    expect(ipfs.lost.size).toBe(0)
  })
})
