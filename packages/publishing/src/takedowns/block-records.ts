/** What the record of a blocked path holds. */

import type { CidText } from '@cluster/interface'
import type { Entry, GatewayRecord } from '../records.ts'
import { bindingOf, type SiteBinding } from '../sites/site-records.ts'
import { createdAtOf } from './stored-lists.ts'

/** A site is its named pin, whichever addresses it has. */
export type SiteId = SiteBinding & { readonly name: string }

export interface Block {
  readonly path: string
  readonly reason: string
  readonly createdAt: number
  /** The site that had the host of `path`. */
  readonly site?: SiteId | undefined
  /** The CIDs that were at the path, newest first. They are blocked wherever they appear. */
  readonly files: readonly CidText[]
  /** The versions that the site had. The path is blocked below each. */
  readonly versions: readonly CidText[]
  /** Whether release 1.1.0 may have stored further records for this takedown: one per host, and one for the version. */
  readonly isExpanded: boolean
}

export const siteIdOf = (binding: SiteBinding | undefined): SiteId | undefined =>
  binding?.name === undefined ? undefined : { ...binding, name: binding.name }

export function blockOf(record: GatewayRecord): Block {
  const { fields } = record
  const site = siteIdOf(bindingOf(record))
  return {
    // Up to 1.3.0, `path` of a site's takedown may be the CID of its file.
    path: fields['site-path'] ?? fields.path ?? '',
    reason: fields.reason ?? '',
    createdAt: createdAtOf(record),
    site,
    files: fields.files?.split(' ') ?? [],
    versions: fields.versions?.split(' ') ?? [],
    isExpanded: site === undefined || fields.expanded !== undefined,
  }
}

export function blockEntry(block: Block): Entry {
  const { path, reason, createdAt, site, files, versions, isExpanded } = block
  const fields = {
    path,
    reason,
    'created-at': String(createdAt),
    ...(site && { account: site.account, generation: String(site.generation), name: site.name }),
    ...(files.length > 0 && { files: files.join(' ') }),
    ...(versions.length > 0 && { versions: versions.join(' ') }),
    ...(site && isExpanded && { expanded: 'true' }),
  }
  return { title: `takedown ${path}`, fields }
}
