import { pinOf } from '@cluster/interface'
import { settle } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { BlockIntake } from '../../src/adder/block-intake.ts'
import { cidOf } from '../support/cids.ts'
import type { FakeIpfs } from '../support/fake-ipfs.ts'
import { addOptions, collect, file, upload } from '../support/uploads.ts'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
let world: World
afterEach(() => world.stop())

describe('garbage collection', () => {
  it('runs on one peer after the other, and says what failed where', async () => {
    world = await World.start(3)
    for (const { ipfs } of world.peers.values()) ipfs.garbage = [{ key: a, error: '' }]
    world.crash(1)
    const results = await world.first.cluster.repoGc()
    expect(results.map(({ peer, keys, error }) => [peer, keys.length, error === '']).sort()).toEqual(
      [
        [PEERS[0], 1, true],
        [PEERS[1], 0, false],
        [PEERS[2], 1, true],
      ].sort(),
    )
    expect(results.find(({ peer }) => peer === PEERS[1])?.peername).toBe('peer1')
  })

  it('names 50,000 blocks of a peer, and counts the others: a longer answer would hold up everything else', async () => {
    world = await World.start(2)
    const fault = { key: undefined, error: 'cannot remove a block' }
    for (const { ipfs } of world.peers.values())
      ipfs.garbage = [...Array.from({ length: 50_002 }, () => ({ key: a, error: '' })), fault]
    for (const { keys, more, error } of await world.first.cluster.repoGc())
      expect([keys.length, more, error]).toEqual([50_000, 3, fault.error])
  })

  it('lets no pin run beside it', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    const collected = Promise.withResolvers<void>()
    ipfs.repoGc = async function* () {
      this.journal.push('gc')
      await collected.promise
      yield { key: a, error: '' }
    }
    const collecting = cluster.repoGc({ local: true })
    await settle()
    await cluster.pin(pinOf(a))
    await settle()
    collected.resolve()
    await collecting
    await settle()
    expect(ipfs.journal.filter((call) => !call.includes('ended'))).toEqual(['gc', `pin ${a}`])
    expect(ipfs.pinned.has(a)).toBe(true)
  })
})

describe('garbage collection beside an add', () => {
  /** An add on the only peer, whose upload goes on until `end`. */
  const longAdd = async () => {
    world = await World.start(1)
    const end = Promise.withResolvers<void>()
    async function* sources() {
      yield file('one', 'one')
      await end.promise
      yield file('two', 'two')
    }
    const { cluster, ipfs } = world.first
    const adding = collect(cluster.add(sources(), addOptions({ wrap: true })))
    await settle()
    return { adding, cluster, ipfs, end: end.resolve }
  }
  const journalOf = (ipfs: FakeIpfs) => ipfs.journal.filter((call) => !call.includes('ended'))

  it('waits until the content is pinned, and the next add waits for it', async () => {
    const { adding, cluster, ipfs, end } = await longAdd()
    const collecting = cluster.repoGc({ local: true })
    await settle()
    const next = collect(cluster.add(upload(file('next', 'next')), addOptions()))
    await world.clock.advance(10_000)
    expect(ipfs.blocks.size).toBe(1)
    end()
    await settle()
    const root = (await adding).at(-1)?.cid
    expect(await collecting).toMatchObject([{ error: '' }])
    const [{ cid = '' } = {}] = await next
    await settle()
    expect(journalOf(ipfs)).toEqual([`pin ${root}`, 'gc', `pin ${cid}`])
  })

  it('is given up when the add takes long, and harms nothing', async () => {
    const { adding, cluster, ipfs, end } = await longAdd()
    const collecting = cluster.repoGc({ local: true })
    await settle()
    await world.clock.advance(60_000)
    expect(await collecting).toMatchObject([{ keys: [], error: expect.stringContaining('files are being added') }])
    end()
    await adding
    await settle()
    expect(journalOf(ipfs)).toHaveLength(1)
    expect(ipfs.pinned.size).toBe(1)
  })
})

describe('garbage collection that cannot know what is needed', () => {
  it('waits for an add whose pin is not committed yet, however long that takes', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    const committed = Promise.withResolvers<void>()
    world.beforeRetry = () => committed.promise
    const adding = collect(cluster.add(upload(file('one', 'one')), addOptions()))
    await settle()
    expect(ipfs.blocks.size).toBe(1)
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(30_000)
    expect(ipfs.journal).toEqual([])
    committed.resolve()
    const [{ cid = '' } = {}] = await adding
    expect(await collecting).toMatchObject([{ error: '' }])
    expect(ipfs.journal).toEqual([`pin ${cid}`, `pin ended ${cid}`, 'gc', 'gc ended'])
  })

  it('waits so for an add of another peer, too', async () => {
    world = await World.start(2)
    const committed = Promise.withResolvers<void>()
    world.beforeRetry = () => committed.promise
    const adding = collect(world.first.cluster.add(upload(file('one', 'one')), addOptions()))
    await settle()
    const { cluster, ipfs } = world.peer(1)
    expect(ipfs.blocks.size).toBe(1)
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(30_000)
    expect(ipfs.journal).toEqual([])
    committed.resolve()
    const [{ cid = '' } = {}] = await adding
    await world.clock.advance(1_000)
    expect(await collecting).toMatchObject([{ error: '' }])
    expect(ipfs.journal).toEqual([`pin ${cid}`, `pin ended ${cid}`, 'gc', 'gc ended'])
  })

  it('goes on when the add of another peer has not been pinned after a minute', async () => {
    world = await World.start(2)
    world.beforeRetry = () => new Promise(() => {})
    void collect(world.first.cluster.add(upload(file('one', 'one')), addOptions()))
    await settle()
    const { cluster, ipfs } = world.peer(1)
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(61_000)
    expect(await collecting).toMatchObject([{ error: '' }])
    expect(ipfs.journal).toEqual(['gc', 'gc ended'])
  })

  it('waits after a restart as long as the pin of blocks may follow that came before it', async () => {
    world = await World.start(2)
    const { cluster, deps, ipfs } = world.peer(1)
    deps.intake = new BlockIntake(ipfs, world.clock, { isRestart: true })
    const collecting = cluster.repoGc({ local: true })
    await world.clock.advance(59_000)
    expect(ipfs.journal).toEqual([])
    await world.clock.advance(2_000)
    expect(await collecting).toMatchObject([{ error: '' }])
  })

  it('waits for nobody after a restart when it is alone', async () => {
    world = await World.start(1)
    const { cluster, deps, ipfs } = world.first
    deps.intake = new BlockIntake(ipfs, world.clock, { isRestart: true })
    expect(await cluster.repoGc({ local: true })).toMatchObject([{ error: '' }])
  })

  it('collects nothing while the cluster has no leader: a pin of what is here may be on its way', async () => {
    world = await World.start(1)
    const { cluster, ipfs } = world.first
    world.hasLeader = false
    expect(await cluster.repoGc({ local: true })).toMatchObject([
      { keys: [], error: expect.stringContaining('the newest pins are not known here') },
    ])
    expect(ipfs.journal).toEqual([])
  })
})
