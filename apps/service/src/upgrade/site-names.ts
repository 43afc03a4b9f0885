import type { Site } from '@cluster/interface'
import { holderOfFolder } from '@cluster/runtime/lock'
import { type Finding, printable, warn } from '../doctor/finding.ts'
import { clientOf } from '../status/own-client.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 2.0.0, `sites rm` took the name of a site for one of its addresses. Only a running peer can list them. */
export async function siteNames({ config, folder, env }: UpgradedPeer): Promise<Finding | undefined> {
  if (config.api.gateway === undefined || holderOfFolder(folder) === undefined) return undefined
  const { client } = clientOf(config, { env })
  // The change needs no step on the peer, so an API that cannot be asked must not fail the check.
  return siteNamesFinding(await client.sites().catch(() => []))
}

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
