import { it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import { slowness } from '../src/machine.ts'
import { expectPins, SteadyWriter } from '../src/pins.ts'
import { expectReadyInTime, ROUNDS, rateFor } from '../src/ready-times.ts'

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
