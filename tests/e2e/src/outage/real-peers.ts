import { setTimeout as sleep } from 'node:timers/promises'
import { WITH_ADMIN } from '../accounts.ts'
import { TestCluster } from '../cluster.ts'
import { enableGateway } from '../gateway.ts'
import type { Peer } from '../peer.ts'
import { damageOf, storedBlocks } from '../stored-blocks.ts'
import { GATEWAY, type Member, type ThreePeers } from './peers.ts'

export interface RealPeers extends ThreePeers {
  readonly members: readonly (Member & { readonly peer: Peer })[]
}

/** Starts three daemons with embedded nodes. Their only outage is a stop. */
export async function startRealPeers(): Promise<RealPeers> {
  const cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3)
  for (const peer of peers) {
    await peer.configure(WITH_ADMIN)
    await enableGateway(peer, GATEWAY)
  }
  await cluster.startFixed()
  return {
    members: peers.map((peer) => ({
      peer,
      id: peer.id,
      name: peer.name,
      restUrl: peer.restUrl,
      holds: async (cid) => damageOf(await storedBlocks({ peer }), cid) === undefined,
    })),
    folder: cluster.folder,
    run: (work) => work(),
    now: () => performance.now(),
    pause: (ms) => sleep(ms),
    async begin(outage, member) {
      if (outage !== 'stopped') throw new Error(`a real peer cannot be ${outage}`)
      const code = await peers.find(({ id }) => id === member.id)?.stop()
      if (code !== 0) throw new Error(`${member.name} exited with code ${code}\n${cluster.logs()}`)
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}
