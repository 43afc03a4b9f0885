import { expect } from 'vitest'
import { PLAIN } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import type { Stage } from './run-rounds.ts'
import type { WatchedCluster } from './watched-cluster.ts'

export interface JoinedOptions {
  name: string
  peers: number
  /** How many pins the founder makes while it is alone. */
  earlyPins: number
}

/**
 * Creates a cluster as people do by hand: first one peer, and then the others join. From now on there are new pins all
 * the time.
 */
export async function joinedCluster({ test, watch }: Stage, options: JoinedOptions): Promise<WatchedCluster> {
  const cluster = watch(options.name)
  const [founder, ...joiners] = await test.addPeers(options.peers, PLAIN)
  if (founder === undefined) throw new RangeError('a cluster without peers')
  cluster.enter(founder)
  cluster.start(founder)
  await cluster.ready(founder)
  await cluster.pinMany(founder, options.earlyPins)
  cluster.startWriting()
  for (const joiner of joiners) {
    cluster.enter(joiner)
    await join(cluster, joiner, founder)
  }
  return cluster
}

export async function join(cluster: WatchedCluster, joiner: Peer, through: Peer): Promise<void> {
  cluster.start(joiner, '--bootstrap', through.address)
  await cluster.ready(joiner)
  await cluster.isWhole()
}

/** Removes a member as docs/operations/starting.md says. It joins again when the others have continued without it. */
export async function removeAndReturn(cluster: WatchedCluster, gone: Peer, by: Peer): Promise<void> {
  const wasRunning = gone.running
  // Without IPFS no peer can confirm a replica.
  await by.ctlOk('peers', 'rm', '--force', gone.id)
  if (wasRunning) expect(await gone.exited(), `${gone.name} was removed: ${gone.tail()}`).toBe(0)
  await cluster.goesOn()
  await join(cluster, gone, by)
  await cluster.goesOn()
}
