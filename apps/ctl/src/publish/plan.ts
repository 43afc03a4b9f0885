import { type AddOptions, type PinRequest, pinMarks, type Site, type WantedSite } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { quoted, requestsNamed } from '../pin-names.ts'
import { confirmKeep } from '../versions/confirm-keep.ts'
import { type Job, rulesOf } from './job.ts'
import { refuseHiddenByRules } from './rule-files.ts'
import { setSite, sitesOf } from './sites.ts'
import { NO_SUBDOMAINS, requireCidUrls, requireSiteUrl, SUBDOMAINS_FIX } from './urls.ts'

/** Enough for a rollback, even after a second bad version. */
export const DEFAULT_KEEP = 3

export interface KeepFlags {
  readonly keep: number | undefined
  readonly yes: boolean
}

/** What is to happen to a named pin. */
export interface Plan {
  readonly name: string
  readonly keep: number | undefined
  readonly consent: Pick<AddOptions, 'isConfirmed'>
  /** The address to add. */
  readonly site: WantedSite | undefined
  readonly hasSite: boolean
  /** The addresses that it has. */
  readonly existing: readonly Site[]
  readonly hasListings: boolean | undefined
  readonly previous: PinRequest | undefined
}

const hasAddress = (site: WantedSite | undefined): boolean => (site?.host ?? site?.label) !== undefined

/** Otherwise an ordinary pin may stand in for the site, which scripts for gateways that serve all pins rely on. */
export const needsSite = ({ gateway }: Job, site: WantedSite | undefined): boolean =>
  hasAddress(site) || site?.hasListings === false || gateway.isPublishedOnly === true

/** Checks all that can be checked before the upload. */
export async function planOf(job: Job, wanted: WantedSite, { keep, yes }: KeepFlags): Promise<Plan> {
  const { name, label, host, hasListings } = wanted
  const { gateway } = job
  const { hasSubdomains } = gateway
  const { account, versions } = await requestsNamed(job, name)
  const sites = await sitesOf(job, { account, name })
  const isPublished = sites.length > 0
  if (label !== undefined && !hasSubdomains) throw new ClientError('', `${NO_SUBDOMAINS}. Fix: ${SUBDOMAINS_FIX}`)
  const site = label !== undefined || host !== undefined || (hasSubdomains && !isPublished) ? wanted : undefined
  const marks = versions.map(pinMarks)
  if (!isPublished && marks.some(({ isFromPublish }) => !isFromPublish)) {
    const isBackup = marks.some(({ savedFrom }) => savedFrom !== undefined)
    const otherFix = isBackup ? '' : '. To make all of its versions public on purpose, use "sites add"'
    throw new ClientError(
      '',
      `the named pin ${quoted(name)} holds other content and is not a site. Publishing would displace its versions, and make future ones public. Fix: choose another --name${otherFix}`,
    )
  }
  if (site !== undefined) await requireSiteUrl(job, gateway, [await setSite(job, site, { isDryRun: true })])
  else if (!isPublished && hasListings === false)
    throw new ClientError('', `--no-listing needs a site, but ${NO_SUBDOMAINS}. Fix: ${SUBDOMAINS_FIX}`)
  else if (!isPublished) requireCidUrls(gateway)
  // Any other gateway makes up for its lack of subdomains with the URL of the version's CID.
  else if (hasSubdomains || gateway.isPublishedOnly || gateway.isSiteHost) await requireSiteUrl(job, gateway, sites)
  if (!isPublished && site === undefined) refuseHiddenByRules(rulesOf(job))
  const [previous] = versions
  return {
    name,
    keep: keep ?? (previous ? undefined : DEFAULT_KEEP),
    consent: await confirmKeep(versions, { keep, yes, cid: 'cid' in job.content ? job.content.cid : undefined }),
    site,
    hasSite: isPublished || !!site,
    existing: sites,
    hasListings,
    previous,
  }
}
