import { isUnreleased, versionsOf } from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  type ChangeOptions,
  type CidText,
  ClusterError,
  type GatewaySource,
  type Site,
  type SiteAddress,
  type SiteApi,
  type StateReader,
  type WantedSite,
} from '@cluster/interface'
import { asOperation } from '@cluster/peer-kit'
import { type Accounts, requestsFor } from '../accounts.ts'
import { assertPublishable, type PublishDeps } from '../check/check.ts'
import {
  type GatewayRecord,
  listRecords,
  type RecordDeps,
  type RemoveOptions,
  readRecord,
  recordCid,
  removeRecord,
  writeRecord,
} from '../records.ts'
import { addressFor, normalized, parseHost, textOf } from './addresses.ts'
import { listShares, type ShareSources } from './shares.ts'
import {
  addressOf,
  bindingOf,
  currentBinding,
  entryOf,
  firstVersionAt,
  keyOf,
  publicVersions,
  type SiteBinding,
  servedVersion,
  sinceOf,
  siteOf,
} from './site-records.ts'

/** Every peer stores each record, and no quota counts it. Hosts need no limit, since administrators grant them. */
const SUBDOMAINS_MAX = 100
const NAME_BYTES_MAX = 1_024

export type SiteDeps = RecordDeps & PublishDeps & { readonly state: StateReader; readonly accounts: Accounts }

type SetOptions = Parameters<SiteApi['set']>[1]
type StopOptions = Parameters<SiteApi['stop']>[1]

const cidOf = (address: SiteAddress): CidText => recordCid('site', keyOf(address))
const refused = (address: SiteAddress, why: string) => new ClusterError('HOST_REFUSED', { host: textOf(address), why })

/** Publishes named pins under host names and subdomains. */
export class SiteService {
  readonly api: SiteApi = {
    list: (options) => this.#list(undefined, options),
    shares: (options) => listShares(this.#shareSources(), undefined, options),
    link: (cid, options) => this.#link(cid, options),
    set: (wanted, options) => this.#set(ADMIN_ACCOUNT, wanted, options),
    remove: (address, options) => this.#remove(undefined, address, options),
    stop: (name, options) => this.#stop(undefined, name, options),
    grant: (host, account, options) => this.#grant(host, account, options),
  }
  readonly #deps: SiteDeps
  readonly #accounts: Accounts
  readonly #link: SiteApi['link']
  /** For each account, the end of its last `set`. */
  readonly #setting = new Map<string, Promise<unknown>>()

  constructor(deps: SiteDeps, link: SiteApi['link']) {
    this.#link = link
    this.#deps = deps
    this.#accounts = deps.accounts
  }

  of(account: string): Omit<SiteApi, 'grant'> {
    return {
      list: (options) => this.#list(account, options),
      shares: (options) => listShares(this.#shareSources(), account, options),
      link: async (cid, options = {}) => {
        const own = await requestsFor(this.#accounts.rows, [account], [cid], options)
        if (own.length === 0) throw new ClusterError('PIN_NOT_FOUND', { cid })
        return this.#link(cid, options)
      },
      set: (wanted, options) => this.#set(account, wanted, options),
      remove: (address, options) => this.#remove(account, address, options),
      stop: (name, options) => this.#stop(account, name, options),
    }
  }

  /** Reads only this peer's state. */
  async resolve(
    address: SiteAddress,
    options?: Parameters<GatewaySource['resolveSite']>[1],
  ): Promise<CidText | undefined> {
    const binding = currentBinding(this.#accounts, await readRecord(this.#deps.consensus.pinset, cidOf(address)))
    if (binding?.name === undefined) return undefined
    const { account, name, hasListings = true } = binding
    const cid = servedVersion(this.#accounts.tables, binding, this.#deps.accessClock.now())
    const earlierVersions = () => publicVersions(this.#accounts.tables, binding).filter((other) => other !== cid)
    if (cid !== undefined) options?.onDetails?.({ account, name, hasListings, earlierVersions })
    return cid
  }

  #siteOf(address: SiteAddress, binding: SiteBinding): Site {
    return siteOf(this.#accounts, address, binding, this.#deps.accessClock.now())
  }

  #shareSources(): ShareSources {
    return { state: this.#deps.state, accounts: this.#accounts, now: this.#deps.accessClock.now() }
  }

  async #list(account: string | undefined, options: AbortOptions = {}): Promise<readonly Site[]> {
    const fields = account === undefined ? {} : { account }
    const records = await listRecords(this.#deps.state, 'site', { ...options, fields })
    return records
      .sort((a, b) => (a.key < b.key ? -1 : 1))
      .flatMap((record) => {
        const binding = currentBinding(this.#accounts, record)
        return binding === undefined ? [] : this.#siteOf(addressOf(record), binding)
      })
  }

  async #set(account: string, wanted: WantedSite, options: SetOptions = {}): Promise<Site> {
    const { name } = wanted
    await this.#begin(options)
    await this.#accounts.assertSupported(options)
    if (name === '' || !name.isWellFormed() || Buffer.byteLength(name) > NAME_BYTES_MAX)
      throw new ClusterError('BAD_REQUEST', {
        why: `a site needs a named pin with a name of 1 to ${NAME_BYTES_MAX} bytes`,
      })
    const address = addressFor(account, wanted)
    const owner = { account, generation: this.#generationOf(account), name }
    let binding: SiteBinding = owner
    const decide = (stored: GatewayRecord | undefined) => {
      const before = currentBinding(this.#accounts, stored)
      assertMayPublish(address, binding, before)
      const existing = before?.name === name ? before : undefined
      const hasListings = wanted.hasListings ?? existing?.hasListings ?? false
      const { tables } = this.#accounts
      binding = { ...owner, hasListings, since: existing ? sinceOf(tables, existing) : firstVersionAt(tables, owner) }
      return existing?.hasListings === hasListings ? undefined : entryOf(address, binding)
    }
    await this.#inTurn(account, async () => {
      if (decide(await readRecord(this.#deps.state, cidOf(address))) === undefined) return
      await this.#assertRoom(account, address, options)
      await this.#checkVersions(account, wanted, options)
      if (!options.isDryRun) await writeRecord(this.#deps, { kind: 'site', key: keyOf(address) }, decide, options)
    })
    return this.#siteOf(address, binding)
  }

  /** Any version may be served, once the newer ones are gone. Those of a site are public already. */
  async #checkVersions(account: string, { name, allowsHidden }: WantedSite, options: AbortOptions): Promise<void> {
    if ((await this.#list(account, options)).some((site) => site.name === name)) return
    for (const version of versionsOf(this.#accounts.tables, account, name).filter(isUnreleased))
      await assertPublishable(this.#deps, version, { ...options, account, allowsHidden })
  }

  /** Removes all addresses of a named pin, as one operation. If that is interrupted, a repetition removes the rest. */
  async #stop(caller: string | undefined, name: string, given: StopOptions = {}): Promise<readonly Site[]> {
    const { account = caller ?? ADMIN_ACCOUNT, ...others } = given
    const options = asOperation(this.#deps, 'unpin', others)
    await this.#begin(options)
    const removed: Site[] = []
    for (const site of await this.#list(caller ?? account, options)) {
      const isOfSite = (binding: Pick<SiteBinding, 'account' | 'name'>) =>
        binding.account === account && binding.name === name
      const gone = isOfSite(site) && (await this.#removeAt(caller, normalized(site), options, isOfSite))
      if (gone) removed.push(gone)
    }
    if (removed.length > 0) return removed
    throw new ClusterError('SITE_NOT_FOUND', { host: `any address of ${JSON.stringify(name)}` })
  }

  async #remove(account: string | undefined, given: SiteAddress, options: ChangeOptions = {}): Promise<Site> {
    await this.#begin(options)
    const address = normalized(given)
    const removed = await this.#removeAt(account, address, options)
    if (removed === undefined) throw new ClusterError('SITE_NOT_FOUND', { host: textOf(address) })
    return removed
  }

  /** Returns undefined unless the account has the address, and its binding `isWanted`. An account keeps its host. */
  async #removeAt(
    account: string | undefined,
    address: SiteAddress,
    options: RemoveOptions,
    isWanted: (binding: SiteBinding) => boolean = () => true,
  ): Promise<Site | undefined> {
    const isOwn = (stored: GatewayRecord | undefined) => {
      const binding = currentBinding(this.#accounts, stored)
      return binding?.account === account && binding?.name !== undefined
    }
    let removed: GatewayRecord | undefined
    if (address.host === undefined || account === undefined || account === ADMIN_ACCOUNT)
      removed = await removeRecord(
        this.#deps,
        cidOf(address),
        options,
        (stored) => (account === undefined || isOwn(stored)) && isWanted(bindingOf(stored)),
      )
    else {
      const keepGrant = (stored: GatewayRecord | undefined) => {
        if (stored === undefined || !isOwn(stored) || !isWanted(bindingOf(stored))) return undefined
        removed = stored
        return entryOf(address, { ...bindingOf(stored), name: undefined })
      }
      await writeRecord(this.#deps, { kind: 'site', key: keyOf(address) }, keepGrant, options)
    }
    if (removed === undefined) return undefined
    const { account: owner, name } = bindingOf(removed)
    return { ...address, account: owner, ...(name !== undefined && { name }) }
  }

  async #grant(host: string, account: string, options: ChangeOptions = {}): Promise<Site> {
    await this.#begin(options)
    if (account === ADMIN_ACCOUNT)
      throw new ClusterError('BAD_REQUEST', { why: 'administrators can publish under any host without a grant' })
    const address = { host: parseHost(host) }
    const granted: SiteBinding = { account, generation: this.#generationOf(account) }
    let binding = granted
    const decide = (stored: GatewayRecord | undefined) => {
      const before = currentBinding(this.#accounts, stored)
      if (before !== undefined && before.account !== account) throw refused(address, inUse(address, before))
      binding = before ?? granted
      return before === undefined ? entryOf(address, granted) : undefined
    }
    await writeRecord(this.#deps, { kind: 'site', key: keyOf(address) }, decide, options)
    return this.#siteOf(address, binding)
  }

  /** A refusal must not rest on a record, or an account, that has just been changed through another peer. */
  async #begin(options: AbortOptions): Promise<void> {
    this.#accounts.writableLog()
    await this.#deps.policy.catchUp(options)
  }

  #generationOf(name: string): number {
    const account = this.#accounts.find(name)
    if (account === undefined || account.isClosed) throw new ClusterError('ACCOUNT_NOT_FOUND', { account: name })
    return account.createdAt
  }

  async #assertRoom(account: string, address: SiteAddress, options: AbortOptions): Promise<void> {
    if (account === ADMIN_ACCOUNT || address.host !== undefined) return
    const sites = await this.#list(account, options)
    if (
      sites.filter(({ host, subdomain }) => host === undefined && subdomain !== address.subdomain).length >=
      SUBDOMAINS_MAX
    )
      throw refused(address, `an account can have ${SUBDOMAINS_MAX} subdomains: remove a site first`)
  }

  /** Concurrent requests would all see room for one more site. In turn, they exceed the limit by at most one per peer. */
  async #inTurn(account: string, work: () => Promise<void>): Promise<void> {
    const done = (this.#setting.get(account) ?? Promise.resolve()).then(work, work)
    this.#setting.set(account, done)
    try {
      await done
    } finally {
      if (this.#setting.get(account) === done) this.#setting.delete(account)
    }
  }
}

/** Throws HOST_REFUSED. An account gets the same error for a host whether or not another account has it. */
function assertMayPublish(address: SiteAddress, { account, name }: SiteBinding, before: SiteBinding | undefined): void {
  const isGrantNeeded = address.host !== undefined || before !== undefined
  if (account !== ADMIN_ACCOUNT && isGrantNeeded && before?.account !== account)
    throw refused(address, 'the account has not been given this host: ask an administrator for it')
  if (before !== undefined && (before.account !== account || (before.name ?? name) !== name))
    throw refused(address, inUse(address, before))
}

function inUse(address: SiteAddress, { account, name }: SiteBinding): string {
  const use = name === undefined ? 'it has been given to' : `it serves the named pin ${JSON.stringify(name)} of`
  return `${use} the account ${account}. To free it, run \`ipfs-cluster-ctl sites rm ${textOf(address)} --address\``
}
