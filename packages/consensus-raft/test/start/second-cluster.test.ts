import { MemoryStorage, recover } from '@cluster/raft'
import { describe, expect, it, onTestFinished } from 'vitest'
import { addressOf, type Machine, Machines } from './machines.ts'
import { folderOf, PEERS } from './start-cases.ts'

const [A, B, C] = PEERS
const SHARED_UNIT = { bootstrap: [addressOf(A)] }

/** What `state cleanup` does. */
async function cleanUp({ folder }: Machine): Promise<void> {
  const members = (await folder.origin())?.older?.members ?? []
  await folder.replace()
  await folder.forgetJoin()
  await folder.writeStartNote({ peerset: [], members, isAnew: members.length === 0 })
}

/** `a` and `b` have formed a second cluster. `c` has returned with the only log, but reaches only `b`. */
async function afterReturn() {
  const world = new Machines()
  onTestFinished(() => world.stop())
  const [a, b, c] = [world.add(A), world.add(B), world.add(C, await folderOf(C, 'intact'))]
  for (const machine of [a, b]) machine.start(SHARED_UNIT)
  expect(await world.until(() => a.isReady && b.isReady)).toBe(true)
  await a.pin('meanwhile')
  world.brokenLink = [A, C]
  c.start(SHARED_UNIT)
  await world.clock.advance(10_000)
  expect(b.error).toMatchObject({ code: 'SECOND_CLUSTER' })
  const restart = async (machine: Machine, meanwhile?: (machine: Machine) => Promise<void>) => {
    await world.outcome(machine.stop())
    await meanwhile?.(machine)
    machine.start(SHARED_UNIT)
    await world.clock.advance(15_000)
  }
  const heal = async () => {
    world.brokenLink = []
    world.dial(C, A)
    await world.clock.advance(10_000)
  }
  const expectRecoveryFromC = async () => {
    for (const { logged } of [a, b, c]) expect(logged).toContain(`on ${C} \`ipfs-cluster-service state recover`)
    await restart(c, async ({ folder }) => {
      const servers = PEERS.map((id) => ({ id, suffrage: id === C ? 'voter' : 'non-voter' }) as const)
      await recover(new MemoryStorage(folder.disk), { servers })
      await folder.disown()
      await folder.keepOrigin({ by: 'operator' })
    })
    expect(await world.until(() => [a, b, c].every(({ isReady }) => isReady))).toBe(true)
    for (const machine of [a, b, c]) expect(await machine.pinsAmong(['latest'])).toEqual(['latest'])
    for (const { logged } of [a, b]) expect(logged).not.toContain('start over')
  }
  return { world, a, b, c, restart, heal, expectRecoveryFromC }
}

describe('a peer that has given up a second cluster', () => {
  it('does not rejoin it for --bootstrap, and makes it yield too', async () => {
    const { a, b, restart, heal, expectRecoveryFromC } = await afterReturn()
    await restart(b, cleanUp)
    for (const { logged } of [a, b]) expect(logged).not.toContain('state recover')
    expect(a.error).toMatchObject({ code: 'SECOND_CLUSTER', data: { peer: C, hasPins: true } })
    await restart(a, cleanUp)
    await heal()
    await expectRecoveryFromC()
  })

  it('waits for the older cluster while its --bootstrap target is down, also after a restart', async () => {
    const { world, a, b, restart, heal, expectRecoveryFromC } = await afterReturn()
    await world.outcome(a.stop())
    await restart(b, cleanUp)
    await restart(b)
    expect(b.logged).toContain(`${C} lists this peer as a member`)
    await restart(a)
    await restart(a, cleanUp)
    await heal()
    await expectRecoveryFromC()
  })

  it('rejoins it if the operator keeps that side', async () => {
    const { world, a, b, c, restart } = await afterReturn()
    await world.outcome(c.stop())
    await restart(a, ({ folder }) => folder.keepOrigin(undefined))
    await restart(b, ({ folder }) => folder.keepOrigin(undefined))
    expect(await b.pinsAmong(['meanwhile'])).toEqual(['meanwhile'])
    expect(a.isReady).toBe(true)
  })

  it('joins a cluster that the operator has started with `state cleanup`', async () => {
    const { world, a, b, c, restart } = await afterReturn()
    await world.outcome(c.stop())
    await restart(a, cleanUp)
    await restart(b, cleanUp)
    expect(b.isReady).toBe(true)
  })
})

it('a peer without a log cannot shorten the recorded members of another', async () => {
  const world = new Machines()
  onTestFinished(() => world.stop())
  const [a, b] = [world.add(A), world.add(B)]
  await a.folder.writeStartNote({ peerset: [], members: PEERS, isAnew: false })
  await b.folder.writeStartNote({ peerset: [], members: [A, B], isAnew: false })
  for (const machine of [a, b]) machine.start()
  await world.clock.advance(2_000)
  expect((await a.folder.startNote())?.members.toSorted()).toEqual(PEERS.toSorted())
  world.add(C, await folderOf(C, 'intact')).start()
  await world.clock.advance(10_000)
  for (const { logged } of [a, b]) {
    expect(logged).toContain(`on ${C} \`ipfs-cluster-service state recover`)
    expect(logged).not.toContain('start over')
  }
})
