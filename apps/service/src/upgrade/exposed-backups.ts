import { errorText, type PeerOverview, PUBLIC_BACKUPS, pinMarks, pinViews } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { holderOfFolder } from '@cluster/runtime/lock'
import { servesStrangers } from '../config/ipfs-network.ts'
import { type Finding, printable, warn } from '../doctor/finding.ts'
import { clientOf } from '../status/own-client.ts'
import { hasAccounts } from './accounts-marker.ts'
import { allRequests } from './requests.ts'
import { askRunningPeer } from './running-peer.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

// Release 1.3.0 rejects the key `private_swarm` in service.json.
const FIX =
  'give each such peer an embedded node whose `network` is private or fetching, or set CLUSTER_IPFSHTTP_PRIVATESWARM=true for a Kubo in a private swarm. ' +
  'To accept that strangers can read the backups, run `public-backups allow` once with the new ipfs-cluster-ctl, which works before the upgrade too'

/** Up to 1.3.0, any cluster took backups. */
export async function exposedBackups(peer: UpgradedPeer): Promise<Finding | undefined> {
  const { config, folder } = peer
  const { backup_pin: pinsBackups } = config.cluster
  if (config.consensus.raft === undefined && !pinsBackups) return undefined
  const effect = `After the upgrade, the peers keep their replicas, but refuse \`save\`${pinsBackups ? ' and backup_pin' : ''}`
  const isPublic = servesStrangers(config)
  const own = isPublic
    ? warn('backups', `the IPFS node of this peer serves strangers. ${effect}`, `if you make backups, ${FIX}`)
    : undefined
  if (holderOfFolder(folder) === undefined) return own
  try {
    return findingFor(await publicPeers((await clientOf(config, peer)).client, peer, isPublic), effect)
  } catch (err) {
    const text = `cannot ask the running peer whether another member serves strangers: ${errorText(err)}. ${effect} if one does`
    return own ?? warn('backups', text, 'repeat this check when the peer answers')
  }
}

/** A peer that is down may well be private, so accepting public backups is no advice for it. */
export function findingFor(peers: readonly PeerOverview[], effect: string): Finding | undefined {
  const { open, down } = Object.groupBy(peers, ({ error }) => (error === '' ? 'open' : 'down'))
  const names = (some: readonly PeerOverview[]) => some.map((each) => printable(each.peername || each.peer)).join(', ')
  const start = down && `start ${names(down)} once after the first peer is upgraded`
  if (open !== undefined) {
    const text = `this cluster has backups, but the IPFS node of ${names(open)} may serve strangers. ${effect}`
    return warn('backups', text, start ? `${start}, and ${FIX}` : FIX)
  }
  if (down === undefined) return undefined
  const text = `this cluster has backups, but ${names(down)} cannot tell whether its IPFS node serves strangers, since it is down`
  return warn('backups', text, `${start}. Until then, \`save\` is refused`)
}

/** The peers that will stand in the way of the cluster's next backup. One that is down cannot tell what it runs. */
async function publicPeers(client: RestClient, { config, self }: UpgradedPeer, isPublic: boolean) {
  const { peers } = await client.overview()
  const open = peers.filter(({ peer, refusesStrangers }) => (peer === self ? isPublic : !refusesStrangers))
  if (open.length === 0 || (await isAccepted(client))) return []
  if (!config.cluster.backup_pin && !(await hasSaved(client))) return []
  return open
}

export const isAccepted = (client: RestClient): Promise<boolean> =>
  client.allocation(PUBLIC_BACKUPS.cid).then(
    (pin) => pinViews(pin).own !== undefined,
    (err: unknown) => (err instanceof RestError && err.status === 404 ? false : Promise.reject(err)),
  )

/** Only a running peer can tell whether there are backups. */
export const hasBackupsOrAccounts = async (peer: UpgradedPeer): Promise<boolean> =>
  peer.config.consensus.raft !== undefined &&
  (hasAccounts(peer.config) || (await askRunningPeer(peer, hasSaved)) === true)

async function hasSaved(client: RestClient): Promise<boolean> {
  for await (const request of allRequests(client)) if (pinMarks(request).savedFrom !== undefined) return true
  return false
}
