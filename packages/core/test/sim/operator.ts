import { type BlockedPins, type PinOptions, pinOf } from '@cluster/interface'
import { follow, request, type Work } from './command.ts'
import type { Counter } from './counters.ts'
import type { Dag } from './dag.ts'
import type { Action, Faults } from './faults.ts'
import type { Host } from './host.ts'
import { type Content, SUSPECT_MS } from './oracle.ts'
import { addDag } from './uploads.ts'
import { MINUTE, SECOND, type World } from './world.ts'

type Placement = Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax' | 'userAllocations'>

const FACTORS = [
  [1, 1],
  [1, 1],
  [1, 2],
  [2, 2],
  [2, 2],
  [2, 3],
  [3, 3],
  [-1, -1],
  [-1, -1],
] as const
const MEMBERS_MAX = 6
const REMOVALS = ['remove', 'remove', 'remove', 'forceRemove', 'peerRemove'] as const

type Removal = (typeof REMOVALS)[number]

/**
 * A simulated operator. The operator sends commands to any peer, sometimes interrupts or repeats a command, and
 * believes whatever the peers respond.
 */
export class Operator {
  readonly #world: World
  readonly #faults: Faults
  readonly #forced = new Set<Host>()
  readonly #lenient = new Set<Host>()
  readonly #factors: readonly (typeof FACTORS)[number][]

  constructor(world: World, faults: Faults, factors?: (typeof FACTORS)[number]) {
    this.#world = world
    this.#faults = faults
    // Each simulation uses only a few of the possible replication factors. If it used all of them, there would always
    // be a pin whose factor prevents a drain or a peer removal.
    this.#factors = factors
      ? [factors]
      : Array.from({ length: world.random.int(1, 5) }, () => world.random.pick(FACTORS))
  }

  get actions(): readonly Action[] {
    const { random } = this.#world
    const member = () => random.pick(this.#world.members)
    return [
      [8, () => this.add()],
      [2, () => this.pinLocal()],
      [1, () => this.#pin('pinUnretrievable', this.newContent())],
      [2, () => this.#withContent((content) => this.#unpin(content))],
      [4, () => this.#withContent((content) => this.#pin('setFactors', content))],
      [3, () => this.drain(member(), random.chance(0.2))],
      [2, () => this.undrain()],
      [1, () => this.#maintain(member())],
      [3, () => this.remove(this.#world.members.find(({ isDead }) => isDead) ?? member())],
      [1, () => this.#removeTwo()],
      [2, () => this.join()],
      [2, () => this.#migrate(member())],
      [2, () => this.#removeWhileAdding(member())],
      [2, () => this.command('rebalance', '', (api, options) => follow(api.rebalance?.(options)))],
      [1, () => this.command('recover', '', (api, options) => follow(api.recoverAll(options)))],
      [2, () => this.collectGarbage()],
      [2, () => this.verify()],
      [3, () => this.#check(member())],
    ]
  }

  async add(preferred?: Host): Promise<void> {
    const content = this.newContent()
    const isAdded = await this.#write('add', content, preferred, async (api, options, placement) => {
      await addDag(api, content.dag, placement, options)
      this.#world.oracle.checkCopies(content, placement.replicationFactorMin)
    })
    if (isAdded) this.#world.oracle.afterAdd(content)
  }

  /** With `limitMs`, the command is interrupted after that time, and not repeated. */
  async remove(host: Host, { kind, limitMs }: { kind?: Removal; limitMs?: number } = {}): Promise<void> {
    const world = this.#world
    if (!this.#faults.canLose(host)) return
    host.isRemovalRequested = true
    host.mayBeDrained = true
    if (world.isCrdt) return this.#retire(host)
    const how = kind ?? world.random.pick(REMOVALS)
    if (how === 'forceRemove') this.#forced.add(host)
    if (how === 'peerRemove') this.#lenient.add(host)
    const since = world.now
    const isAbrupt = () => this.#forced.has(host) || world.wasUnreachableSince(host, since - SUSPECT_MS)
    const announce = (pins?: BlockedPins) =>
      isAbrupt() && world.oracle.announce(host, since, this.#forced.has(host) ? pins : undefined)
    const work: Work<unknown> = (api, options) => {
      announce()
      if (how !== 'peerRemove') {
        const progress = api.peerRemoval?.(host.id, { ...options, isForced: how === 'forceRemove' })
        return this.#watch(progress, ({ lastReplicas }) => announce(lastReplicas))
      }
      // Go's peer removal call has no response body, so it cannot warn when it completes a forced removal.
      world.oracle.silentRemovals.set(host, () => this.#forced.has(host))
      return api.peerRemove(host.id, options).finally(announce)
    }
    const isRemoved = await (limitMs ? this.attempt(how, host.name, work, limitMs) : this.command(how, host.name, work))
    if (!isRemoved) {
      if (how === 'forceRemove' || limitMs || host.api !== undefined || !world.isMember(host)) return
      world.count('refusedRemovals')
      if (world.random.chance(0.5)) await this.remove(host, { kind: 'forceRemove' })
      return
    }
    world.refreshMembers()
    if (host.isDead) world.count('deadRemovals')
    if (world.isMember(host)) world.violate('removal', `the removal of ${host.name} succeeded, but it is a member`)
    else if (!isAbrupt()) world.oracle.afterHandover('removal', host, since, { isLenient: this.#lenient.has(host) })
  }

  /** In crdt mode, a peer is drained and then stopped for good. */
  async #retire(host: Host): Promise<void> {
    if (host.isDead || !(await this.drain(host, false)) || !this.#faults.canLose(host, { dies: true })) return
    host.isDead = true
    await host.stop()
    host.setIpfsUp(false)
    this.#world.note('retirements', `${host.name} is retired`)
  }

  async collectGarbage(): Promise<void> {
    const world = this.#world
    const { oracle } = world
    const isOnlyPartial = (dag: Dag) =>
      world.members.some(({ ipfs }) => ipfs.hasPartOf(dag)) &&
      !world.members.some(({ isServing, ipfs }) => isServing && ipfs.holds(dag))
    await this.command('gc', '', async (api, options) => {
      oracle.gcCommandsUntil = world.now + MINUTE
      if (oracle.pinned.some(({ dag }) => isOnlyPartial(dag))) world.count('collectionsWithoutReplica')
      await api.repoGc(options)
    })
  }

  async verify(): Promise<void> {
    // Never interrupt a `verify` command. An interrupted one may have read a corrupt block without recording it, and
    // the invariant checker could not tell whether the peer knows about the damage.
    const work: Work<unknown> = (api, options) => follow(api.verify?.({ ...options, isWhole: true }))
    await this.attempt('verify', '', work)
  }

  join(): Host | undefined {
    const world = this.#world
    if (world.hosts.filter(({ isDead }) => !isDead).length >= MEMBERS_MAX) return undefined
    world.count('joins')
    const host = world.addHost()
    host.start()
    return host
  }

  /** Replaces a machine: the old peer is removed as soon as the new one is ready. */
  async #migrate(old: Host): Promise<void> {
    const host = this.join()
    while (host?.hasJoined === false && !this.#faults.isCalm) await this.#world.sleep(SECOND)
    await this.remove(old)
  }

  async #removeWhileAdding(host: Host): Promise<void> {
    const world = this.#world
    void this.remove(host)
    for (let adds = 0; adds < 6; adds++) {
      await world.sleep(world.random.pick([10, 100, 300, 3 * SECOND]))
      void this.add(host)
    }
  }

  #removeTwo(): void {
    const { random, members } = this.#world
    const pair = [random.pick(members), random.pick(members)]
    const wereFree = new Set(pair.filter(({ isRemovalRequested }) => !isRemovalRequested))
    for (const host of pair) void this.remove(host)
    if (wereFree.size === 2 && pair.every(({ isRemovalRequested }) => isRemovalRequested))
      this.#world.count('doubleRemovals')
  }

  drain(host: Host, isForced: boolean): Promise<boolean> {
    host.mayBeDrained = true
    return this.command('drain', `${host.name}${isForced ? ' --force' : ''}`, async (api, options) => {
      const since = this.#world.now
      const last = await this.#watch(api.peerDrain?.(host.id, { ...options, isForced }))
      this.#world.oracle.afterHandover('drain', host, since, { short: isForced ? (last?.short ?? 0) : 0 })
    })
  }

  async undrain(): Promise<void> {
    const drained = this.#world.ready[0]?.api?.adminStates?.().filter(({ isDrained }) => isDrained) ?? []
    if (drained.length === 0) return
    const { peer } = this.#world.random.pick(drained)
    await this.command('undrain', peer, async (api, options) => api.peerUndrain?.(peer, options))
  }

  async #maintain(host: Host): Promise<void> {
    const { random } = this.#world
    const forMs = random.pick([0, 2, 5, 15]) * MINUTE
    const work: Work<void> = async (api, options) => {
      // Record the end of the maintenance as a change in the simulation, since the required number of replicas changes
      // at that time.
      this.#world.clock.schedule(forMs, () => this.#world.note(undefined))
      await api.peerMaintenance?.(host.id, forMs, options)
    }
    const isSet = await this.command('maintenance', `${host.name} ${forMs / MINUTE}m`, work)
    if (isSet && forMs > 0) await this.#faults.restart(host)
  }

  async #check(host: Host): Promise<void> {
    const world = this.#world
    const since = world.now
    const answer = await this.attempt('check', host.name, async (api, options) => api.peerCheck?.(host.id, options))
    if (answer?.value === undefined) return
    const { stop, wipe } = answer.value
    world.trace(
      `${host.name}: stop ${stop.isSafe}, wipe ${wipe.isSafe} ${[...stop.reasons, ...wipe.reasons].join('; ')}`,
    )
    world.oracle.afterCheck(host, since, answer.value)
    if (wipe.isSafe && world.random.chance(0.5)) await this.#faults.replaceDisk(host, 'checkedWipes')
    else if (stop.isSafe) await this.#faults.restart(host, 'checkedStops')
    else world.count('unsafeChecks')
  }

  /** Adds content to a member's IPFS node without pinning it there, and then pins that content through the cluster. */
  async pinLocal({ ipfs, name } = this.#world.random.pick(this.#world.members), preferred?: Host): Promise<void> {
    const content = this.newContent()
    if (!ipfs.isUp || ipfs.isReadOnly || ipfs.freeBytes < content.dag.size) return
    for (const block of content.dag.blocks) ipfs.store(block)
    this.#world.note(undefined, `the IPFS of ${name} gets ${content.dag.cid}`)
    await this.#pin('pinLocal', content, preferred)
  }

  async #pin(counter: Counter, content: Content, preferred?: Host): Promise<void> {
    await this.#write(counter, content, preferred, (api, options, placement) =>
      api.pin(pinOf(content.dag.cid, placement), options),
    )
  }

  async #unpin(content: Content): Promise<void> {
    content.pinnedAt = undefined
    this.#world.oracle.afterRelease(content)
    content.isUnpinned = await this.command('unpin', content.dag.cid, (api, options) =>
      api.unpin(content.dag.cid, options),
    )
  }

  /** Writes a pin with new replication factors. A failed write may still take effect at any later time. */
  async #write(
    counter: Counter,
    content: Content,
    preferred: Host | undefined,
    work: (...args: [...Parameters<Work<unknown>>, placement: Placement]) => Promise<unknown>,
  ): Promise<boolean> {
    const world = this.#world
    const [min, max] = this.someFactors()
    const named = preferred ?? (world.random.chance(0.2) ? world.random.pick(world.members) : undefined)
    const userAllocations = named === undefined || min === -1 ? [] : [named.id]
    const placement = { replicationFactorMin: min, replicationFactorMax: max, userAllocations }
    const earlier = content.minimums.filter(({ isRequested }) => !isRequested)
    content.minimums.push({ min: Math.max(1, min), until: Infinity })
    const label = `${content.dag.cid} (${content.dag.size} bytes) ${min}..${max} ${userAllocations}`
    content.isUnpinned = false
    content.isBusy = true
    const isWritten = await this.command(counter, label, (api, options) => {
      content.attempts = (content.attempts ?? 0) + 1
      return work(api, options, placement)
    })
    content.isBusy = false
    if (!isWritten) return false
    if (world.isCrdt) {
      // In crdt mode, a later write can lose against an earlier one.
      if (content.pinnedAt === undefined) void this.#awaitReplication(content)
      return true
    }
    for (const minimum of earlier) minimum.until = Math.min(minimum.until, world.now)
    content.pinnedAt ??= world.now
    return true
  }

  /** A crdt write is on one disk when it is acknowledged, so the guarantees begin only once all peers have it. */
  async #awaitReplication(content: Content): Promise<void> {
    const world = this.#world
    const { dag } = content
    while (world.members.some((host) => !host.isDead && !world.moves.pinOn(host, dag.cid))) await world.sleep(SECOND)
    content.isOnlyUploaded &&= world.oracle.hasSource(dag)
    content.pinnedAt = world.now
  }

  someFactors(): (typeof FACTORS)[number] {
    return this.#world.random.pick(this.#factors)
  }

  newContent(): Content {
    const dag = this.#world.newDag()
    const content = { dag, pinnedAt: undefined, minimums: [], isOnlyUploaded: false, hitAt: -Infinity, isBusy: false }
    this.#world.oracle.contents.set(dag.cid, content)
    return content
  }

  async #withContent(change: (content: Content) => Promise<void>): Promise<void> {
    const idle = this.#world.oracle.pinned.filter(({ isBusy }) => !isBusy)
    if (idle.length === 0) return
    const content = this.#world.random.pick(idle)
    content.isBusy = true
    await change(content)
    content.isBusy = false
  }

  #watch<T extends { stuck?: BlockedPins | undefined }>(
    progress: AsyncIterable<readonly T[]> | undefined,
    onItem?: (item: T) => void,
  ): Promise<T | undefined> {
    let shown = ''
    return follow(progress, (item) => {
      onItem?.(item)
      const text = JSON.stringify(item)
      if (text === shown) return
      shown = text
      this.#world.trace(`  progress ${text}`)
      if (item.stuck?.count) this.#world.count('stuckMoves')
    })
  }

  /** Runs a command that may be interrupted. After a failure it may be repeated through another peer. */
  async command(counter: Counter, args: string, work: Work<unknown>): Promise<boolean> {
    const world = this.#world
    const { random } = world
    for (let repeats = 0; ; repeats++) {
      const limitMs =
        !world.isScripted && random.chance(0.3) ? random.pick([5, 100, SECOND, 3 * SECOND, 20 * SECOND]) : undefined
      if (await this.attempt(counter, args, work, limitMs)) return true
      if (repeats === 2 || random.chance(0.3)) return false
      await world.sleep(random.int(0, 5 * SECOND))
      world.count('repeats')
    }
  }

  async attempt<T>(counter: Counter, args: string, work: Work<T>, limitMs?: number) {
    const world = this.#world
    if (world.ready.length === 0 || (this.#faults.isCalm && !CALM_COMMANDS.has(counter))) return undefined
    const via = world.random.pick(world.ready)
    const label = `${counter} ${args}`.trimEnd()
    world.note(undefined, `> ${label} through ${via.name}`)
    const outcome = await request(world, via, label, work, limitMs)
    if (outcome !== undefined) world.note(counter, `< ${label} succeeds`)
    return outcome
  }
}

/** The only commands that may run once the faults have ended. The operator uses them to clean up. */
const CALM_COMMANDS: ReadonlySet<Counter> = new Set(['verify', 'remove', 'forceRemove', 'peerRemove'])
