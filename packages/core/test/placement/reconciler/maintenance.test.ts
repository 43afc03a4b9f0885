import { type PinOptions, PinType, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { PEERS, World } from '../../support/world.ts'

const [A, B, C] = PEERS
const [held, missing] = [cidOf('held'), cidOf('missing')]
let world: World

const on = (...peers: string[]) => ({
  replicationFactorMin: peers.length,
  replicationFactorMax: peers.length,
  userAllocations: peers,
})
const pin = (cid: string, options: Partial<PinOptions>) => world.run(world.first.cluster.pin(pinOf(cid, options)))
const allocationsOf = (cid: string) => world.first.state.pins.get(cid)?.allocations.toSorted()
const underReplicated = async () =>
  (await world.run(Array.fromAsync(world.peer(1).cluster.pins(PinType.all, { isUnderReplicated: true }))))
    .flat()
    .map(({ cid }) => cid)

/** Three peers, of which C is in maintenance and holds one pin. */
async function start(settings = {}): Promise<void> {
  world = await World.start(3, settings)
  await pin(held, on(A, C))
  await world.first.cluster.peerMaintenance(C, 3_600_000)
  await world.clock.advance(5_000)
}

describe.each([
  {
    when: 'was still being fetched when the peer stopped',
    async stop() {
      world.peer(2).ipfs.stuck.add(missing)
      await pin(missing, on(A, C))
      await world.clock.advance(5_000)
      world.crash(2)
    },
  },
  {
    when: 'was allocated to the peer just after it lost its IPFS node',
    async stop() {
      world.peer(2).ipfs.away = true
      await pin(missing, on(A, C))
    },
  },
])('a replica in maintenance that $when', ({ stop }) => {
  afterEach(() => world.stop())

  it('is made on another peer, while the existing one stays', async () => {
    await start()
    await stop()
    expect(allocationsOf(missing)).toEqual([A, C])
    await world.clock.advance(60_000)
    expect([allocationsOf(held), allocationsOf(missing)]).toEqual([
      [A, C],
      [A, B],
    ])
    expect(await underReplicated()).toEqual([])
  })

  it('counts as missing under disable_repinning, until recover replaces the stopped peer', async () => {
    await start({ disableRepinning: true })
    await stop()
    await world.clock.advance(60_000)
    expect(await underReplicated()).toEqual([missing])
    expect((await world.run(world.first.cluster.status(missing))).replicas).toEqual({ confirmed: 1, required: 2 })
    world.crash(2)
    await world.run(Array.fromAsync(world.first.cluster.recoverAll()))
    await world.clock.advance(30_000)
    expect([allocationsOf(held), allocationsOf(missing)]).toEqual([
      [A, C],
      [A, B],
    ])
  })
})

describe('while a peer is down for maintenance', () => {
  afterEach(() => world.stop())

  it('an edit of a pin that it holds moves nothing', async () => {
    await start()
    world.crash(2)
    await world.clock.advance(60_000)
    await pin(held, { ...on(A, C), name: 'renamed' })
    await world.clock.advance(600_000)
    expect(allocationsOf(held)).toEqual([A, C])
    expect(await underReplicated()).toEqual([])
  })

  it('a pin that needs it as the last resort is under-replicated', async () => {
    await start()
    world.crash(2)
    await pin(missing, on(A, B, C))
    await world.clock.advance(60_000)
    expect(await underReplicated()).toEqual([missing])
  })
})
