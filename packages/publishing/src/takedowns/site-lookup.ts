/** Finds the site, the versions and the file that the path of a takedown stands for. */

import { versionsOf } from '@cluster/accounts'
import { type AbortOptions, type CidText, ClusterError, type GatewaySource, isClusterError } from '@cluster/interface'
import { Deadline, unlessAborted } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Accounts } from '../accounts.ts'
import { type RecordDeps, readRecord, recordCid } from '../records.ts'
import { currentBinding, servedVersion } from '../sites/site-records.ts'
import { type SiteId, siteIdOf } from './block-records.ts'
import { pagesOf, readingsOf } from './blocked-paths.ts'
import { isEmptyBlock } from './empty-blocks.ts'
import { type ContentPath, cidRoot, type Root } from './paths.ts'
import { type SiteRootsDeps, siteKeysOf, siteRoot } from './site-roots.ts'

/** How long the search for its file may delay a takedown. */
const LOOKUP_MS = 10_000

export type SiteLookupDeps = RecordDeps & { readonly accounts: Accounts } & Pick<SiteRootsDeps, 'domains'> &
  Pick<GatewaySource, 'open'>

export class SiteLookup implements SiteRootsDeps {
  readonly domains: () => readonly string[]
  readonly #deps: SiteLookupDeps
  readonly #accounts: Accounts

  constructor(deps: SiteLookupDeps) {
    this.domains = deps.domains
    this.#deps = deps
    this.#accounts = deps.accounts
  }

  async siteAt({ host }: Root): Promise<SiteId | undefined> {
    for (const key of host === undefined ? [] : siteKeysOf(host, this.domains())) {
      const record = await readRecord(this.#deps.consensus.pinset, recordCid('site', key))
      const site = siteIdOf(currentBinding(this.#accounts, record))
      if (site !== undefined) return site
    }
    return undefined
  }

  /** Newest first, without empty directories, which belong to no site in particular. */
  versionsOf(site: SiteId): CidText[] {
    return this.#requestsOf(site).flatMap(({ cid }) => (isEmptyBlock(cidRoot(cid)) ? [] : cid))
  }

  /** Whether a root is a host or a version of the site. */
  async includes(site: SiteId, root: Root): Promise<boolean> {
    const other = await this.siteAt(root)
    if (other !== undefined) return siteRoot(other).id === siteRoot(site).id
    return this.versionsOf(site).some((cid) => cidRoot(cid).id === root.id)
  }

  /**
   * Returns what is at the path in the served version, or else in the newest one that has it. Rules and `404.html` are
   * left out, since their pages also answer other paths. Throws if a version cannot be read.
   */
  async filesAt(site: SiteId, path: ContentPath, options: AbortOptions): Promise<CidText[]> {
    const served = servedVersion(this.#accounts.tables, site)
    const complete = this.#requestsOf(site).flatMap(({ cid, status }) => (status === 'pinned' ? cid : []))
    return this.filesIn(site.name, [served ?? [], complete].flat(), path, options)
  }

  /** Returns what is at the path in the first version that has it. `name` is for errors. */
  async filesIn(
    name: string,
    versions: readonly CidText[],
    path: ContentPath,
    { signal }: AbortOptions,
  ): Promise<CidText[]> {
    const rests = [...readingsOf(path)].flatMap((rest) => [...pagesOf(rest), `${rest}/index.html`])
    const expired = () => new ClusterError('CONTENT_UNAVAILABLE', { cid: name, why: 'no holder answered in time' })
    using deadline = new Deadline(this.#deps.clock, LOOKUP_MS, { signal, expired })
    for (const version of new Set(versions)) {
      const found = await unlessAborted(this.#find(version, rests, deadline.signal), deadline.signal)
      if (found.length > 0) return found
    }
    return []
  }

  #requestsOf({ account, name }: SiteId) {
    return versionsOf(this.#accounts.tables, account, name)
  }

  async #find(version: CidText, rests: readonly string[], signal: AbortSignal): Promise<CidText[]> {
    const { resolvePath } = await import('@cluster/exporter')
    const read = await this.#deps.open(version, { signal })
    const get = (cid: CID) => read(`${cid}`, { signal })
    const found: CidText[] = []
    for (const rest of rests) {
      try {
        const { cid, isInside } = await resolvePath(get, `/ipfs/${version}/${rest}`, { signal })
        if (!isInside && !isEmptyBlock(cidRoot(`${cid}`))) found.push(`${cid}`)
      } catch (err) {
        if (!isClusterError(err, 'PATH_NOT_FOUND')) throw err
      }
    }
    return found
  }
}
