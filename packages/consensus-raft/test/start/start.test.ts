import { describe, expect, it, onTestFinished } from 'vitest'
import { addressOf, Machines, REDIAL_MS } from './machines.ts'
import { ALL_CASES, checkCase, folderOf, PEERS, titleOf } from './start-cases.ts'

const [A, B, C] = PEERS
const SHARED_UNIT = { bootstrap: [addressOf(A)] }

/** `every-start.sim.long.test.ts` runs the other cases. */
const SAMPLE = ALL_CASES.filter((_, n) => n % 61 === 0)

it.each(SAMPLE.map((peers) => [titleOf(peers), peers] as const))('three peers keep their pins: %s', (_, peers) =>
  checkCase(peers),
)

it('of two peers that join at once, one knows the address of the other without having met it', async () => {
  const world = new Machines()
  onTestFinished(() => world.stop())
  const [a, b, c] = [world.add(A), world.add(B), world.add(C)]
  world.brokenLink = [B, C]
  a.start()
  await world.until(() => a.isReady)
  for (const machine of [b, c]) machine.start(SHARED_UNIT)
  expect(await world.until(() => b.isReady && c.isReady)).toBe(true)
  expect(b.learned.has(addressOf(C)) || c.learned.has(addressOf(B))).toBe(true)
})

it('an initial peer that waits for a peer which stays down starts once the others have a leader', async () => {
  const GONE = '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m'
  const world = new Machines()
  onTestFinished(() => world.stop())
  const [a, b, c] = [world.add(A), world.add(B), world.add(C)]
  a.peerstore = [GONE]
  for (const machine of [a, b, c]) machine.start({ initPeerset: PEERS })
  expect(await world.until(() => b.isReady && c.isReady)).toBe(true)
  await b.pin('acknowledged')
  expect(await world.until(() => a.isReady, 5_000), a.logged).toBe(true)
  expect(await a.pinsAmong(['acknowledged'])).toEqual(['acknowledged'])
  expect(a.logged).not.toContain('initializing raft cluster')
})

describe('a founder on a new volume', () => {
  async function afterLoss() {
    const world = new Machines()
    onTestFinished(() => world.stop())
    const [a, b, c] = [
      world.add(A),
      world.add(B, await folderOf(B, 'intact')),
      world.add(C, await folderOf(C, 'intact')),
    ]
    const startOthers = async () => {
      for (const machine of [b, c]) machine.start(SHARED_UNIT)
      expect(await world.until(() => b.isReady && c.isReady)).toBe(true)
    }
    return { world, a, b, startOthers }
  }

  it('starts no cluster if its --bootstrap names itself and a member is running', async () => {
    const { world, a, startOthers } = await afterLoss()
    await startOthers()
    world.redialMs = REDIAL_MS
    a.start(SHARED_UNIT)
    expect(await world.until(() => a.isReady)).toBe(true)
    expect(await a.pinsAmong(['latest'])).toEqual(['latest'])
    expect(a.logged).not.toContain('initializing raft cluster')
  })

  it('stops for good, and keeps its log, if it has taken writes before the members return', async () => {
    const { world, a, b, startOthers } = await afterLoss()
    a.start(SHARED_UNIT)
    await world.until(() => a.isReady)
    await a.pin('meanwhile')
    const log = a.folder.disk
    await startOthers()
    expect(await b.pinsAmong(['latest'])).toEqual(['latest'])
    await world.stop()
    a.start(SHARED_UNIT)
    await world.until(() => a.error !== undefined)
    expect(a.error).toMatchObject({ code: 'SECOND_CLUSTER', data: { hasPins: true } })
    expect(a.folder.disk).toBe(log)
  })

  it('keeps its new cluster if the operator has run `state cleanup`', async () => {
    const { world, a, b, startOthers } = await afterLoss()
    await a.folder.writeStartNote({ peerset: [], members: [], isAnew: true })
    a.start(SHARED_UNIT)
    await world.until(() => a.isReady)
    await startOthers()
    await world.clock.advance(10_000)
    expect(a.session?.membership.peers()).toEqual([A])
    expect(await b.pinsAmong(['latest'])).toEqual(['latest'])
    expect(b.logged).toContain('state cleanup')
  })
})

describe('new peers that are told to join each other', () => {
  const advice = { fix: expect.stringMatching(/^(?!.*secret).*delete the file raft\.join.*init_peerset/) }

  async function afterFailure(others: readonly string[] = []) {
    const world = new Machines()
    onTestFinished(() => world.stop())
    const [a, b] = [world.add(A), world.add(B)]
    a.start({ bootstrap: [addressOf(B), ...others] })
    await world.clock.advance(2_000)
    b.start(SHARED_UNIT)
    await world.until(() => a.error !== undefined && b.error !== undefined)
    return { world, a, b }
  }

  it('all say how to start a cluster, even the one that outlives the others, or has lost the flag', async () => {
    const { world, a, b } = await afterFailure()
    for (const { error } of [a, b]) expect(error).toMatchObject({ code: 'PEER_UNREACHABLE', ...advice })
    for (const machine of [a, b]) machine.start()
    await world.until(() => a.error !== undefined)
    expect(a.error).toMatchObject({ code: 'JOIN_INTENT', ...advice })
  })

  it('advise checking only the address that has not answered', async () => {
    const { a } = await afterFailure([addressOf(C)])
    expect(a.error).toMatchObject({ fix: expect.stringContaining(`; for ${addressOf(C)}: check that`) })
  })

  it.each(['one peer', 'init_peerset'])('form one cluster as advised, with %s', async (way) => {
    const { world, a, b } = await afterFailure()
    const founders = way === 'one peer' ? [a] : [a, b]
    const initPeerset = way === 'one peer' ? [] : [A, B].map(addressOf)
    for (const { folder } of founders) await folder.forgetJoin()
    for (const machine of [a, b]) machine.start(founders.includes(machine) ? { initPeerset } : SHARED_UNIT)
    expect(await world.until(() => a.isReady && b.isReady)).toBe(true)
    expect(b.session?.membership.peers()).toHaveLength(2)
  })
})

it('a member that is told to join another cluster stops, and resumes without the flag', async () => {
  const OTHER = '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m'
  const world = new Machines()
  onTestFinished(() => world.stop())
  const [b, c] = [world.add(B, await folderOf(B, 'intact')), world.add(C, await folderOf(C, 'intact'))]
  world.add(OTHER).start()
  b.start({ bootstrap: [addressOf(OTHER)] })
  await world.until(() => b.error !== undefined || b.isReady)
  expect(b.error).toMatchObject({ code: 'OTHER_CLUSTER' })
  await world.outcome(b.stop())
  for (const machine of [b, c]) machine.start()
  expect(await world.until(() => b.isReady)).toBe(true)
  expect(await b.pinsAmong(['latest'])).toEqual(['latest'])
})

it('a peer that was removed while it was down exits, and says how to rejoin', async () => {
  const world = new Machines()
  onTestFinished(() => world.stop())
  const add = async (id: string) => world.add(id, await folderOf(id, 'intact'))
  const [a, b, c] = [await add(A), await add(B), await add(C)]
  for (const machine of [a, b]) machine.start()
  await world.until(() => a.isReady && b.isReady)
  await world.outcome(Promise.resolve(a.session?.peers.remove(C)))
  await world.clock.advance(60_000)
  c.start()
  await world.until(() => c.error !== undefined)
  expect(c.error).toMatchObject({ code: 'REMOVED' })
  expect(c.logged).toContain('reports that this peer was removed from the cluster. To rejoin: daemon --bootstrap /ip4')
})
