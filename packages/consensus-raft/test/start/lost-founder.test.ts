import { ClusterError } from '@cluster/interface'
import { MemoryStorage, recover } from '@cluster/raft'
import { describe, expect, it, onTestFinished } from 'vitest'
import { configurationOf } from '../../src/start/without-log.ts'
import { addressOf, type Machine, Machines } from './machines.ts'
import { PEERS } from './start-cases.ts'

const [A, B, C] = PEERS
const SHARED_UNIT = { bootstrap: [addressOf(A)] }

/**
 * `c` contacts the founder `a` while that is alone, and is admitted only after `b` is ready, so that neither joiner has
 * heard of the other. The founder dies as soon as `isDue` holds, before its reply reaches `c`.
 */
async function afterDeath(isDue: (c: Machine) => boolean, seed = 1) {
  const world = new Machines()
  onTestFinished(() => world.stop())
  world.needsAddresses = true
  world.seed = seed
  const [a, b, c] = [world.add(A), world.add(B), world.add(C)]
  const [turn, death] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  c.aroundPeerAdd = async (call) => {
    c.aroundPeerAdd = (next) => next()
    await turn.promise
    await call()
    await death.promise
    throw new ClusterError('PEER_UNREACHABLE', { peer: A, attempts: [] })
  }
  a.start()
  await world.until(() => a.isReady)
  c.start(SHARED_UNIT)
  await world.clock.advance(100)
  b.start(SHARED_UNIT)
  await world.until(() => b.isReady)
  await a.pin('acknowledged')
  turn.resolve()
  for (let ms = 0; ms < 10_000 && !isDue(c); ms += 5) await world.clock.advance(5)
  expect(isDue(c)).toBe(true)
  await a.kill()
  death.resolve()
  const expectCluster = async () => {
    expect(await world.until(() => b.isReady && c.isReady), c.logged).toBe(true)
    await c.pin('later')
    await world.clock.advance(1_000)
    for (const machine of [b, c])
      expect(await machine.pinsAmong(['acknowledged', 'later'])).toEqual(['acknowledged', 'later'])
  }
  return { world, a, b, c, expectCluster }
}

describe('if the founder dies once the second joiner has a vote', () => {
  const hasVote = ({ session }: Machine) => session?.membership.voters().includes(C) ?? false

  it.each([1, 10, 20, 30])('the joiners find each other and go on (seed %i)', async (seed) => {
    const { expectCluster } = await afterDeath(hasVote, seed)
    await expectCluster()
  })

  it('the joiners find each other after they are killed too', async () => {
    const { b, c, expectCluster } = await afterDeath(hasVote)
    for (const machine of [b, c]) await machine.kill()
    for (const machine of [b, c]) machine.start(SHARED_UNIT)
    await expectCluster()
  })

  // A Go leader gives the vote at once, whether or not the joiner has the addresses.
  it('joiners without addresses ask for one, and go on with it', async () => {
    const { world, b, c, expectCluster } = await afterDeath(hasVote)
    for (const machine of [b, c]) await machine.kill()
    for (const machine of [b, c]) machine.stored = [addressOf(A)]
    for (const machine of [b, c]) machine.start(SHARED_UNIT)
    await world.clock.advance(40_000)
    for (const { logged } of [b, c]) expect(logged).toMatch(/no address is known.*--bootstrap and its address/)
    await c.kill()
    c.start({ bootstrap: [addressOf(B)] })
    await expectCluster()
  })
})

describe('if the founder dies before the second joiner has a vote', () => {
  const isListed = ({ session }: Machine) => session?.membership.isMember(C) ?? false

  async function withoutQuorum() {
    const found = await afterDeath(isListed)
    const { world, b, c } = found
    expect(b.session?.membership.voters()).toEqual([A, B].sort())
    await world.clock.advance(40_000)
    expect([b.isReady, c.isReady]).toEqual([false, false])
    expect(c.logged).toMatch(new RegExp(`Missing ${A}.*Start the missing peers.*state recover`))
    return found
  }

  it('the joiners go on when it returns', async () => {
    const { a, expectCluster } = await withoutQuorum()
    a.start()
    await expectCluster()
  })

  it('the joiners go on after `state recover`, once one has the address of the other', async () => {
    const { world, b, c, expectCluster } = await withoutQuorum()
    for (const machine of [b, c]) {
      await machine.kill()
      await recover(new MemoryStorage(machine.folder.disk), configurationOf([B, C].sort()))
      const joinedThrough = await machine.folder.joinedThrough()
      await machine.folder.disown()
      await machine.folder.markJoined(joinedThrough ?? [])
      await machine.folder.keepOrigin({ by: 'operator' })
    }
    for (const machine of [b, c]) machine.start(SHARED_UNIT)
    await world.clock.advance(40_000)
    expect(b.logged).toMatch(new RegExp(`Missing ${C} .no address is known.*--bootstrap and its address`))
    await b.kill()
    b.start({ bootstrap: [addressOf(C)] })
    await expectCluster()
  })
})
