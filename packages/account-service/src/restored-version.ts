/** An undo or a restore adds no version to a site, which would make it public (docs/reference/backups.md#links). */

import { isUnreleased, type RequestRecord, versionsOf } from '@cluster/accounts'
import { ClusterError, type RestoredPin } from '@cluster/interface'
import type { StepOptions } from '@cluster/peer-kit'
import type { AccountDeps } from './deps.ts'

/**
 * Call this before a former request is written. A site without versions is offline already, and is removed so that it
 * stays offline. Throws PUBLISH_REFUSED for a site that has versions.
 */
export async function keepOffSites(
  deps: AccountDeps,
  { account, name, cid, keep }: RequestRecord,
  { isDryRun, signal, by }: StepOptions,
): Promise<Pick<RestoredPin, 'linkNote'>> {
  if (keep === undefined) return {}
  const versions = versionsOf(deps.store.tables, account, name).filter(isUnreleased)
  if (versions.some((version) => version.cid === cid)) return {}
  const options = { ...(signal && { signal }), ...(by && { by }) }
  const api = deps.sites.of(account)
  const sites = (await api.list(options)).filter((site) => site.name === name)
  if (sites.length === 0) return {}
  const addresses = sites.map(({ host, subdomain }) => host ?? subdomain).join(' ')
  const add = sites
    .map(({ host }) => `"sites add ${name}${host === undefined ? '' : ` --domain ${host}`}"`)
    .join(' and ')
  if (versions.length > 0)
    throw new ClusterError('PUBLISH_REFUSED', {
      why: `not restored, because the site ${addresses} would make this version public. Fix: run "sites rm ${addresses}", and repeat this command. To check all versions and serve them, then run ${add}`,
    })
  if (!isDryRun) for (const site of sites) await api.remove(site, options)
  return {
    linkNote: `the site ${addresses} had no version, and is removed. To serve it again, run ${add}`,
  }
}
