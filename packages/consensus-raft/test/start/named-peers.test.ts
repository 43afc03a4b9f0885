import { describe, expect, it, onTestFinished } from 'vitest'
import { addressOf, type Machine, Machines } from './machines.ts'
import { PEERS } from './start-cases.ts'

const [A, B, C] = PEERS
const ALL = { namedPeers: PEERS }
const REFUSED = { code: 'LOG_MISSING', data: { doAnswer: true } }

function machines() {
  const world = new Machines()
  onTestFinished(() => world.stop())
  const ready = async (...all: readonly Machine[]) =>
    expect(await world.until(() => all.every(({ isReady }) => isReady))).toBe(true)
  return { world, ready, a: world.add(A), b: world.add(B), c: world.add(C) }
}

const alerted = ({ session }: Machine) => session?.alerts?.().map(({ name, peer }) => `${name} ${peer}`)

describe('a new peer with peer_addresses', () => {
  it('refuses to bootstrap beside a named peer that has a cluster, also once that peer is down', async () => {
    const { world, ready, a, b } = machines()
    a.start()
    await ready(a)
    b.start({ namedPeers: [A] })
    await world.clock.advance(5_000)
    expect(b.error).toMatchObject({ ...REFUSED, message: expect.stringContaining(`--bootstrap ${addressOf(A)}`) })
    await world.outcome(a.stop())
    b.start({ namedPeers: [A] })
    await world.clock.advance(60_000)
    expect(b.error).toMatchObject({ code: 'LOG_MISSING' })
  })

  it.each([
    ['all name all', [PEERS, PEERS, PEERS]],
    ['two name the first', [[], [A], [A]]],
    ['two name the last', [[C], [C], []]],
  ])('leaves one cluster if they start together and %s', async (_, names) => {
    const { world, a, b, c } = machines()
    for (const [index, machine] of [a, b, c].entries()) machine.start({ namedPeers: names[index] ?? [] })
    await world.clock.advance(30_000)
    expect([a, b, c].filter(({ isReady }) => isReady)).toHaveLength(1)
    for (const { error, isReady } of [a, b, c]) if (!isReady) expect(error).toMatchObject(REFUSED)
  })

  it.each([
    [A, B],
    [B, A],
  ])('leaves one cluster if the named peer is itself waiting for a third (%#)', async (first, second) => {
    const { world, a, b } = machines()
    world.all.get(first)?.start({ namedPeers: [C] })
    await world.clock.advance(1_000)
    world.all.get(second)?.start({ namedPeers: [first] })
    await world.clock.advance(30_000)
    expect([a, b].filter(({ isReady }) => isReady)).toHaveLength(1)
  })

  it('starts the cluster if the others are down, and lets them join', async () => {
    const { world, ready, a, b, c } = machines()
    a.start(ALL)
    await ready(a)
    expect(a.logged).toContain('starting a new cluster without')
    for (const machine of [b, c]) machine.start({ ...ALL, bootstrap: [addressOf(A)] })
    await ready(b, c)
    await world.clock.advance(30_000)
    for (const machine of [a, b, c]) expect(machine.logged).not.toContain('separate')
  })

  it.each([
    ['one --bootstrap', { bootstrap: [addressOf(C)] }],
    ['a fixed peerset', { initPeerset: PEERS }],
  ])('forms one cluster with peers that share %s', async (_, flags) => {
    const { ready, a, b, c } = machines()
    for (const machine of [a, b, c]) machine.start({ ...ALL, ...flags })
    await ready(a, b, c)
    expect(a.session?.membership.peers()).toHaveLength(3)
  })

  it('rejoins a named peer that lists it', async () => {
    const { world, ready, a, b, c } = machines()
    for (const machine of [a, b, c]) machine.start({ initPeerset: PEERS })
    await ready(a, b, c)
    await a.pin('kept')
    await world.outcome(c.stop())
    const replaced = world.add(C)
    world.redialMs = 5_000
    replaced.start({ namedPeers: [A] })
    await ready(replaced)
    expect(replaced.logged).not.toContain('initializing raft cluster')
    expect(await replaced.pinsAmong(['kept'])).toEqual(['kept'])
  })

  it('starts a cluster of its own after `state cleanup`', async () => {
    const { ready, a, b } = machines()
    a.start()
    await ready(a)
    await b.folder.writeStartNote({ peerset: [], members: [], isAnew: true })
    b.start({ namedPeers: [A] })
    await ready(b)
  })
})

describe('two clusters that exist already', () => {
  async function separate(name: (b: Machine) => void) {
    const { world, ready, a, b } = machines()
    for (const machine of [a, b]) machine.start()
    await ready(a, b)
    await world.outcome(b.stop())
    name(b)
    await world.clock.advance(20_000)
    return { world, ready, a, b }
  }

  it.each([
    ['peer_addresses', (b: Machine) => b.start({ namedPeers: [A] })],
    [
      'the peerstore',
      (b: Machine) => {
        b.peerstore = [A]
        b.start()
      },
    ],
  ])('are reported on both sides if one has the other in %s', async (_, name) => {
    const { a, b } = await separate(name)
    for (const [machine, other] of [
      [a, B],
      [b, A],
    ] as const) {
      expect(machine.logged.match(/run separate clusters/g)).toHaveLength(1)
      expect(alerted(machine)).toEqual([`two_histories ${other}`])
      expect(machine.session?.status()).toMatchObject({ ready: true, differsFrom: [{ peer: other, index: 0 }] })
    }
  })

  it.each([
    ['one has joined the other', { namedPeers: [A], bootstrap: [addressOf(A)] }],
    ['the name is removed', {}],
  ])('are no longer reported once %s', async (_, flags) => {
    const { world, ready, a, b } = await separate((machine) => machine.start({ namedPeers: [A] }))
    await world.outcome(b.stop())
    b.start(flags)
    await ready(b)
    await world.clock.advance(90_000)
    expect([alerted(a), alerted(b)]).toEqual([[], []])
  })
})
