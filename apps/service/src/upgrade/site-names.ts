import type { Site } from '@cluster/interface'
import { type Finding, printable, warn } from '../doctor/finding.ts'
import { askRunningPeer } from './running-peer.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 2.0.0, `sites rm` took the name of a site for one of its addresses. Only a running peer can list them. */
export const siteNames = async (peer: UpgradedPeer): Promise<Finding | undefined> =>
  peer.config.api.gateway && askRunningPeer(peer, async (client) => siteNamesFinding(await client.sites()))

export function siteNamesFinding(sites: readonly Site[]): Finding | undefined {
  const groups = Map.groupBy(sites, ({ account, name }) => `${account} ${name}`).values()
  const names = [...groups].flatMap((group) =>
    group.length < 2 ? [] : group.flatMap(({ name, host, subdomain }) => (name === (host ?? subdomain) ? name : [])),
  )
  if (names.length === 0) return undefined
  return warn(
    'sites',
    `after the upgrade, \`sites rm NAME\` ends all addresses of these sites: ${names.map(printable).join(', ')}`,
    'in a script that should end only one address, pass its URL from `ipfs-cluster-ctl sites ls`',
  )
}
