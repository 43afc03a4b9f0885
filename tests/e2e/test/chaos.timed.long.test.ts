import { it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { expectPins, SteadyWriter } from '../src/pins.ts'

/** Use `CHAOS_ROUNDS=200 CHAOS_SEED=7 pnpm exec vitest run --project timed tests/e2e/test/chaos` for more rounds. */
const ROUNDS = Number(process.env.CHAOS_ROUNDS ?? 8)
const SEED = Number(process.env.CHAOS_SEED ?? 1)
const READY_LIMIT_MS = 15_000

it(
  `${ROUNDS} rounds of "kill -9 a random peer under steady pins, restart it" lose no acknowledged pin (seed ${SEED})`,
  async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } })
    await cluster.startFixed()
    const writer = new SteadyWriter(() => peers.filter((peer) => peer.running), 'chaos', 200)
    const times: number[] = []
    let random = SEED
    for (let round = 0; round < ROUNDS; round++) {
      random = (Math.imul(random, 1_103_515_245) + 12_345) >>> 0
      const victim = peers[(random >>> 16) % peers.length]
      if (!victim) throw new Error('three peers')
      await victim.kill()
      const acknowledged = [...writer.acknowledged]
      const started = performance.now()
      victim.start()
      await victim.ready(READY_LIMIT_MS)
      times.push(performance.now() - started)
      // READY guarantees that every previously acknowledged pin is present, so check without retrying.
      await expectPins(victim, acknowledged)
    }
    const all = await writer.stop()
    for (const peer of peers) await within(10_000, peers, () => expectPins(peer, all))
    await expectGoodStart(peers)
    times.sort((a, b) => a - b)
    const at = (share: number) => Math.round(times[Math.min(times.length - 1, Math.floor(times.length * share))] ?? 0)
    process.stdout.write(
      `${all.size} pins acknowledged; ready after kill -9: median ${at(0.5)} ms, 95 % ${at(0.95)} ms, worst ${at(1)} ms\n`,
    )
  },
  ROUNDS * (READY_LIMIT_MS + 5_000),
)
