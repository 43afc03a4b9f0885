import { isAllocatedTo, PinType } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { request } from './command.ts'
import { Connector } from './connector.ts'
import type { Dag } from './dag.ts'
import { GRACE_MS } from './deadline-oracle.ts'
import type { Action, Faults } from './faults.ts'
import { listPins } from './health.ts'
import type { Host } from './host.ts'
import { giveUp, remove, undo } from './removals.ts'
import { addDag, type Sending, UPLOAD_KINDS, type UploadKind } from './uploads.ts'
import { Versions } from './versions.ts'
import { MINUTE, SECOND, type World } from './world.ts'

const COLLECTIONS = ['gc', 'forcedGc', 'ownGc'] as const
type Collection = (typeof COLLECTIONS)[number]

/** Within this time, the destinations have stored what a client has sent. */
const STORED_MS = 15 * SECOND
/** A collection that takes longer in a healthy cluster has waited for something. */
const COLLECTION_MS = 20 * SECOND
/** Within this time, a peer has ended the lease of a finished upload, and takes a silent upload for interrupted. */
const LEASE_END_MS = 3 * MINUTE

interface File {
  readonly dag: Dag
  /** A root cannot be both sharded and whole. */
  readonly isSharded: boolean
}

/** The contacted peer and the only destination, if they are not left to chance. */
type Route = { readonly via?: Host; readonly to?: Host }

/** Runs uploads of every kind against collections of every kind, and checks the invariants `upload` and `lease`. */
export class Uploader {
  readonly versions: Versions
  readonly #world: World
  readonly #kinds: readonly UploadKind[]
  /** The files for which no command is running. */
  readonly #idle = new Set<File>()

  constructor(world: World) {
    this.#world = world
    this.versions = new Versions(world)
    this.#kinds = UPLOAD_KINDS.filter((kind) => kind !== 'sharded' || !world.isCrdt)
  }

  get actions(): readonly Action[] {
    const { random, deadlines } = this.#world
    return [
      [6, () => this.#addAnyhow(this.#newFile())],
      [3, () => this.#withIdle((file) => this.#addAnyhow(file))],
      [2, () => this.#withIdle((file) => this.#unpin(file))],
      [1, () => this.#withIdle((file) => this.#unpin(file, { addsAgain: true }))],
      [
        3,
        () => this.#withIdle((file) => this.#removeAndUndo(file, deadlines ? random.pick([SECOND, GRACE_MS]) : SECOND)),
      ],
      [2, () => this.versions.save()],
      [1, () => this.versions.flipBit()],
      [4, () => this.#collect(random.pick(this.#world.hosts), random.pick(COLLECTIONS))],
    ]
  }

  /** Call this while there are no faults, so that every upload and every collection has to succeed. */
  async collectDuringEachKind(): Promise<void> {
    const world = this.#world
    const { random } = world
    for (const kind of this.#kinds) {
      const collection = random.pick(COLLECTIONS)
      const beside = world.sleep(random.int(0, 300)).then(() => this.#collectAll(collection))
      await Promise.all([this.#mustAdd(world.newDag(), { kind }), beside])
      const midway = async () => {
        await world.sleep(random.pick([SECOND, STORED_MS, 2 * MINUTE]))
        for (const each of COLLECTIONS) await this.#collectAll(each)
      }
      await this.#mustAdd(world.newDag(8), { kind, midway })
    }
    await this.#resumeAfterCollection()
    await world.sleep(LEASE_END_MS)
    this.#checkLeases('every upload has succeeded')
  }

  /** Call this while there are no faults. Each kind of removal must have freed its space before a second period ends, unless it is undone. */
  async awaitDeadlines(): Promise<void> {
    const world = this.#world
    for (const isBulk of [false, true]) {
      const dag = world.newDag()
      await this.#add(dag, { kind: 'plain' })
      await world.sleep(LEASE_END_MS)
      await remove(world, world.random.pick(world.hosts), dag, { isBulk })
      await world.sleep(2 * GRACE_MS - 5 * SECOND)
      for (const { name, ipfs } of world.hosts)
        if (ipfs.blocks.has(dag.cid)) world.violate('deadline', `${name} keeps ${dag.cid} long after its deadline`)
    }
    for (let times = 0; times < 3; times++) {
      const file = { dag: world.newDag(), isSharded: false }
      await this.#add(file.dag, { kind: 'plain', to: world.random.pick(world.hosts) })
      await world.sleep(LEASE_END_MS)
      await this.#removeAndUndo(file, GRACE_MS)
    }
  }

  /** Uploads to a peer that is cut off from the leader, and so learns late of the pin, and of an unpin before it. */
  async addToLaggingPeer(faults: Faults): Promise<void> {
    const world = this.#world
    const { leader, random } = world
    const [via, to] = world.ready.filter((host) => host !== leader)
    if (world.isCrdt || via === undefined || to === undefined) return
    const [repeated, fresh] = [this.#newFile(), this.#newFile()]
    const add = ({ dag, isSharded }: File) =>
      this.#add(dag, { kind: isSharded ? 'sharded' : random.pick(['plain', 'incremental']), via, to })
    await add(repeated)
    await world.sleep(3 * SECOND)
    faults.areLasting = true
    faults.breakLink(leader, to)
    if (await add(fresh)) world.count('laggingAdd')
    giveUp(world, repeated.dag)
    if (await request(world, via, 'unpin', (api, options) => api.unpin(repeated.dag.cid, options))) await add(repeated)
    await world.sleep(2 * MINUTE)
    faults.endAll()
  }

  /** Call this once the faults and the commands have ended. */
  async checkSpace(): Promise<void> {
    const world = this.#world
    let leftover: string | undefined
    // The shards of a killed add are unpinned by a periodic sync, and a failed pin is retried after up to ten minutes.
    for (let tries = 0; tries === 0 || (leftover !== undefined && tries < 8); tries++) {
      await world.sleep(LEASE_END_MS)
      for (const host of world.hosts.slice(0, 1))
        await request(world, host, 'purge', async (api, options) => api.purge?.(options))
      await this.#collectAll('forcedGc')
      leftover = (await this.#leftovers().next()).value
    }
    this.#checkLeases('a collection was forced')
    if (leftover !== undefined) world.violate('lease', leftover)
  }

  async *#leftovers(): AsyncGenerator<string, undefined> {
    const { hosts, catalog, oracle } = this.#world
    for (const { api, id, name, ipfs } of hosts) {
      const pins = api === undefined ? [] : await listPins(api)
      for (const { cid } of oracle.uploads)
        if (!pins.some((pin) => pin.cid === cid)) yield `the pinset of ${name} lacks ${cid}`
      // A peer keeps a replica that has moved until the new one exists, which a failed upload may never allow.
      const here = pins.filter((pin) => pin.type !== PinType.meta && (isAllocatedTo(pin, id) || ipfs.pins.has(pin.cid)))
      const needed = new Set(here.flatMap((pin) => catalog.blocksUnder(pin.cid, pin.maxDepth)).map(({ cid }) => cid))
      for (const cid of ipfs.blocks.keys()) if (!needed.has(cid)) yield `${name} keeps ${cid}, which no pin needs`
      if (ipfs.leases.size > 0) yield `${name} still has a lease`
    }
  }

  #checkLeases(although: string): void {
    for (const { name, ipfs } of this.#world.hosts)
      if (ipfs.leases.size > 0)
        this.#world.violate('lease', `${name} pins ${ipfs.leases.size} lease nodes, although ${although}`)
  }

  async #resumeAfterCollection(): Promise<void> {
    const world = this.#world
    const dag = world.newDag(8)
    const midway = () => world.sleep(STORED_MS).then(() => Promise.reject(new Error('the client has gone')))
    await this.#add(dag, { kind: 'incremental', midway })
    await world.sleep(2 * MINUTE)
    await this.#collectAll('gc')
    await this.#collectAll('ownGc')
    let skipped = 0
    await this.#mustAdd(dag, { kind: 'incremental', onSkipped: () => skipped++ })
    if (skipped === 4) world.count('resumedAdd')
    else world.violate('upload', `the interrupted upload of ${dag.cid} has kept ${skipped} of its 4 blocks`)
  }

  async #mustAdd(dag: Dag, sending: Sending): Promise<void> {
    if (await this.#add(dag, sending)) this.#idle.add({ dag, isSharded: sending.kind === 'sharded' })
    else this.#world.violate('upload', `the ${sending.kind} upload of ${dag.cid} has failed without a fault`)
  }

  async #addAnyhow(file: File): Promise<void> {
    const world = this.#world
    const { random } = world
    const send = () => {
      const kind = file.isSharded ? 'sharded' : random.pick(this.#kinds.filter((each) => each !== 'sharded'))
      const pauseMs = random.pick([0, 0, SECOND, STORED_MS, 90 * SECOND])
      const limitMs = random.chance(0.2) ? random.pick([20, 200, SECOND, 20 * SECOND]) : undefined
      return this.#add(file.dag, { kind, midway: pauseMs ? () => world.sleep(pauseMs) : undefined }, limitMs)
    }
    await Promise.all([send(), random.chance(0.2) && send()])
    this.#idle.add(file)
    // Between the acknowledgement and the IPFS pin, a collection is most dangerous.
    if (random.chance(0.5)) for (const host of world.hosts) void this.#collect(host, random.pick(COLLECTIONS))
  }

  async #add(dag: Dag, { midway, to, ...sending }: Sending & Route, limitMs?: number): Promise<boolean> {
    const world = this.#world
    const { random } = world
    const via = sending.via ?? random.pick(world.hosts)
    const clock = via.process?.endpoint.clock ?? world.clock
    // A second replica would hide the loss of the first.
    const max = to ? 1 : random.pick([1, 1, 1, 2, -1])
    const userAllocations = to || (max > 0 && random.chance(0.3)) ? [(to ?? random.pick(world.hosts)).id] : []
    const pin = { replicationFactorMin: Math.min(1, max), replicationFactorMax: max, userAllocations }
    const counter = `${sending.kind ?? 'plain'}Add` as const
    const label = `${counter} ${dag.cid} ..${max} ${userAllocations}${midway ? ' with a pause' : ''}`
    world.trace(`> ${label} through ${via.name}`)
    // The data reaches the peer through its own clock, so that it does not wake a killed process.
    const paused = midway && (() => midway().finally(() => pause(clock, 1)))
    const outcome = await request(
      world,
      via,
      label,
      (api, { signal }) => addDag(api, dag, pin, { ...sending, midway: paused, signal }),
      limitMs,
    )
    if (outcome === undefined) return false
    world.note(counter, `< ${label} succeeds`)
    world.oracle.uploads.add(dag)
    world.oracle.checkUploads('at once')
    return true
  }

  async #unpin(file: File, { addsAgain = false } = {}): Promise<void> {
    const world = this.#world
    // A failed unpin may take effect at any later time, so the file is not used again.
    if (!(await remove(world, world.random.pick(world.hosts), file.dag))) return
    if (addsAgain) await this.#addAnyhow(file)
    else this.#idle.add(file)
  }

  /** Aims the undo at a collection: one that it starts, or the automatic one after the deadline. */
  async #removeAndUndo(file: File, afterMs: number): Promise<void> {
    const world = this.#world
    const { random } = world
    const via = random.pick(world.hosts)
    if (file.isSharded) return void this.#idle.add(file)
    if (!(await remove(world, via, file.dag, { isBulk: random.chance(0.3) }))) return
    const hasBegun = () => world.hosts.some(({ process }) => process?.connector?.isCollecting)
    await world.sleep(afterMs)
    for (const host of world.hosts) void this.#collect(host, random.pick(COLLECTIONS))
    for (let ms = 0; world.deadlines && ms < GRACE_MS / 2 && !hasBegun(); ms += 250) await world.sleep(250)
    await world.sleep(random.int(0, random.pick([20, SECOND])))
    if (await undo(world, via, file.dag)) this.#idle.add(file)
  }

  async #collectAll(collection: Collection): Promise<void> {
    const collect = async (host: Host) => {
      const error = await this.#collect(host, collection, COLLECTION_MS)
      // A connector that cannot keep blocks has to refuse if a pin is committed while the tracker is paused.
      if (host.process?.connector?.canKeepBlocks === false && error.includes('may have the only copy')) return
      if (error !== '') this.#world.violate('upload', `${collection} on ${host.name} fails without a fault: ${error}`)
    }
    await Promise.all(this.#world.hosts.map(collect))
  }

  /** Returns the error, or an empty string. */
  async #collect(host: Host, collection: Collection, limitMs?: number): Promise<string> {
    const world = this.#world
    if (world.deadlines?.isWatching) return ''
    if (collection === 'ownGc') {
      if (host.ipfs.spec.isEmbedded || !host.ipfs.isUp) return ''
      world.count(collection, `> ${collection} on ${host.name}`)
      const connector = host.process?.connector ?? new Connector(world, host, world.clock)
      connector.sweep()
      return ''
    }
    world.trace(`> ${collection} on ${host.name}`)
    const how = { local: true, isForced: collection === 'forcedGc' }
    const reply = await request(world, host, collection, (api, { signal }) => api.repoGc({ ...how, signal }), limitMs)
    const error = reply?.value[0]?.error ?? 'it takes too long'
    if (error === '') world.count(collection)
    return error
  }

  #newFile(): File {
    const { random, isCrdt } = this.#world
    const family = random.chance(0.6) ? `family${random.int(1, 4)}` : undefined
    return { dag: this.#world.newDag(undefined, family), isSharded: !isCrdt && random.chance(0.25) }
  }

  async #withIdle(use: (file: File) => Promise<void>): Promise<void> {
    if (this.#idle.size === 0) return
    const file = this.#world.random.pick([...this.#idle])
    this.#idle.delete(file)
    await use(file)
  }
}
