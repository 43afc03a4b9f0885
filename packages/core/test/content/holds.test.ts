import { type BulkChange, pinOf } from '@cluster/interface'
import { afterEach, describe, expect, it } from 'vitest'
import { defaultHistorySettings } from '../../../peer-kit/src/settings/history.ts'
import { dagOf, noise } from '../../../replica/test/capacity/dags.ts'
import { file } from '../../../replica/test/support/uploads.ts'
import { PEERS, World } from '../support/world.ts'

const GRACE_MS = 240_000
const [A, B] = PEERS
const dag = await dagOf(file('file', noise('content', 3_000)))
const blocks = [...dag.blocks.keys()].toSorted()
let world: World
afterEach(() => world.stop())

const only = (peer: string) => ({ replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [peer] })

/** The first of two peers stores the content. */
async function start() {
  world = await World.start(2, { history: { ...defaultHistorySettings, gracePeriodMs: GRACE_MS } })
  for (const [cid, data] of dag.blocks) world.first.ipfs.blocks.set(cid, data)
  return world.first
}

async function pinOn(peer: string): Promise<void> {
  const pin = await world.first.cluster.pin({ ...pinOf(dag.cid, only(peer)), allocations: [peer] })
  expect(pin.allocations).toEqual([peer])
  await world.clock.advance(30_000)
}

async function removeInBulk(): Promise<void> {
  const changes = ReadableStream.from<BulkChange>([{ type: 'unpin', cid: dag.cid }])
  await world.run(Array.fromAsync(world.first.cluster.bulk(changes)))
  await world.clock.advance(1_000)
}

const COLLECTIONS = {
  manual: () => world.run(world.first.cluster.repoGc({ local: true })),
  forced: () => world.run(world.first.cluster.repoGc({ local: true, isForced: true })),
  full() {
    world.first.deps.capacity.garbage.overflowed()
    return world.clock.advance(20_000)
  },
}

describe.each(['manual', 'full', 'forced'] as const)('a %s collection', (kind) => {
  const unlessForced = kind === 'forced' ? [] : blocks
  async function collect() {
    const { ipfs } = world.first
    await COLLECTIONS[kind]()
    expect(ipfs.journal).toContain('gc')
    return { isPinned: ipfs.pinned.has(dag.cid), kept: ipfs.kept.toSorted() }
  }

  it('leaves the pin of a removal that can be undone', async () => {
    await start()
    await pinOn(A)
    await removeInBulk()
    expect(await collect()).toEqual({ isPinned: true, kept: [] })
  })

  it('keeps the blocks of such a removal if IPFS has lost its pin, unless it is forced', async () => {
    const { ipfs } = await start()
    await pinOn(A)
    await removeInBulk()
    ipfs.pinned.delete(dag.cid)
    expect(await collect()).toEqual({ isPinned: false, kept: unlessForced })
  })

  it('leaves the pin of a replica that its new peer has not confirmed', async () => {
    await start()
    await pinOn(A)
    world.peer(1).ipfs.stuck.add(dag.cid)
    await pinOn(B)
    expect(await collect()).toMatchObject({ isPinned: true })
  })

  it('keeps the only copy of a new pin of another peer, unless it is forced', async () => {
    await start()
    world.peer(1).ipfs.stuck.add(dag.cid)
    await pinOn(B)
    expect(await collect()).toEqual({ isPinned: false, kept: unlessForced })
  })
})
