import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import { slowness } from '../src/machine.ts'
import { expectPins, SteadyWriter } from '../src/pins.ts'

/**
 * How many restarts and joins are measured. Each is timed until the peer is READY, which means that it is a reachable
 * member and has applied everything that was committed before it started.
 */
const ROUNDS = Number(process.env.READY_ROUNDS ?? 4)
const LIMIT_MS = 2_000
const WRITES_PER_SECOND = 200
/** Real members have machines of their own, so these must not take the CPU from the peer that is being timed. */
const MEMBER = { ...NO_IPFS, enter: ['nice', '-n', '10'] } as const

/**
 * The load that takes the same share of this machine as `WRITES_PER_SECOND` takes of the reference machine. A fixed rate
 * would saturate a slow machine, and the times would then grow much faster than the limit.
 */
const rateFor = (slowdown: number): number => WRITES_PER_SECOND / slowdown

/**
 * Checks that all times are within the limit. The limit is multiplied by this machine's slowdown relative to a
 * reference machine that starts Node in 30 ms. The slowdown is measured before the test (`before`) and again now, and
 * the higher value is used.
 */
async function expectReadyInTime(what: string, times: readonly number[], before: number): Promise<void> {
  const sorted = [...times].sort((a, b) => a - b).map(Math.round)
  const limit = LIMIT_MS * Math.max(before, await slowness())
  process.stdout.write(
    `${what}: ready after ${sorted[sorted.length >> 1]} ms in the median, ${sorted.at(-1)} ms at worst, of ${times.length}; ` +
      `limit on this machine: ${Math.round(limit)} ms\n`,
  )
  for (const time of times) expect(time).toBeLessThan(limit)
}

it(
  `${ROUNDS} of ${ROUNDS} restarts after kill -9 are ready within 2 s, with every acknowledged pin, under 200 writes/s`,
  async () => {
    const before = await slowness()
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    await cluster.startFixed()
    const [a, b, victim] = peers
    if (!a || !b || !victim) throw new Error('three peers')
    const writer = new SteadyWriter(() => [a, b], 'steady', rateFor(before))
    const times: number[] = []
    for (let round = 0; round < ROUNDS; round++) {
      await victim.kill()
      const acknowledged = [...writer.acknowledged]
      const started = performance.now()
      victim.start()
      await victim.ready()
      times.push(performance.now() - started)
      await expectPins(victim, acknowledged)
    }
    const all = await writer.stop()
    for (const peer of peers) await within(5_000, peers, () => expectPins(peer, all))
    await expectReadyInTime('restarts', times, before)
  },
  ROUNDS * 15_000 + 60_000,
)

it(
  `${ROUNDS} of ${ROUNDS} joins are ready within 2 s, with every pin that was acknowledged before, under 200 writes/s`,
  async () => {
    const before = await slowness()
    await using cluster = await TestCluster.create()
    const members = await cluster.addPeers(3, MEMBER)
    await cluster.startFixed()
    const [first] = members
    if (!first) throw new Error('three peers')
    const writer = new SteadyWriter(() => members, 'joining', rateFor(before))
    const times: number[] = []
    for (let round = 0; round < ROUNDS; round++) {
      const joiner = await cluster.addPeer(NO_IPFS)
      const before = [...writer.acknowledged]
      const started = performance.now()
      joiner.start({ args: ['--bootstrap', first.address] })
      await joiner.ready()
      times.push(performance.now() - started)
      await expectPins(joiner, before)
      // Use --force: these peers have no IPFS, so none of them can confirm that it holds a replica.
      await first.ctlOk('peers', 'rm', '--force', joiner.id)
      expect(await joiner.exited()).toBe(0)
    }
    const all = await writer.stop()
    for (const peer of members) await within(5_000, members, () => expectPins(peer, all))
    await expectReadyInTime('joins', times, before)
  },
  ROUNDS * 15_000 + 60_000,
)
