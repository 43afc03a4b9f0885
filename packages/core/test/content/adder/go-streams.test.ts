import { rawBlock, stream } from '@cluster/connector-kit/testing'
import { type Block, pinOf } from '@cluster/interface'
import { DagIpfs } from '@cluster/replica/harness'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../../support/world.ts'

/** A minute, and the next sweep. */
const RUNS_OUT_MS = 66_000
const [one, two] = [rawBlock('one'), rawBlock('two')]
let world: World
let node: DagIpfs
beforeEach(async () => {
  world = await World.start(1)
  node = new DagIpfs(world.first.ipfs)
  await world.clock.advance(1_000)
})
afterEach(() => world.stop())

/** A Go peer sends the blocks of an upload in one call, and then commits its pins. */
const send = (...blocks: Block[]) => world.run(world.first.local.blockStream(stream(blocks), { from: PEERS[1] }))

async function commit(...blocks: Block[]): Promise<void> {
  await Promise.all(blocks.map(({ cid }) => world.first.cluster.pin(pinOf(cid))))
  await world.clock.advance(1_000)
}

async function unpin({ cid }: Block): Promise<void> {
  await world.first.cluster.unpin(cid)
  await world.clock.advance(1_000)
}

/** Whether a block is left after Kubo has collected on its own. */
function survives({ cid }: Block): boolean {
  node.collect()
  return node.has(cid)
}

describe('the blocks that a Go peer has streamed', () => {
  it('survive a collection until their pin is made, and no longer', async () => {
    await send(one)
    await world.run(world.first.cluster.repoGc())
    expect(survives(one)).toBe(true)
    await commit(one)
    expect([...node.fake.pinned.keys()]).toEqual([one.cid])
    await unpin(one)
    expect(survives(one)).toBe(false)
  })

  it('are given up after a minute without a pin', async () => {
    await send(one)
    await world.clock.advance(RUNS_OUT_MS)
    expect(survives(one)).toBe(false)
  })

  it('are not released by an earlier pin of their root', async () => {
    await commit(one)
    await send(one)
    await world.clock.advance(1_000)
    await unpin(one)
    expect(survives(one)).toBe(true)
  })

  it('are not released by the commit of another stream', async () => {
    await send(one)
    await send(one)
    await commit(one)
    await unpin(one)
    expect(survives(one)).toBe(true)
    await commit(one)
    await unpin(one)
    expect(survives(one)).toBe(false)
  })

  it('stay until their other roots are pinned too', async () => {
    await send(one, two)
    const { ipfs } = world.first
    const { pin } = ipfs
    const slow = Promise.withResolvers<void>()
    vi.spyOn(ipfs, 'pin').mockImplementation(async (wanted, options) => {
      if (wanted.cid === one.cid) await slow.promise
      return pin(wanted, options)
    })
    await commit(one, two)
    expect([ipfs.pinned.has(two.cid), survives(one)]).toEqual([true, true])
    slow.resolve()
    await world.clock.advance(1_000)
    expect(new Set(ipfs.pinned.keys())).toEqual(new Set([one.cid, two.cid]))
  })
})
