import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'

/** The directory and loopback ports of one peer in the local cluster. */
export interface PeerPlan {
  readonly name: string
  readonly folder: string
  readonly rest: number
  readonly proxy: number
  readonly cluster: number
  readonly pinsvc: number
  readonly swarm: number
  readonly s3: number
  readonly gateway: number
}

export const PEERS_MAX = 9

/**
 * Plans the directory and ports of each peer. Peer 0 uses IPFS Cluster's default ports, and each further peer's ports
 * are 100 higher than those of the previous peer.
 */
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
      s3: 9099 + shift,
      gateway: 8090 + shift,
    }
  })
}

/** Counts the peers that already exist in a data directory. */
export function countPeers(dataFolder: string): number {
  const known = planPeers(PEERS_MAX, dataFolder, 0)
  return known.findLastIndex(isInitialised) + 1
}

export const isInitialised = ({ folder }: PeerPlan): boolean => existsSync(join(folder, 'service.json'))

/**
 * Returns the member through which `peer` should join, or undefined if `peer` need not join. That member is the first
 * peer with raft state. If no peer has state, it is peer 0, which bootstraps the cluster. The choice is made again on
 * every start, so a setup that was interrupted or failed simply resumes.
 */
export function memberToJoin(peer: PeerPlan, all: readonly PeerPlan[]): PeerPlan | undefined {
  const hasState = ({ folder }: PeerPlan): boolean => existsSync(join(folder, 'raft'))
  const member = all.find(hasState) ?? all[0]
  return peer === member || hasState(peer) ? undefined : member
}

/** Returns the first planned port that is already in use, and its purpose. */
export async function takenPort(peers: readonly PeerPlan[]): Promise<{ port: number; what: string } | undefined> {
  for (const peer of peers)
    for (const what of ['rest', 'proxy', 'cluster', 'pinsvc', 'swarm', 's3', 'gateway'] as const)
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
