import { expect } from 'vitest'
import { PLAIN } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import type { Stage } from './scenario.ts'
import type { WatchedCluster } from './watched-cluster.ts'

export interface JoinedOptions {
  name: string
  peers: number
  /** Number of pins that the initial peer writes while it is alone. */
  earlyPins: number
}

/**
 * Creates a cluster the manual way: one peer starts, then the others join. Pins are written continuously from then on.
 */
export async function joinedCluster({ test, watch }: Stage, options: JoinedOptions): Promise<WatchedCluster> {
  const cluster = watch(options.name)
  const [initial, ...joiners] = await test.addPeers(options.peers, PLAIN)
  if (initial === undefined) throw new RangeError('a cluster without peers')
  cluster.enter(initial)
  cluster.start(initial)
  await cluster.ready(initial)
  await cluster.pinMany(initial, options.earlyPins)
  cluster.startWriting()
  for (const joiner of joiners) {
    cluster.enter(joiner)
    await join(cluster, joiner, initial)
  }
  return cluster
}

export async function join(cluster: WatchedCluster, joiner: Peer, through: Peer): Promise<void> {
  cluster.start(joiner, '--bootstrap', through.address)
  await cluster.ready(joiner)
  await cluster.agreesOnPeerset()
}

/**
 * Removes the member `gone` as described in docs/operations/starting.md. Lets that peer rejoin after the remaining
 * peers have committed more pins.
 */
export async function removeAndReturn(cluster: WatchedCluster, gone: Peer, by: Peer): Promise<void> {
  const wasRunning = gone.running
  // Use --force: these peers have no IPFS, so none of them can confirm that it holds a replica.
  await by.ctlOk('peers', 'rm', '--force', gone.id)
  if (wasRunning) expect(await gone.exited(), `${gone.name} was removed: ${gone.tail()}`).toBe(0)
  await cluster.makesProgress()
  await join(cluster, gone, by)
  await cluster.makesProgress()
}
