import { expect, it, onTestFinished, vi } from 'vitest'
import { PEERS, peerIdAt, World } from '../support/world.ts'

it('a peer is not safe to stop while another voter answers, but is down for raft', async () => {
  const world = await World.start(3)
  onTestFinished(() => world.stop())
  const check = async () => (await world.run(world.first.cluster.peerCheck(PEERS[1]))).stop
  expect(await check()).toMatchObject({ isSafe: true })
  const { consensus } = world.first.deps
  const quorum = { voters: world.members, down: [PEERS[2]], failureTolerance: 0 }
  const status = { ...consensus.status(), quorum }
  vi.spyOn(consensus, 'status').mockReturnValue(status)
  expect(await check()).toMatchObject({ isSafe: false, reasons: [expect.stringContaining('no quorum')] })
})

it('a peer is neither safe to stop nor removed while the other voters cannot reach each other', async () => {
  const world = await World.start(3)
  onTestFinished(() => world.stop())
  const check = async () => (await world.run(world.first.cluster.peerCheck(PEERS[0]))).stop
  world.cut(PEERS[1], PEERS[2])
  await world.clock.advance(45_000)
  expect(await check()).toMatchObject({ isSafe: false, reasons: [expect.stringContaining('cannot reach each other')] })
  await world.clock.advance(90_000)
  await expect(world.run(world.first.cluster.peerRemove(PEERS[0]))).rejects.toMatchObject({ code: 'QUORUM_NEEDED' })
  world.heal()
  await world.clock.advance(45_000)
  expect(await check()).toMatchObject({ isSafe: true })
})

it.each(['not connected', 'relayed'])(
  'a peer is neither safe to stop nor removed if the other voters are %s, before any ping says so',
  async (link) => {
    const world = await World.start(3)
    onTestFinished(() => world.stop())
    const [relay, second, third] = PEERS
    const unconfirmed = (id: string) => (id === relay ? [] : [second, third].filter((other) => other !== id))
    if (link === 'relayed') world.relayingOf = (id) => ({ isRelay: true, relayed: [], unconfirmed: unconfirmed(id) })
    else world.cut(second, third)
    const { cluster } = world.first
    expect((await world.run(cluster.peerCheck(relay))).stop.isSafe).toBe(false)
    await expect(world.run(cluster.peerRemove(relay))).rejects.toMatchObject({ code: 'QUORUM_NEEDED' })
    expect((await world.run(cluster.peerCheck(second))).stop.isSafe).toBe(true)
  },
)

it('the only relay of the other voters is neither safe to stop nor removed, until another can take over', async () => {
  const world = await World.start(4)
  onTestFinished(() => world.stop())
  const [relay, second, third, fourth] = PEERS
  const behindNat: readonly string[] = [second, third, fourth]
  const relays = new Set<string>([relay])
  world.relayingOf = (id) => ({
    isRelay: relays.has(id),
    relayed: relays.has(id) ? [] : behindNat.filter((other) => other !== id && !relays.has(other)),
  })
  const { cluster } = world.first
  const isSafe = async (peer: string) => (await world.run(cluster.peerCheck(peer))).stop.isSafe
  await world.clock.advance(45_000)
  expect([await isSafe(relay), await isSafe(second)]).toEqual([false, true])
  await expect(world.run(cluster.peerRemove(relay))).rejects.toThrow('only through its relay')
  relays.add(fourth)
  await world.clock.advance(45_000)
  expect(await isSafe(relay)).toBe(true)
})

it.each([
  { dialable: 5, crashed: [], failureTolerance: 2, neededRelays: undefined },
  { dialable: 3, crashed: [], failureTolerance: 2, neededRelays: undefined },
  { dialable: 2, crashed: [], failureTolerance: 1, neededRelays: undefined },
  { dialable: 2, crashed: [1], failureTolerance: 0, neededRelays: [PEERS[0]] },
  { dialable: 1, crashed: [], failureTolerance: 0, neededRelays: [PEERS[0]] },
])(
  'five voters tolerate $failureTolerance failures if $dialable can be dialed, and $crashed are down',
  async ({ dialable, crashed, ...expected }) => {
    const world = await World.start(5)
    onTestFinished(() => world.stop())
    const voters = world.members
    const behindNat = voters.slice(dialable)
    world.relayingOf = (id) => ({
      isRelay: true,
      relayed: behindNat.includes(id) ? behindNat.filter((other) => other !== id) : [],
    })
    for (const index of crashed) world.crash(index)
    await world.clock.advance(45_000)
    const { consensus } = world.first.deps
    const quorum = { voters, down: crashed.map(peerIdAt), failureTolerance: 2 - crashed.length }
    const status = { ...consensus.status(), quorum }
    vi.spyOn(consensus, 'status').mockReturnValue(status)
    expect(world.first.cluster.peerStatus().quorum).toEqual({ ...quorum, ...expected })
  },
)

it('a peer that is down is safe to wipe, unless its pinset is known to differ', async () => {
  const world = await World.start(3)
  onTestFinished(() => world.stop())
  const check = () => world.run(world.first.cluster.peerCheck(PEERS[1]))
  world.crash(1)
  const { consensus } = world.first.deps
  const status = consensus.status()
  const differ = (peer: string) =>
    vi.spyOn(consensus, 'status').mockReturnValue({ ...status, differsFrom: [{ peer, index: 4 }] })
  differ(PEERS[2])
  expect((await check()).wipe.isSafe).toBe(true)
  differ(PEERS[1])
  expect(await check()).toMatchObject({
    stop: { isSafe: true },
    wipe: { isSafe: false, reasons: [expect.stringContaining('split-brain.md')] },
  })
})
