/** Tells which site a host or a CID belongs to, so that one takedown covers all hosts and versions. */

import { ADMIN_ACCOUNT, type CidText, hostRouter } from '@cluster/interface'
import type { GatewayRecord } from '../records.ts'
import { bindingOf, keyOf } from '../sites/site-records.ts'
import { type SiteId, siteIdOf } from './block-records.ts'
import { cidRoot, type Root } from './paths.ts'

export interface SiteRootsDeps {
  /** The domains of this peer's gateway. */
  readonly domains: () => readonly string[]
  readonly versionsOf: (site: SiteId) => readonly CidText[]
}

/** Stands for all hosts and versions of a site. No path can spell it. */
export const siteRoot = ({ account, generation, name }: SiteId): Root => ({
  id: `site ${account} ${generation} ${name}`,
  host: '',
})

/** The keys of the site records that can serve a host, in the order in which a gateway tries them. */
export function siteKeysOf(host: string, domains: readonly string[]): string[] {
  const route = hostRouter(domains, undefined)(host)
  if (route.kind !== 'site') return []
  return [keyOf({ host }), ...(route.subdomain === undefined ? [] : [keyOf({ subdomain: route.subdomain })])]
}

export class SiteRoots {
  readonly #deps: SiteRootsDeps
  readonly #keys = new Map<CidText, string>()
  readonly #byKey = new Map<string, Root>()
  /** For each takedown, the site whose versions it follows. */
  readonly #followed = new Map<CidText, SiteId>()
  #byVersion: Map<string, Root[]> | undefined

  constructor(deps: SiteRootsDeps) {
    this.#deps = deps
  }

  get records(): Iterable<CidText> {
    return this.#keys.keys()
  }

  set(cid: CidText, record: GatewayRecord | undefined): void {
    this.#byKey.delete(this.#keys.get(cid) ?? '')
    this.#keys.delete(cid)
    if (this.#followed.delete(cid)) this.forgetVersions()
    const site = record && siteIdOf(bindingOf(record))
    if (record === undefined || site === undefined) return
    if (record.kind === 'site') {
      this.#keys.set(cid, record.key)
      this.#byKey.set(record.key, siteRoot(site))
    } else if (site.account === ADMIN_ACCOUNT) {
      // Only an administrator's site is followed. An account could add the CID of another as a version, and so block it.
      this.#followed.set(cid, site)
      this.forgetVersions()
    }
  }

  forgetVersions(): void {
    this.#byVersion = undefined
  }

  /** Returns the `siteRoot` of each site that has this host or version. */
  of({ id, host }: Root): readonly Root[] {
    if (host !== undefined) return siteKeysOf(host, this.#deps.domains()).flatMap((key) => this.#byKey.get(key) ?? [])
    this.#byVersion ??= this.#readVersions()
    return this.#byVersion.get(id) ?? []
  }

  #readVersions(): Map<string, Root[]> {
    const roots = new Map<string, Root[]>()
    for (const site of new Map(this.#followed.values().map((one) => [one.name, one])).values())
      for (const { id } of this.#deps.versionsOf(site).map(cidRoot)) roots.getOrInsert(id, []).push(siteRoot(site))
    return roots
  }
}
