import { setTimeout as sleep } from 'node:timers/promises'
import { PLAIN } from '../src/elections.ts'
import { SeededPeers } from '../src/seeded.ts'
import type { Scenario } from './scenario.ts'

/** Maximum delay before a machine comes back, in milliseconds. */
const LATE_MAX = 3_000

/** One peer of a fixed peerset loses its volume while another peer is down. The peers then restart in random order. */
export const lostVolume: Scenario = async ({ test, random, watch }) => {
  const seeded = await SeededPeers.create(test, 3, PLAIN)
  const { peers } = seeded
  const cluster = watch('seeded')
  for (const peer of peers) cluster.enter(peer)
  for (const peer of peers) cluster.start(peer)
  await cluster.ready(...peers)
  cluster.startWriting()

  return async (round) => {
    const off = random.pick(peers)
    const emptied = random.pick(peers.filter((peer) => peer !== off))
    await cluster.makesProgress()
    await off.kill()
    await cluster.makesProgress()
    await emptied.kill()
    await seeded.loseVolume(emptied)
    // In half of the rounds, the only peer that has all acknowledged pins restarts last.
    const late = round % 2 === 0 ? peers.filter((peer) => peer !== off && peer !== emptied) : [off]
    for (const peer of late) await peer.kill()
    for (const peer of peers) if (!late.includes(peer) && !peer.running) cluster.start(peer)
    await sleep(random.int(0, LATE_MAX))
    for (const peer of late) cluster.start(peer)
    await cluster.ready(...peers)
    await cluster.agreesOnPeerset()
  }
}
