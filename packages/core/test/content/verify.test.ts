import { type PinsetCheck, PinType, pinOf, TrackerStatus } from '@cluster/interface'
import { SAMPLE_INTERVAL_MS } from '@cluster/replica/harness'
import { pause } from '@cluster/runtime'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
let world: World
afterEach(() => world.stop())

const pinned = async (count: number): Promise<void> => {
  world = await World.start(count)
  for (const cid of [a, b]) await world.first.cluster.pin(pinOf(cid, { name: `name of ${cid}` }))
  await settle()
  for (const { ipfs } of world.peers.values())
    for (const text of ['a', 'b']) ipfs.blocks.set(cidOf(text), Buffer.from(text))
}

const verified = async (options = {}): Promise<PinsetCheck[]> => {
  const answers = (await world.run(Array.fromAsync(world.first.cluster.verify(options)))).flat()
  return answers.sort((x, y) => PEERS.indexOf(x.peer as never) - PEERS.indexOf(y.peer as never))
}
const statusOn = async (index: number) => (await world.peer(index).local.status(a, { from: PEERS[0] })).status

describe('comparing the pinset with what IPFS holds', () => {
  it('reports how much each peer checked, and no faults', async () => {
    await pinned(2)
    const well = { pins: 2, pending: 0, blocks: 2, bytes: 20, faults: [], more: 0, error: '' }
    expect(await verified()).toMatchObject([
      { ...well, peer: PEERS[0], peername: 'peer0' },
      { ...well, peer: PEERS[1], peername: 'peer1' },
    ])
    expect(await verified({ local: true })).toHaveLength(1)
    expect(await verified({ cid: a })).toMatchObject([{ pins: 1 }, { pins: 1 }])
  })

  it('counts the pins of which a sample leaves blocks unread', async () => {
    await pinned(1)
    const { ipfs } = world.first
    const readBack = ipfs.readBack.bind(ipfs)
    ipfs.readBack = async (pin, options) => ({
      ...(await readBack(pin, options)),
      ...(pin.cid === a && !options?.isWhole && { isPartial: true as const }),
    })
    expect(await verified()).toMatchObject([{ pins: 2, partlyRead: 1 }])
    expect((await verified({ isWhole: true }))[0]?.partlyRead).toBeUndefined()
  })

  it('counts only the pins that existed when it started, even if they are written again', async () => {
    await pinned(2)
    const { cluster } = world.first
    const [old, added] = [cidOf('old'), cidOf('added')]
    for (const { ipfs } of world.peers.values()) ipfs.stuck.add(old).add(added)
    await cluster.pin(pinOf(old))
    const checks = Array.fromAsync(cluster.verify())
    await world.clock.advance(1_500)
    for (const cid of [old, added]) await cluster.pin(pinOf(cid, { name: 'later' }))
    expect((await world.run(checks)).flat()).toMatchObject([
      { pending: 1 },
      { pending: 1, replicas: { underReplicated: 1, unavailable: 1 } },
    ])
  })

  it('waits briefly for the outcome of a pin that is being fetched', async () => {
    await pinned(1)
    const { cluster, ipfs } = world.first
    ipfs.stuck.add(cidOf('slow'))
    await cluster.pin(pinOf(cidOf('slow')))
    const checks = Array.fromAsync(cluster.verify())
    await world.clock.advance(1_000)
    await cluster.unpin(cidOf('slow'))
    expect((await world.run(checks)).flat()).toMatchObject([
      { pending: 0, faults: [], replicas: { underReplicated: 0 } },
    ])
  })

  it('finds no fault in a pin that is removed and collected while it waits to be read', async () => {
    await pinned(1)
    const { cluster, ipfs } = world.first
    const readBack = ipfs.readBack.bind(ipfs)
    ipfs.readBack = async (pin, options) => {
      await cluster.unpin(pin.cid)
      ipfs.lost.add(pin.cid)
      return readBack(pin, options)
    }
    const [check] = await verified({ cid: a })
    expect(check).toMatchObject({ faults: [], error: '' })
    expect(check).not.toHaveProperty('notChecked')
  })

  it('detects a pin that a user removed from IPFS, and pins it again', async () => {
    await pinned(2)
    world.peer(1).ipfs.pinned.delete(a)
    const [, second] = await verified()
    expect(second?.faults).toEqual([
      { cid: a, name: `name of ${a}`, why: expect.stringContaining('should be pinned'), hasCopy: true },
    ])
    await settle()
    expect(await statusOn(1)).toBe(TrackerStatus.pinned)
  })

  it('fetches lost blocks from another peer', async () => {
    await pinned(2)
    world.peer(1).ipfs.lost.add(a)
    const [first, second] = await verified()
    expect(first?.faults).toEqual([])
    expect(second?.faults).toMatchObject([{ cid: a, why: `block ${a} is missing`, hasCopy: true }])
    await settle()
    expect(world.peer(1).ipfs.lost.size).toBe(0)
    expect((await verified())[1]?.faults).toEqual([])
  })

  it('promises no repair if a slower peer finds its replica damaged too', async () => {
    await pinned(2)
    for (const { ipfs } of world.peers.values()) ipfs.lost.add(a)
    const { ipfs } = world.peer(1)
    const readBack = ipfs.readBack.bind(ipfs)
    ipfs.readBack = async (pin, options) => {
      ipfs.readBack = readBack
      await pause(world.clock, 3_000)
      return readBack(pin, options)
    }
    const lost = { faults: [{ cid: a, hasCopy: false }] }
    expect(await verified()).toMatchObject([lost, lost])
  })

  it('does not report a pin as pinned while no peer has its blocks, until a holder returns', async () => {
    await pinned(3)
    world.crash(2)
    for (const index of [0, 1]) world.peer(index).ipfs.lost.add(a)
    await verified()
    await settle()
    expect(await statusOn(1)).toBe(TrackerStatus.pinError)
    const explained = await world.first.cluster.explain(a)
    const { cause } = explained.peers.find(({ peer }) => peer === PEERS[0]) ?? {}
    expect(cause).toContain(`IPFS node has lost 1 block of ${a}`)
    world.revive(2)
    await world.clock.advance(600_000)
    await settle()
    expect(await statusOn(1)).toBe(TrackerStatus.pinned)
  })

  it('reports what IPFS could not check or read as not checked, and not as a fault', async () => {
    await pinned(2)
    const notChecked = 'codec 0x78 is not supported'
    world.peer(1).ipfs.readBack = async ({ cid }) => {
      if (cid === b) throw new Error('too many open files')
      return { blocks: 1, bytes: 10, repaired: 0, bad: 0, why: '', notChecked }
    }
    const [first, second] = await verified()
    expect(first).not.toHaveProperty('notChecked')
    expect(second).toMatchObject({ faults: [], error: '', notChecked: { count: 2 } })
    expect(second?.notChecked?.examples).toContainEqual({ cid: a, name: `name of ${a}`, why: notChecked })
    expect(second?.notChecked?.examples.find(({ cid }) => cid === b)?.why).toContain('too many open files')
    await settle()
    expect(await statusOn(1)).toBe(TrackerStatus.pinned)
  })

  it('reports malformed files apart from faults, and starts no repair', async () => {
    await pinned(2)
    const malformed = { why: 'a size is malformed', paths: ['/film'] }
    world.peer(1).ipfs.readBack = async ({ cid }) => {
      return { blocks: 1, bytes: 10, repaired: 0, bad: 0, why: '', ...(cid === a && { malformed }) }
    }
    const [first, second] = await verified()
    expect(first).not.toHaveProperty('malformed')
    const examples = [{ cid: a, name: `name of ${a}`, why: malformed.why, files: ['/film'] }]
    expect(second).toMatchObject({ faults: [], error: '', malformed: { count: 1, examples } })
    await settle()
    expect(await statusOn(1)).toBe(TrackerStatus.pinned)
  })

  it.each([
    ['verify', () => verified({ cid: a })],
    ['a sample', () => world.clock.advance(600_000)],
  ])('%s repairs a corrupt block that prevents pinning', async (_, run) => {
    world = await World.start(1)
    const { ipfs, cluster } = world.first
    ipfs.failingPins.set(a, new Error('pin: proto: invalid field number'))
    ipfs.readBack = async (_pin, { copiesOf } = {}) => {
      if (copiesOf !== undefined) ipfs.failingPins.delete(a)
      const read = { blocks: 0, bytes: 0, repaired: 0, bad: 0, why: '' }
      return ipfs.failingPins.has(a) ? { ...read, bad: 1, hasCorruptBlock: true } : read
    }
    await cluster.pin(pinOf(a))
    await settle()
    expect(await statusOn(0)).toBe(TrackerStatus.pinError)
    await run()
    await settle()
    expect(await statusOn(0)).toBe(TrackerStatus.pinned)
  })

  it('a sample records corruption in a pin that is queued again', async () => {
    world = await World.start(1)
    const { ipfs, cluster, tracker } = world.first
    await cluster.pin(pinOf(a))
    await settle()
    ipfs.lost.add(a)
    const resume = await tracker.pause({ untilIdle: false })
    await cluster.pin(pinOf(a, { name: 'renamed' }))
    await world.clock.advance(SAMPLE_INTERVAL_MS)
    resume()
    await settle()
    expect(await statusOn(0)).toBe(TrackerStatus.pinError)
  })

  it('reports why a peer could not verify', async () => {
    await pinned(3)
    world.crash(1)
    world.peer(2).ipfs.away = true
    const [first, second, third] = await verified()
    expect(first?.error).toBe('')
    expect(second?.error).toContain('cannot reach')
    expect(third?.error).toContain('connection refused')
  })

  it('rejects a CID that is not in the pinset', async () => {
    await pinned(1)
    await expect(verified({ cid: cidOf('c') })).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
  })

  it('checks the parts of sharded content', async () => {
    await pinned(1)
    const { state, ipfs } = world.first
    const root = cidOf('root')
    state.pin({ ...pinOf(root), type: PinType.meta, reference: a })
    ipfs.blocks.set(a, Uint8Array.of(0xa0))
    expect(await verified({ cid: root })).toMatchObject([{ pins: 1, error: '' }])
  })
})

describe('the background samples', () => {
  it('detect and log lost blocks within a week', async () => {
    await pinned(2)
    const { ipfs, logger } = world.peer(1)
    ipfs.lost.add(a)
    // A sample checks one of the two pins per minute, so three minutes cover both.
    await world.clock.advance(180_000)
    await settle()
    expect(ipfs.lost.size).toBe(0)
    expect(logger.lines.filter(({ text }) => text.includes('has lost blocks'))).toHaveLength(1)
  })
})
