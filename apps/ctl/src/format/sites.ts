import { ADMIN_ACCOUNT, nanosOf, type Share, type Site, type SiteAddress, type Takedown } from '@cluster/interface'
import { escapeForTerminal } from './escape.ts'
import { countOf } from './human.ts'
import { isShownAccount } from './owner.ts'
import type { Column } from './table.ts'
import { utcTime } from './time.ts'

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

/** The fields of a site, with the CID as the address. */
export const shareText = ({ cid, account, name }: Share, url?: string): string =>
  [cid, account, name, cid, ...(url === undefined ? [] : [escapeForTerminal(url)])].join(' | ')

/** A site or a share. */
export type PublicItem = Pick<Site, 'account' | 'name' | 'cid'> &
  Pick<Share, 'expiresAt'> & { readonly address?: string; readonly url: string | undefined }

const kindText = ({ address, name, cid }: PublicItem): string =>
  address === undefined
    ? 'link'
    : name === undefined
      ? 'granted host'
      : cid === undefined
        ? 'site (no version)'
        : 'site'

export const PUBLIC_COLUMNS: readonly Column<PublicItem>[] = [
  { header: 'NAME', cell: ({ name }) => name ?? '', isText: true },
  { header: 'KIND', cell: kindText },
  { header: 'ACCOUNT', cell: ({ account }) => (account === ADMIN_ACCOUNT ? '' : account), isRare: true },
  { header: 'EXPIRES (UTC)', cell: ({ expiresAt }) => (expiresAt ? utcTime(nanosOf(expiresAt)) : ''), isRare: true },
  { header: 'URL', cell: ({ url, address, cid }) => url ?? address ?? cid ?? '' },
]

export const takedownText = (takedown: Takedown): string =>
  [
    ...(takedown.list === undefined
      ? [takedown.path]
      : [`List: ${takedown.list}`, countOf(takedown.rules, 'rule'), takedown.cid]),
    `Created: ${utcTime(nanosOf(takedown.createdAt))}`,
    ...(takedown.reason === '' ? [] : [`Reason: ${takedown.reason}`]),
  ].join(' | ')
