import { nanosOf, type Site, type SiteAddress, type Takedown } from '@cluster/interface'
import { escapeForTerminal } from './escape.ts'
import { countOf } from './human.ts'
import { isShownAccount } from './owner.ts'
import { localTime } from './time.ts'

export const addressText = (address: SiteAddress): string => address.host ?? address.subdomain

export function siteText(site: Site, url?: string): string {
  const { account, name, cid = 'no version is pinned' } = site
  if (name === undefined) return `${addressText(site)} | ${account} | granted, not in use`
  return [
    addressText(site),
    ...[account].filter(isShownAccount),
    name,
    cid,
    ...(url === undefined ? [] : [escapeForTerminal(url)]),
  ].join(' | ')
}

export const takedownText = (takedown: Takedown): string =>
  [
    ...(takedown.list === undefined
      ? [takedown.path]
      : [`List: ${takedown.list}`, countOf(takedown.rules, 'rule'), takedown.cid]),
    `Created: ${localTime(nanosOf(takedown.createdAt))}`,
    ...(takedown.reason === '' ? [] : [`Reason: ${takedown.reason}`]),
  ].join(' | ')
