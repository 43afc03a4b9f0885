import { type PeerId, pinOf } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { actAsGo } from '../support/act-as.ts'
import { PEERS, type Peer, World } from '../support/world.ts'

const [first, second, third] = PEERS
const LIMIT_SECONDS = 20
let world: World
afterEach(() => world.stop())

function replaceByGo(peer: Peer): void {
  actAsGo(world, peer)
  peer.deps.adminStates.merge = () => {}
}

function slowDown({ pinMs = 0, readMs = 0 }): void {
  for (const { ipfs } of world.peers.values()) {
    const [pin, readBack] = [ipfs.pin.bind(ipfs), ipfs.readBack.bind(ipfs)]
    ipfs.pin = async (what, options) => {
      if (pinMs > 0) await pause(world.clock, pinMs, options?.signal)
      return pin(what, options)
    }
    ipfs.readBack = async (what, options) => {
      if (readMs > 0 && options?.isWhole) await pause(world.clock, readMs, options.signal)
      return readBack(what, options)
    }
  }
}

const add = (name: string, factor = -1, userAllocations: readonly PeerId[] = []) =>
  world.first.cluster.pin(
    pinOf(cidOf(name), { replicationFactorMin: factor, replicationFactorMax: factor, userAllocations }),
  )

/** Writes pins until the command ends, and returns how many seconds it took. */
async function secondsOf(command: () => Promise<unknown>, perSecond: number, factor = -1): Promise<number> {
  let [written, isOver] = [0, false]
  const write = async () => {
    await add(`new ${written++}`, factor)
    await world.clock.advance(1_000 / perSecond)
  }
  while (written < perSecond) await write()
  const end = () => {
    isOver = true
  }
  const running = command()
  running.then(end, end)
  while (!isOver && written < (LIMIT_SECONDS + 1) * perSecond) await write()
  if (isOver) await running
  return written / perSecond - 1
}

const remove = () => world.first.cluster.peerRemove(third)
const drain = () => Array.fromAsync(world.first.cluster.peerDrain(third))

/** A Go peer lists only its unfinished pins, so it seems to have those that it has not learned of yet. */
function actAsLaggingGo(peer: Peer): void {
  replaceByGo(peer)
  const statusAll = peer.local.statusAll.bind(peer.local)
  peer.local.statusAll = async function* (...args) {
    for await (const infos of statusAll(...args)) yield infos.filter(({ cid }) => peer.ipfs.pinned.has(cid))
  }
}

describe.each<[string, boolean, () => Promise<unknown>]>([
  ['the removal of a Go peer', true, remove],
  ['the removal of a peer', false, remove],
  ['a drain', false, drain],
])('under steady writes, %s', (_, isGo, command) => {
  async function start(count: number, factor = -1): Promise<void> {
    world = await World.start(3)
    if (isGo) replaceByGo(world.peer(2))
    for (let n = 0; n < count; n++) await add(`old ${n}`, factor, factor > 0 ? [third, first] : [])
    await world.clock.advance(1_000)
  }

  it.each([-1, 2])('ends although a Go peer always lags behind (factor %i)', async (factor) => {
    await start(4, factor)
    actAsLaggingGo(world.peer(1))
    slowDown({ pinMs: 200 })
    expect(await secondsOf(command, 25, factor)).toBeLessThan(5)
  })

  it.each([-1, 2])('ends although a new replica is always being read (factor %i)', async (factor) => {
    await start(4, factor)
    slowDown({ readMs: 1_200 })
    expect(await secondsOf(command, 4, factor)).toBeLessThan(8)
  })

  it('catches up if pins can be read only twice as fast as they arrive', async () => {
    await start(120)
    slowDown({ readMs: 400 })
    expect(await secondsOf(command, 10)).toBeLessThan(17)
  })

  it('reads each pin once, and asks no more peers about it than must have it', async () => {
    await start(40)
    slowDown({ readMs: 200 })
    const [reads, questions] = [vi.spyOn(world.first.ipfs, 'readBack'), vi.spyOn(world.peer(1).local, 'status')]
    await secondsOf(command, 4)
    const old = cidOf('old 0')
    expect.soft(reads.mock.calls.filter(([{ cid }]) => cid === old).map(([, how]) => how?.isWhole)).toEqual([true])
    // A removal needs a second copy, and a drain only one.
    expect(questions.mock.calls.filter(([cid]) => cid === old)).toHaveLength(command === remove ? 1 : 0)
  })

  it.each(['stuck', 'lost'] as const)('waits for a new pin that is %s on the other peers', async (fault) => {
    await start(40)
    slowDown({ readMs: 200 })
    // The pin arrives while the older ones are being read.
    for (const index of [0, 1]) world.peer(index).ipfs[fault].add(cidOf('new 3'))
    expect(await secondsOf(command, 2)).toBe(LIMIT_SECONDS)
    expect(world.members).toEqual([first, second, third])
  })
})
