import { isListed, isUnreleased, type StoredRequest, Tables } from '@cluster/accounts'
import { type CidText, ownPinOf, type Pin, type RowWrite, requestersOf } from '@cluster/interface'
import type { RaftPeer } from '../../src/node/create-peer.ts'
import type { Environment, Machine } from './environment.ts'
import { type Content, type Minimum, type Oracle, RACE_MS } from './oracle.ts'

/** A write may still be proposed this long after its command has failed. */
const LATE_MS = 45_000
/** The peers' clocks differ from the true time by less than this. */
const SKEW_MS = 1_000

interface RequestEnvironment extends Environment {
  readonly oracle: Oracle
  readonly clock: { now(): number }
  dagOf(cid: CidText): { readonly size: number }
}

/** A committed request, with the times at which it was created, last written, and last had to wait for replicas. */
interface Known {
  readonly request: StoredRequest
  readonly createdAt: number
  readonly writtenAt: number
  readonly queuedAt: number
}

export type Selector = (request: StoredRequest) => boolean

/** What a command that was sent may do: remove the selected requests, or let them exceed the quota. */
interface Permit {
  readonly to: 'remove' | 'exceed'
  readonly selects: Selector
  until: number
}

const keyOf = ({ account, id }: StoredRequest): string => `${account} ${id}`
const rank = (factor: number): number => (factor < 0 ? Infinity : factor)
const isReplacement = ({ replaces, keep }: StoredRequest): boolean => (replaces ?? keep) !== undefined

/** A CID is charged once. Only requests from before the cluster had version 2 are charged by themselves. */
function bytesOf(requests: readonly StoredRequest[]): number {
  const charged = requests.filter(({ sharesCharge, state }) => !sharesCharge || state !== 'retired')
  const groups = Map.groupBy(charged, ({ sharesCharge, cid, id }) => (sharesCharge ? cid : id))
  return [...groups.values()].reduce(
    (sum, same) => sum + Math.max(...same.map(({ share, size = 0 }) => share?.bytes ?? size)),
    0,
  )
}

const textOf = ({ account, id, cid }: StoredRequest): string => `the request ${id.slice(0, 6)} of ${account} for ${cid}`

/**
 * Follows the rows that peers write. The first peer to apply a log entry defines its effect, which must be explained by
 * a command that was sent or by the contents of the disks. All other peers must then write the same.
 */
export class RequestOracle {
  readonly #world: RequestEnvironment
  readonly #rows = new Map<string, string>()
  readonly #tables = new Tables(this.#rows)
  readonly #entries = new Map<number, string>()
  readonly #known = new Map<string, Known>()
  /** The last version of every request that has ever existed, and when it was removed. */
  readonly #ever = new Map<string, { readonly request: StoredRequest; readonly removedAt: number }>()
  readonly #minimums = new Map<string, Minimum>()
  readonly #permits: Permit[] = []

  constructor(world: RequestEnvironment) {
    this.#world = world
  }

  get requests(): readonly StoredRequest[] {
    return [...this.#known.values()].map(({ request }) => request)
  }

  watch(host: Machine, peer: RaftPeer): void {
    const checkAll = () => {
      for (const content of this.#world.oracle.contents.values()) this.#checkPin(host, peer, content)
    }
    peer.session.accountLog?.onRows((writes) => {
      for (const [index, own] of Map.groupBy(writes ?? [], ({ index }) => index)) this.#applied(host, index, own)
      checkAll()
    })
    peer.state.onChange(() => this.#entries.size > 0 && checkAll())
  }

  /** Runs a command with a permit. */
  async permitting<T>(to: Permit['to'], selects: Selector, command: () => Promise<T>): Promise<T> {
    const permit = { to, selects, until: Infinity }
    this.#permits.push(permit)
    const end = (lateMs: number) => {
      permit.until = this.#world.now + lateMs
    }
    const result = command()
    result.then(
      () => end(0),
      () => end(LATE_MS),
    )
    return result
  }

  /** A command that started at `since` has acknowledged a request. */
  afterWrite(since: number, account: string, { cid, id }: { readonly cid: CidText; readonly id?: string }): void {
    const existed = [...this.#ever.values()].some(
      ({ request: r, removedAt }) =>
        r.account === account && r.cid === cid && r.id === (id ?? r.id) && removedAt >= since,
    )
    if (!existed) this.#world.violate('request', `a request of ${account} for ${cid} was acknowledged, but not stored`)
  }

  /** A command that started at `since` has acknowledged the removal of the selected requests. */
  afterRemoval(since: number, selects: Selector): void {
    for (const { request, writtenAt } of this.#known.values())
      if (writtenAt < since && isListed(request) && selects(request))
        this.#world.violate('request', `${textOf(request)} stays after its removal was acknowledged`)
  }

  /** Describes how a peer's rows differ from the committed ones. */
  async differenceOf(peer: RaftPeer): Promise<string | undefined> {
    const chunks = await Array.fromAsync(peer.session.accountLog?.rows.scan({ gt: '', lt: '\x7f' }) ?? [])
    const rows = new Map(chunks.flat())
    const key = [...rows.keys(), ...this.#rows.keys()].find((each) => rows.get(each) !== this.#rows.get(each))
    return key && `the row "${key}" is ${rows.get(key)} instead of ${this.#rows.get(key)}`
  }

  /** What the leader still has to do, given the number of intact replicas of each CID. */
  *unfinished(replicasOf: (cid: CidText) => number, members: number): Generator<string, undefined> {
    for (const request of this.requests) {
      const { state, status, cid, replicationFactorMin: min, expiresAt } = request
      if (state === 'retired' || expiresAt !== undefined) yield `${textOf(request)} is not removed`
      else if (isUnreleased(request) && status !== 'pinned' && replicasOf(cid) >= (min < 0 ? members : min))
        yield `${textOf(request)} has its replicas, but is ${status}`
    }
  }

  /** Compares a peer's pin with the same peer's requests, so that it does not matter how far the peer lags. */
  #checkPin(host: Machine, peer: RaftPeer, { dag: { cid }, minimums }: Content): void {
    const tables = new Tables(peer.state.rows)
    const requests = [...this.#ever.values()]
      .flatMap(({ request }) => (request.cid === cid ? (tables.request(request.account, request.id) ?? []) : []))
      .filter(isUnreleased)
    const pin = peer.state.getSync(cid)
    const own = pin && ownPinOf(pin)
    const factorsOf = (needs: readonly Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax'>[]) =>
      needs.length === 0
        ? 'nothing'
        : (['replicationFactorMin', 'replicationFactorMax'] as const)
            .map((factor) => Math.max(...needs.map((need) => rank(need[factor]))))
            .join('..')
    const [has, needs] = [factorsOf(pin ? [pin] : []), factorsOf(own ? [own, ...requests] : requests)]
    const violate = (text: string) => this.#world.violate('claim', `on ${host.name}, ${cid} ${text}`)
    if (has !== needs) violate(`is pinned with ${has}, but ${needs} is needed`)
    if (own && minimums.every(({ isRequested }) => isRequested)) violate("has become the administrator's pin")
    const accounts = new Set(requests.map(({ account }) => account))
    const named = pin ? requestersOf(pin) : []
    if (named.length !== accounts.size || named.some((account) => !accounts.has(account)))
      violate(`names the requesters [${named}] instead of [${[...accounts]}]`)
    if (accounts.size + Number(own !== undefined) > 1) this.#world.count('sharedPins')
  }

  #applied(host: Machine, index: number, writes: readonly RowWrite[]): void {
    const world = this.#world
    const text = JSON.stringify(writes.map(({ key, value }) => [key, value]))
    const first = this.#entries.get(index)
    if (first !== undefined) {
      if (text !== first) world.violate('rows', `${host.name} applies entry ${index} as ${text}, others as ${first}`)
      return
    }
    this.#entries.set(index, text)
    const changes = new Map<string, StoredRequest | undefined>()
    for (const { key, before, value } of writes) {
      if (value === undefined) this.#rows.delete(key)
      else this.#rows.set(key, value)
      const row = key.startsWith('r ') ? (value ?? before) : undefined
      if (row !== undefined) changes.set(keyOf(JSON.parse(row)), undefined)
    }
    const former = new Map(this.#known)
    for (const key of changes.keys()) {
      const [account = '', id = ''] = key.split(' ')
      changes.set(key, this.#tables.request(account, id))
      this.#record(key, changes.get(key))
    }
    for (const [key, after] of changes) {
      const before = former.get(key)
      if (after !== undefined) this.#checkQuota(before?.request, after)
      if (after?.status === 'pinned') this.#checkReplicas(before, after)
      if (before !== undefined) this.#checkRelease(before, after)
    }
  }

  /** Records the new version of a request, and tells the oracle of the disks that the content has to be kept. */
  #record(key: string, after: StoredRequest | undefined): void {
    const { now, oracle } = this.#world
    const before = this.#known.get(key)
    const request = after ?? before?.request
    if (request === undefined) return
    this.#ever.set(key, { request, removedAt: after === undefined ? now : Infinity })
    const queuedAt = before === undefined || before.request.status === 'pinned' ? now : before.queuedAt
    if (after === undefined) this.#known.delete(key)
    else this.#known.set(key, { request, createdAt: before?.createdAt ?? now, writtenAt: now, queuedAt })
    const { replicationFactorMin: min, replicationFactorMax: max, cid, status, state = '', size = '?' } = request
    const text = after === undefined ? 'removed' : `${status} ${state} (${min}..${max}, ${size} bytes)`
    this.#world.note(undefined, `${textOf(request)} is ${text}`)

    const content = oracle.contents.get(cid)
    if (content === undefined) return
    const earlier = this.#minimums.get(key)
    if (earlier !== undefined) earlier.until = Math.min(earlier.until, now)
    if (after !== undefined && isUnreleased(after)) {
      const minimum = { min: Math.max(1, min), until: Infinity, isRequested: true }
      this.#minimums.set(key, minimum)
      content.minimums.push(minimum)
      content.requestedAt ??= now
    } else if (!this.requests.some((other) => other.cid === cid && isUnreleased(other))) {
      content.requestedAt = undefined
      oracle.afterRelease(content)
    }
  }

  #checkQuota(before: StoredRequest | undefined, after: StoredRequest): void {
    const { account, size = 0, replicationFactorMax: max } = after
    const { pins = Infinity, bytes = Infinity, replication = Infinity } = this.#tables.account(account)?.quota ?? {}
    const all = this.#of(account)
    const violate = (text: string) => this.#world.violate('quota', `with ${textOf(after)}, ${text}`)
    const usage = this.#tables.usage(account)
    if (usage.pins !== all.length || usage.bytes !== bytesOf(all))
      violate(`the usage is ${JSON.stringify(usage)}, but ${all.length} requests have ${bytesOf(all)} bytes`)
    if (this.#isPermitted('exceed', after, this.#world.now)) return
    // A quota may have been lowered, so only growth counts.
    const pinsMax = isReplacement(after) ? pins + Math.max(pins, 10) : pins
    if (before === undefined && all.length > pinsMax) violate(`there are ${all.length} of ${pins} pins`)
    const others = all.filter(({ id }) => id !== after.id)
    if (size > (before?.size ?? 0) && bytesOf(all) > bytesOf(others)) {
      // An ordinary request must fit if all pending replacements fail.
      const settled = all.filter((request) => !isReplacement(request) || request.status === 'pinned')
      if (bytesOf(all) > 2 * bytes || (!isReplacement(after) && bytesOf(settled) > bytes))
        violate(`there are ${bytesOf(all)} of ${bytes} bytes`)
    }
    if (max !== before?.replicationFactorMax && rank(max) > replication) violate(`${max} exceeds ${replication}`)
  }

  #checkReplicas(before: Known | undefined, after: StoredRequest): void {
    const world = this.#world
    const { cid, replicationFactorMin: min, size } = after
    if (before?.request.status === 'pinned' && rank(min) <= rank(before.request.replicationFactorMin)) return
    world.count('pinnedRequests')
    // Without a quorum, the leader's finding may be committed long after it was true.
    const since = (before?.request.status === 'pinned' ? world.now : (before?.queuedAt ?? world.now)) - RACE_MS
    const held = world.hosts.filter(({ ipfs }) => ipfs.hasPinnedSince(cid, since)).length
    if (held < Math.max(1, min)) world.violate('status', `${textOf(after)} is pinned with ${held} of ${min} replicas`)
    if (size !== undefined && size !== world.dagOf(cid).size)
      world.violate('quota', `${textOf(after)} is pinned with the wrong size ${size}`)
  }

  /** Checks that there is a reason if a request has been removed, retired or released. */
  #checkRelease({ request: before, createdAt }: Known, after: StoredRequest | undefined): void {
    const world = this.#world
    const { account, cid, state, expiresAt = Infinity } = before
    const lose = (how: string) => world.violate('request', `${textOf(before)} is ${how}`)
    if (after === undefined) {
      if (state === 'retired' || this.#isPermitted('remove', before, createdAt)) return
      if (expiresAt <= world.clock.now() + SKEW_MS) world.count('expiredRequests')
      else if (state !== 'released' || !this.#isOutdated(before)) lose('lost')
    } else if (after.state === 'released' && state !== 'released') {
      world.count('releasedRequests')
      const needed = bytesOf([...this.#of(account), { ...after, size: world.oracle.contents.get(cid)?.dag.size }])
      if (needed <= (this.#tables.account(account)?.quota.bytes ?? Infinity)) lose('released although it fits')
    } else if (after.state === 'retired' && state === 'replaced') {
      world.count('retiredReplacements')
      const status = this.#known.get(`${account} ${before.replacedBy}`)?.request.status ?? 'pinned'
      if (status !== 'pinned') lose(`retired while its replacement is ${status}`)
    } else if (after.state === 'retired' && state !== 'retired') {
      world.count('retiredVersions')
      if (!this.#isOutdated(after)) lose('retired before enough newer versions are pinned')
    }
  }

  #isOutdated({ account, name, createdAt }: StoredRequest): boolean {
    const newer = this.#of(account)
      .filter((other) => other.keep !== undefined && other.name === name && other.createdAt > createdAt)
      .filter(isListed)
      .sort((a, b) => b.createdAt - a.createdAt)
    return newer.filter(({ status }) => status === 'pinned').length >= (newer[0]?.keep ?? Infinity)
  }

  #isPermitted(to: Permit['to'], request: StoredRequest, since: number): boolean {
    return this.#permits.some((permit) => permit.to === to && permit.until >= since && permit.selects(request))
  }

  #of(account: string): readonly StoredRequest[] {
    return this.requests.filter((request) => request.account === account)
  }
}
