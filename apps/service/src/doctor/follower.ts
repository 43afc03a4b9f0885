import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { OwnPeer } from '../status/own-client.ts'
import { peersText, syncText } from '../status/sync-text.ts'
import { type Finding, pass, warn } from './finding.ts'
import { askRunningPeer } from './running-peer.ts'

const TELL = "if this persists, tell the cluster's operator"
const SYNC_FIXES = { waiting: `see the checks \`peer\` and \`cluster_name\` below; ${TELL}`, syncing: `wait; ${TELL}` }

/** Reports a follower's sync. The replicas, scrubs and users of the other peers are not its concern. */
export async function checkFollower(
  peer: OwnPeer,
  config: ServiceConfig,
  self: string | undefined,
  isRunning: boolean,
): Promise<readonly Finding[]> {
  if (!isRunning) {
    const { name, folder } = modeOf(config)
    return name === 'crdt' && folder.hasBeenSynced
      ? [pass('sync', 'the follower is stopped, and has been synced before')]
      : [warn('sync', 'the follower is stopped, and has never been synced', 'run it')]
  }
  const answer = await askRunningPeer(config, self, 'sync', peer)
  if (!('status' in answer)) return [answer]
  const { sync } = answer.status
  if (sync === undefined) return []
  const { state, absentPeers: absent = [] } = sync
  return [
    state === 'synced'
      ? pass('sync', syncText(sync))
      : warn('sync', `${syncText(sync)}; until then it unpins nothing`, SYNC_FIXES[state]),
    ...(absent.length > 0
      ? [warn('trusted peers', `absent: ${peersText(absent)}`, `check your network; ${TELL}`)]
      : []),
  ]
}

/** Leaves out the addresses of other followers, which come and go, and often accept no connections. */
export function neededAddresses(
  addresses: readonly string[],
  { cluster, consensus }: ServiceConfig,
): readonly string[] {
  const trusted = consensus.crdt?.trusted_peers ?? []
  const isTrusted = (address: string) => trusted.some((peer) => peer === '*' || address.endsWith(`/p2p/${peer}`))
  return addresses.filter((address) => cluster.peer_addresses.includes(address) || isTrusted(address))
}
