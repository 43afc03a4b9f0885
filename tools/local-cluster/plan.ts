import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'

/** One peer of the local cluster: its folder and where it listens. All on loopback. */
export interface PeerPlan {
  readonly name: string
  readonly folder: string
  readonly rest: number
  readonly proxy: number
  readonly cluster: number
  readonly pinsvc: number
  readonly swarm: number
}

export const PEERS_MAX = 9

/** Peer 0 has the well-known ports of IPFS Cluster; each further peer has them 100 higher. */
export function planPeers(count: number, dataFolder: string, portOffset: number): PeerPlan[] {
  return Array.from({ length: count }, (_, index) => {
    const shift = portOffset + 100 * index
    return {
      name: `peer${index}`,
      folder: join(dataFolder, `peer${index}`),
      rest: 9094 + shift,
      proxy: 9095 + shift,
      cluster: 9096 + shift,
      pinsvc: 9097 + shift,
      swarm: 9098 + shift,
    }
  })
}

/** How many peers a data folder has already. */
export function countPeers(dataFolder: string): number {
  const known = planPeers(PEERS_MAX, dataFolder, 0)
  return known.findLastIndex(isInitialised) + 1
}

export const isInitialised = ({ folder }: PeerPlan): boolean => existsSync(join(folder, 'service.json'))

/**
 * The member through which a new peer joins: the first peer that has been in the cluster, or else the founder. This is
 * decided for each peer at each start, so that an interrupted or failed first start is simply continued.
 */
export function memberToJoin(peer: PeerPlan, all: readonly PeerPlan[]): PeerPlan | undefined {
  const hasState = ({ folder }: PeerPlan): boolean => existsSync(join(folder, 'raft'))
  const member = all.find(hasState) ?? all[0]
  return peer === member || hasState(peer) ? undefined : member
}

/** The first port that another program holds, with what it is for. */
export async function takenPort(peers: readonly PeerPlan[]): Promise<{ port: number; what: string } | undefined> {
  for (const peer of peers)
    for (const what of ['rest', 'proxy', 'cluster', 'pinsvc', 'swarm'] as const)
      if (!(await isFree(peer[what]))) return { port: peer[what], what: `${peer.name}, ${what}` }
  return undefined
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}
