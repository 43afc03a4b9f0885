import { isReadable, isUnreleased, type StoredRequest, targetOf } from '@cluster/accounts'
import { type CidText, publishedUntil, type SiteAddress } from '@cluster/interface'
import { decodableLinks, isPast, ownPin, rootOwnersOf } from '@cluster/peer-kit'
import type { BlockOwner } from '@cluster/peer-kit/rpc'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import { lru } from '@cluster/runtime/lru'
import { type Accounts, isActive, requestsFor } from '../accounts.ts'
import { isRecursive } from '../pins.ts'
import { recordCid, recordOf } from '../records.ts'
import { currentBinding, keyOf } from '../sites/site-records.ts'
import type { ServedPinsDeps } from './served-pins.ts'

const ROOTS_CACHED = 8_192

export type PublicationDeps = ServedPinsDeps & { readonly accounts: Accounts }

interface Publication {
  readonly owner: BlockOwner
  readonly hasExpired: () => boolean
}

/**
 * Decides what is published. The pin of a CID combines all of its owners, so this goes by what each of them has asked
 * for: one owner's suspension, expiry or direct pin says nothing about another's.
 */
export class Publications {
  readonly #deps: PublicationDeps
  readonly #accounts: Accounts
  /** Holds promises, so that `forget` also discards a lookup that started before the change. */
  readonly #found = lru<{ readonly finding: Promise<Publication | undefined>; readonly at: number }>(ROOTS_CACHED)

  constructor(deps: PublicationDeps) {
    this.#deps = deps
    this.#accounts = deps.accounts
    deps.consensus.accountLog?.onRows(() => this.forget())
  }

  /** Returns the pin that holds a version of the site or, without `site`, a root that is published by its CID. */
  async ownerOf(root: CidText, site: SiteAddress | undefined): Promise<BlockOwner | undefined> {
    const key = site === undefined ? root : `${root} ${keyOf(site)}`
    const known = this.#found.get(key)
    const at = this.#deps.accessClock.now()
    // What had expired by a clock that was ahead is published again once that clock is corrected.
    if (known !== undefined && known.at <= at) {
      const found = await known.finding
      if (!found?.hasExpired()) return found?.owner
    }
    const finding = site === undefined ? this.#byCid(root) : this.#atSite(root, site)
    this.#found.set(key, { finding, at })
    finding.catch(() => this.#found.delete(key))
    return (await finding)?.owner
  }

  /** Returns the root that a pin holds, itself or as a wrapper, if that is published by its CID. */
  async rootIn(pin: CidText): Promise<CidText | undefined> {
    const cid = parseCid(pin)
    const wrapped = isIdentity(cid) ? decodableLinks(cid, cid.multihash.digest).slice(0, 1) : []
    for (const root of [pin, ...wrapped.map(String)]) if (await this.ownerOf(root, undefined)) return root
    return undefined
  }

  /** Call this when the pinset has changed. */
  forget(): void {
    if (this.#found.size > 0) this.#found.clear()
  }

  async #atSite(root: CidText, site: SiteAddress): Promise<Publication | undefined> {
    const { tables } = this.#accounts
    const binding = currentBinding(this.#accounts, recordOf(await this.#deps.state.get(recordCid('site', keyOf(site)))))
    if (binding?.name === undefined) return undefined
    for (const createdAt of tables.named(binding.account, binding.name).versions) {
      const version = tables.requestAt(binding.account, createdAt)
      const found = version?.cid === root ? this.#ofRequest(version) : undefined
      if (found !== undefined) return found
    }
    return undefined
  }

  async #byCid(root: CidText): Promise<Publication | undefined> {
    const cid = parseCid(root)
    // A subdomain names the CIDv1 of content that may be pinned under its CIDv0.
    for (const owner of rootOwnersOf(cid)) {
      if (owner.codec !== cid.code) continue
      const found = (await this.#ofAdministrator(owner)) ?? (await this.#ofAccounts(owner.pin))
      if (found !== undefined) return found
    }
    return undefined
  }

  async #ofAdministrator(owner: BlockOwner): Promise<Publication | undefined> {
    const own = await ownPin(this.#deps.state, owner.pin)
    const until = own && publishedUntil(own)
    if (own === undefined || until === undefined || !isRecursive(own)) return undefined
    const hasExpired = () => until <= this.#deps.accessClock.now() || isPast(own.expireAt, this.#deps.accessClock)
    return hasExpired() ? undefined : { owner, hasExpired }
  }

  async #ofAccounts(cid: CidText): Promise<Publication | undefined> {
    const { rows, tables } = this.#accounts
    const wrapper = targetOf({ cid, mode: 'recursive', isWrapped: true }).cid
    for (const account of new Set([...tables.needs(cid), ...tables.needs(wrapper)].map(([name]) => name))) {
      const requests = await requestsFor(rows, [account], [cid])
      const found = requests.map((request) => this.#ofRequest(request, publishedUntil(request) ?? 0)).find(Boolean)
      if (found !== undefined) return found
    }
    return undefined
  }

  /** An account can publish only what it can download. */
  #ofRequest(request: StoredRequest, until = Number.POSITIVE_INFINITY): Publication | undefined {
    const { cid, isWrapped, expiresAt = Number.POSITIVE_INFINITY } = request
    if (!isActive(this.#accounts.find(request.account))) return undefined
    const hasExpired = () => Math.min(expiresAt, until) <= this.#deps.accessClock.now()
    if (!isUnreleased(request) || !isReadable(request) || hasExpired()) return undefined
    return { owner: { pin: targetOf(request).cid, codec: parseCid(cid).code, isRoot: !isWrapped }, hasExpired }
  }
}
