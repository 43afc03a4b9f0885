import { isDeepStrictEqual } from 'node:util'
import {
  type Command,
  ifUnchanged,
  isListed,
  isUnreleased,
  queryRequests,
  type RequestRecord,
  type StoredRequest,
  targetOf,
  versionNames,
  versionsOf,
} from '@cluster/accounts'
import { type Retention, VERSIONS_MAX } from '@cluster/accounts/versions'
import {
  type AbortOptions,
  type Account,
  ADMIN_ACCOUNT,
  type ChangeOptions,
  type CidText,
  ClusterError,
  inheritedFactors,
  isClusterError,
  type MultiaddrText,
  type PeerId,
  type Pin,
  type PinMode,
  type PinRequest,
  PinType,
  pinMarks,
  publishedUntil,
  type RequestApi,
  type RequestPage,
  type RequestQuery,
  type Scope,
  type WantedPin,
  withOwnCid,
} from '@cluster/interface'
import {
  asOperation,
  catchUpIfNew,
  isLasting,
  logPinned,
  logUnpinned,
  markedMetadata,
  mergedPin,
  type Provenance,
  pinOfRequest,
} from '@cluster/peer-kit'
import { assertPublishable, checkNewLink } from '@cluster/publishing'
import { accountOf } from '../admin.ts'
import { marksOfRollback } from '../backup-marks.ts'
import type { AccountDeps } from '../deps.ts'
import {
  adminVersions,
  assertCanFollow,
  followingVersion,
  lookUp,
  marksOf,
  unmarkOthers,
  withoutFollowing,
} from '../following.ts'
import { makeNewest } from '../newest.ts'
import { checkedPin, freshId, type Put, place, plainId, recordOfPin, versionId, withShardFactors } from '../plan.ts'
import { assertConfirmed, nextRetention, releaseOutdated, withRetention } from '../retention.ts'
import { publicPage, publicRequest } from '../shapes.ts'
import { assertMayName } from './foreign-uploads.ts'

const ID = /^[0-9a-f]{32}$/
const PAGE = 1_000

type VersionOptions = {
  readonly keep?: number | string | undefined
  readonly isConfirmed?: boolean | undefined
} & ChangeOptions

type PlanOptions = { isDryRun?: boolean | undefined; allocations?: readonly PeerId[] } & ChangeOptions & Provenance

/** The requests of one account, within the scopes of one token. */
export class AccountRequests implements RequestApi {
  readonly deps: AccountDeps
  readonly name: string
  readonly scopes: readonly Scope[]

  constructor(deps: AccountDeps, name: string, scopes: readonly Scope[]) {
    this.deps = deps
    this.name = name
    this.scopes = scopes
  }

  has(scope: Scope): boolean {
    return this.scopes.includes(scope) || this.scopes.includes('admin')
  }

  /** Throws SCOPE_MISSING. */
  need(...scopes: readonly Scope[]): void {
    const scope = scopes.find((each) => !this.has(each))
    if (scope !== undefined) throw new ClusterError('SCOPE_MISSING', { scope })
  }

  async begin(scopes: readonly Scope[], options: AbortOptions): Promise<void> {
    this.need(...scopes)
    await this.ready(options)
  }

  /** Waits until this peer can answer. Throws ACCOUNT_NOT_FOUND. */
  async ready(options: AbortOptions = {}): Promise<void> {
    await this.deps.whenReadable(options)
    if (this.deps.store.find(this.name) !== undefined) return
    await this.deps.policy.catchUp(options)
    this.deps.store.account(this.name)
  }

  async account(options: AbortOptions = {}): Promise<Account> {
    await this.ready(options)
    return accountOf(this.deps, this.deps.store.account(this.name))
  }

  async list(query: RequestQuery, options: AbortOptions = {}): Promise<RequestPage> {
    await this.begin(['read'], options)
    return publicPage(await queryRequests(this.deps.store.rows, [this.name], query, options))
  }

  async get(id: string, options: AbortOptions = {}): Promise<PinRequest> {
    await this.begin(['read'], options)
    return publicRequest(await this.#find(id, options))
  }

  async create(wanted: WantedPin, options: ChangeOptions = {}): Promise<PinRequest> {
    await this.begin(['pin'], options)
    await catchUpIfNew(this.deps, wanted.cid, options)
    return this.#write(await this.#plan(freshId(this.deps), wanted, 'create', options), options)
  }

  async replace(id: string, wanted: WantedPin, options: ChangeOptions = {}): Promise<PinRequest> {
    await this.begin(['pin', 'unpin'], options)
    const old = await this.#find(id, options)
    await catchUpIfNew(this.deps, wanted.cid, options)
    // A replacement gets as many replicas as the old request, unless it asks otherwise or the quota was lowered.
    const { replication = Number.POSITIVE_INFINITY } = this.deps.store.account(this.name).quota
    const { replicationFactorMin, replicationFactorMax } = old
    const isInherited = !wanted.replicationFactorMax && replicationFactorMax > 0 && replicationFactorMax <= replication
    const factors = isInherited ? { replicationFactorMin, replicationFactorMax } : {}
    const put = await this.#plan(freshId(this.deps), { ...wanted, ...factors }, 'create', options, old)
    return this.#write({ ...put, replaces: id }, options)
  }

  async set(wanted: WantedPin, options: VersionOptions = {}): Promise<PinRequest> {
    await this.begin(['pin', 'unpin'], options)
    await this.deps.policy.catchUp(options)
    const versions = versionsOf(this.deps.store.tables, this.name, wanted.name ?? '')
    const marks = marksOfRollback(versions, this.#listed(versionId(this.name, wanted)))
    const version = withoutFollowing({ ...wanted, metadata: { ...wanted.metadata, ...marks } })
    return this.#write(await this.planVersion(version, options), options)
  }

  async follow(path: string, wanted: Omit<WantedPin, 'cid'>, options: VersionOptions = {}): Promise<PinRequest> {
    const { deps } = this
    const { name = '' } = wanted
    await this.begin(['pin', 'unpin'], options)
    await assertCanFollow(deps, { account: this.name, name, path }, options)
    const resolved = await lookUp(deps, path, options)
    await deps.policy.catchUp(options)
    const version = withoutFollowing({ ...wanted, cid: resolved.cid })
    const metadata = { ...version.metadata, ...marksOf(path, resolved, followingVersion(deps, name)) }
    const put = await this.planVersion({ ...version, metadata }, options)
    return this.#write(put, options)
  }

  async planVersion(wanted: WantedPin, options: VersionOptions & PlanOptions): Promise<Put> {
    const { tables } = this.deps.store
    const { name } = wanted
    if (!name) throw new ClusterError('BAD_REQUEST', { why: 'a named pin needs a name' })
    // An outdated `keep` could release versions.
    await this.deps.policy.catchUp(options)
    const [current] = versionsOf(tables, this.name, name)
    const policy = nextRetention(this.deps, { account: this.name, name, metadata: wanted.metadata ?? {} }, options.keep)
    assertConfirmed(this.deps, { account: this.name, name, cid: wanted.cid }, policy, options)
    // Sharded content has the factors of its shards.
    const isSharded = (await this.deps.state.get(wanted.cid))?.type === PinType.meta
    const factors = isSharded ? {} : inheritedFactors(wanted, current, this.deps.store.account(this.name).quota)
    const put = await this.#plan(versionId(this.name, wanted), { ...wanted, ...factors }, 'update', options, current)
    if (await this.#becomesPublic(put.request, options))
      await assertPublishable(this.deps, put.request, { ...options, account: this.name })
    const upload = this.inMode(wanted.cid, 'recursive')?.id
    const request = withRetention(this.deps, put.request, policy)
    await this.#assertRoom(request, policy, options)
    return { ...put, upload, request }
  }

  /** Whether a site will serve a version that it does not serve yet. `publish` adds the site after its first version. */
  async #becomesPublic(version: RequestRecord, options: AbortOptions): Promise<boolean> {
    const site = (await this.deps.sites.of(this.name).list(options)).find(({ name }) => name === version.name)
    return site === undefined ? pinMarks(version).isFromPublish : site.cid !== version.cid
  }

  /** With one more version, the state machine would release the oldest, which the policy may want to keep. */
  async #assertRoom(version: RequestRecord, policy: Retention, options: AbortOptions): Promise<void> {
    const { tables } = this.deps.store
    const isFull = () => tables.named(this.name, version.name).versions.length >= VERSIONS_MAX
    const onlyCounts = version.keep !== VERSIONS_MAX || policy.last === VERSIONS_MAX
    if (onlyCounts || !isFull() || this.#listed(version.id) !== undefined) return
    await releaseOutdated(this.deps, version, options)
    if (isFull())
      throw new ClusterError('VERSION_REFUSED', {
        why: `${JSON.stringify(version.name)} has ${VERSIONS_MAX} versions, which is the maximum. Fix: remove one with "pin rm NAME --cid CID"`,
      })
  }

  async remove(id: string, options: ChangeOptions = {}): Promise<PinRequest> {
    await this.begin(['unpin'], options)
    const request = await this.#find(id, options)
    await this.removeAll([request], options)
    return publicRequest(request)
  }

  delegates(max: number): readonly (readonly MultiaddrText[])[] {
    const { peerSet, placement, ipfsAddressesOf } = this.deps
    const all = peerSet.storagePeers()
    const peers = all.length <= max ? all : [...new Set([...placement.bestCandidates(max), ...all])].slice(0, max)
    return peers.map(ipfsAddressesOf)
  }

  /** Plans the request that `ClusterApi.pin` maintains. `allocations` are those of an upload. */
  async planPlain(wanted: WantedPin, options: PlanOptions): Promise<Put> {
    return this.#plan(plainId(this.name, wanted), wanted, this.has('unpin') ? 'update' : 'extend', options)
  }

  /** The result of a write that may have met a request. A caller without the scope `read` sees only what it has sent. */
  shown(pin: Pin, { name, metadata, origins }: Pin): Pin {
    return this.has('read') ? pin : { ...pin, name: pin.name === name ? name : '', metadata, origins }
  }

  async commit(put: Put, options: ChangeOptions): Promise<StoredRequest> {
    const before = this.#listed(put.request.id)
    const { request } = await this.deps.store.commit(put, options, unmarkOthers(this.deps, put))
    return this.#committed(put, before, request, options)
  }

  /** Writes the request that `planPlain` plans. `sized` is what an upload knows of its content. */
  mergePlain(wanted: Pin, options: PlanOptions, sized: Pick<RequestRecord, 'size' | 'isSizeFinal'> = {}) {
    const plan = async () => {
      const put = await this.planPlain(wanted, options)
      return { ...put, request: { ...put.request, ...sized } }
    }
    return this.merge({ id: plainId(this.name, wanted), name: wanted.name }, plan, options)
  }

  /**
   * Commits what `plan` makes of the request `id`, for a write that asks for `name`. Plans again if another write of
   * that request comes first. `merged` is set if the request existed. `guarded` adds a precondition to a command.
   */
  async merge(
    { id, name }: Pick<RequestRecord, 'id' | 'name'>,
    plan: () => Promise<Put>,
    options: ChangeOptions,
    guarded = (command: Command) => command,
  ) {
    const { store, policy, clock } = this.deps
    const stored = () => store.tables.request(this.name, id)
    for (;;) {
      const seen = stored()
      const put = await plan()
      // The request of an upload token meets no other.
      const isOwn = put.request.id !== id
      const before = this.#listed(put.request.id)
      // `create` leaves a request that exists as it is, and then has no `isRecorded` in its outcome.
      const command =
        isOwn || seen === undefined ? { ...put, how: 'create' as const } : ifUnchanged(seen, put, { ignoresTime: true })
      const outcome = await store
        .commit(guarded(command), options, unmarkOthers(this.deps, put).map(guarded))
        .catch(async (err: unknown) => {
          if (!isClusterError(err, 'BAD_REQUEST')) throw err
          await policy.catchUp(options)
          if (isDeepStrictEqual(stored(), seen)) throw err
        })
      if (outcome === undefined || (!isOwn && seen === undefined && outcome.isRecorded === undefined)) continue
      const hasMet = !isOwn && seen !== undefined && seen.state === undefined && isLasting(pinOfRequest(seen), clock)
      const keepsTimestamp = put.request.name !== name
      const request = await this.#committed(put, before, outcome.request, { ...options, keepsTimestamp })
      return { request, merged: hasMet ? pinOfRequest(request) : undefined }
    }
  }

  async #committed(
    put: Put,
    before: StoredRequest | undefined,
    request: StoredRequest | undefined,
    options: ChangeOptions,
  ): Promise<StoredRequest> {
    if (request === undefined) throw new ClusterError('INTERNAL', { why: 'a request was committed without a result' })
    // The leader may have added a marked version while `put` was on its way. It adds none after `put`.
    const late = unmarkOthers(this.deps, put)
    if (late.length > 0 && adminVersions(this.deps, request.name)[0]?.id === request.id)
      await this.deps.store.commitAll(late, options)
    const pin = pinOfRequest(request)
    logPinned(this.deps, pin, options)
    // Setting a version again is a rollback, which the user has asked for.
    const keepsTime = request.keep === undefined && (before === undefined || options.keepsTimestamp)
    const newest = keepsTime ? request : await makeNewest(this.deps, put, request, options)
    // The version is stored whether or not this succeeds, and the next one tries again.
    if (request.keep !== undefined)
      await releaseOutdated(this.deps, request, options).catch((err: unknown) =>
        this.deps.logger.warn('cannot release outdated versions', { name: request.name, err }),
      )
    return newest
  }

  /** Content in a grace period takes space that no quota accounts for, so only an administrator's removal starts one. */
  holdsRemovals({ by }: ChangeOptions): boolean {
    // The user of an access token is `ACCOUNT:ID`.
    return this.name !== ADMIN_ACCOUNT && by?.user !== undefined && !by.user.startsWith(`${this.name}:`)
  }

  /** The request that an upload meets, as a pin: the plain one, or else the version of `name`. */
  metBy(cid: CidText, name: string | undefined): Pin | undefined {
    const request =
      name === undefined ? this.inMode(cid, 'recursive') : this.#listed(versionId(this.name, { cid, name }))
    return request !== undefined && isUnreleased(request) ? pinOfRequest(request) : undefined
  }

  async removeAll(requests: readonly StoredRequest[], options: ChangeOptions): Promise<void> {
    const { operation } = asOperation(this.deps, 'unpin', { ...options, hasGrace: this.holdsRemovals(options) })
    await this.deps.store.commitAll(this.removals(requests, operation), options)
    for (const request of requests) logUnpinned(this.deps, pinOfRequest(request), options)
  }

  removals(requests: readonly StoredRequest[], operation: string): readonly Command[] {
    return requests.map(({ id }) => ({ type: 'remove', account: this.name, id, operation }))
  }

  /** The request that stands for a CID where the API is keyed by CID: the plain one, or else the newest. */
  async shownFor(cid: CidText, options: AbortOptions): Promise<StoredRequest | undefined> {
    const newest = () => queryRequests(this.deps.store.rows, [this.name], { cids: [cid], limit: 1 }, options)
    return this.plain(cid) ?? (await newest()).requests[0]
  }

  /** The account's named pins that have the request's CID as a version, unless it is the only request for the CID. */
  async namesOf(request: StoredRequest | undefined, options: AbortOptions): Promise<readonly string[]> {
    if (request === undefined) return []
    const { rows, tables } = this.deps.store
    // A lookup is much cheaper than a scan, and most CIDs have one request.
    const needs = tables.needs(targetOf(request).cid).filter(([account]) => account === this.name)
    const others = needs.reduce((sum, need) => sum + need[4], isUnreleased(request) ? -1 : 0)
    return others > 0 ? versionNames(rows, this.name, request.cid, options) : []
  }

  plain(cid: CidText): StoredRequest | undefined {
    return this.inMode(cid, 'recursive') ?? this.inMode(cid, 'direct')
  }

  inMode(cid: CidText, mode: PinMode): StoredRequest | undefined {
    return this.#listed(plainId(this.name, { cid, mode }))
  }

  async allFor(cid: CidText, options: AbortOptions): Promise<readonly StoredRequest[]> {
    const found: StoredRequest[] = []
    let cursor: string | undefined
    do {
      const page = await queryRequests(this.deps.store.rows, [this.name], { cids: [cid], limit: PAGE, cursor }, options)
      found.push(...page.requests)
      cursor = page.next
    } while (cursor !== undefined)
    return found
  }

  /**
   * The requests that unpinning a CID removes, and a version of a named pin that keeps it, if any. A deployment is
   * often uploaded first, and removing the upload must not take it offline.
   */
  async toUnpin(cid: CidText, options: AbortOptions) {
    const { removed = [], versions: [version] = [] } = Object.groupBy(await this.allFor(cid, options), ({ keep }) =>
      keep === undefined ? 'removed' : 'versions',
    )
    return { removed, version }
  }

  #listed(id: string): StoredRequest | undefined {
    const request = ID.test(id) ? this.deps.store.tables.request(this.name, id) : undefined
    return request !== undefined && isListed(request) ? request : undefined
  }

  async #find(id: string, options: AbortOptions): Promise<StoredRequest> {
    // The request may have been created a moment ago through another peer.
    if (this.#listed(id) === undefined) await this.deps.policy.catchUp(options)
    const request = this.#listed(id)
    if (request === undefined) throw new ClusterError('REQUEST_NOT_FOUND', { id })
    return request
  }

  /** The peers of `former` are preferred, since they have most blocks of a new version. */
  async #plan(
    id: string,
    wanted: WantedPin,
    how: Put['how'],
    options: PlanOptions,
    former?: RequestRecord,
  ): Promise<Put> {
    const { deps, name } = this
    if (!options.isUpload) await assertMayName(this, wanted.cid, options)
    const asked = { ...wanted, metadata: withOwnCid(wanted.cid, wanted.metadata ?? {}) }
    const given: Pin = checkedPin(deps, name, await withShardFactors(deps, name, asked))
    // A token that publishes a CID can then read it from a gateway.
    if (publishedUntil(given) !== undefined) this.need('read')
    const before = deps.store.tables.request(name, id)
    const isWrapped = before?.isWrapped
    // Setting a version again gives it the options that the user asks for. An upload token has a request of its own.
    const met = before?.keep === undefined ? before && this.inMode(given.cid, before.mode) : options.isUpload && before
    const existing = met && met.state === undefined ? pinOfRequest(met) : undefined
    const pin = isLasting(existing, deps.clock) ? mergedPin(existing, given) : given
    const stored = await deps.state.get(pin.cid)
    const metadata = await markedMetadata(deps, pin, { stored, asked: pin.metadata }, options)
    await checkNewLink(deps, pin, this.#listed(id), { ...options, account: name })
    const allocations = options.allocations ?? (await place(deps, name, pin, { ...options, former, isWrapped }))
    const operation = how === 'create' ? undefined : asOperation(deps, 'pin', options).operation
    return {
      type: 'put',
      how,
      request: { ...recordOfPin(deps, name, id, pin), metadata, isWrapped },
      allocations,
      operation,
    }
  }

  async #write(put: Put, options: ChangeOptions): Promise<PinRequest> {
    return publicRequest(await this.commit(put, options))
  }
}
