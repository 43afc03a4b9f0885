import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import { slowness } from '../src/machine.ts'
import { expectPins, SteadyWriter } from '../src/pins.ts'
import { expectReadyInTime, ROUNDS, rateFor } from '../src/ready-times.ts'

/** Real members have machines of their own, so these must not take the CPU from the peer that is being timed. */
const MEMBER = { ...NO_IPFS, enter: ['nice', '-n', '10'] } as const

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
