import { hash } from 'node:crypto'
import { type CidText, nanosOf, type Pin, type PinOptions, PinType } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Read } from './exported-pins.ts'
import { improvement, optionsOf, replacement } from './merge.ts'
import { Target, type TargetClient } from './target.ts'

/** How many pins are sent at the same time. The leader commits pins that wait together in one write. */
const PARALLEL = 64

/** The number of pins for each result. Together they are `read`, except for `unpinned`. */
export interface Tally {
  read: number
  pinned: number
  /** The cluster had the pin, which was changed. */
  improved: number
  /** The cluster had the pin already, and there was nothing to change. */
  unchanged: number
  expired: number
  /** Shards and cluster DAGs. They belong to another pin, which is counted itself. */
  sharded: number
  failed: number
  /** The cluster had the pin, and the mirrored source has not. */
  unpinned: number
}

export interface ImportParts {
  readonly client: TargetClient
  readonly dryRun: boolean
  /** Pins get the options of the source, and pins that the source lacks are unpinned. Otherwise `improvement` merges them. */
  readonly isMirror: boolean
  /** The source is read repeatedly. Only pins that have changed in it since the last time are compared. */
  readonly isFollowing: boolean
  /** Milliseconds since the unix epoch. */
  now(): number
  /** Called after each change, or with what would be changed in a dry run. */
  onChange(what: 'added' | 'changed' | 'removed', pin: Pin): Promise<void>
  /** `at` says where the pin stands in the source. */
  onFailure(at: string, cid: string | undefined, why: string): void
  onProgress(tally: Readonly<Tally>): void
}

/** With these errors the next pins would fail, too. */
const HOPELESS: ReadonlySet<string | undefined> = new Set([
  ...['UNAUTHORIZED', 'FOLLOWER_MODE', 'STARTING', 'STOPPED', 'NO_LEADER', 'CATCHING_UP'],
])
/** Also true if there is no answer (0), or if the server does not know the request (404). */
const isHopeless = ({ status, code }: RestError): boolean => status === 0 || status === 404 || HOPELESS.has(code)

const noPins = (): Tally => ({
  ...{ read: 0, pinned: 0, improved: 0, unchanged: 0, expired: 0, sharded: 0, failed: 0, unpinned: 0 },
})

/** Works on several items at the same time. Rejects with the first error, when all work has ended. */
async function inParallel<T>(items: AsyncGenerator<T>, work: (item: T) => Promise<void>): Promise<void> {
  const worker = async () => {
    for await (const item of items) await work(item)
  }
  const ends = await Promise.allSettled(Array.from({ length: PARALLEL }, worker))
  for (const end of ends) if (end.status === 'rejected') throw end.reason
}

/** Tells two states of a pin apart. It takes less memory than the pin. */
const digestOf = (pin: Pin): string =>
  hash(
    'sha1',
    JSON.stringify(optionsOf(pin), (_, value) => (typeof value === 'bigint' ? `${value}` : value)),
    'base64',
  )

/**
 * Imports the pins of a source into a running cluster. The pins of the source, which may be millions, are never in
 * memory together.
 */
export class Importer {
  /** The counts of the last run. */
  tally: Tally = noPins()
  readonly #parts: ImportParts
  readonly #target: Target
  /** The last pin in work for each CID. If a source has a CID twice, the second must wait for the first. */
  readonly #busy = new Map<CidText, Promise<void>>()
  /** The CIDs of a mirrored or followed source. A CID has the digest of its pin if the pin needs no other try. */
  #seen = new Map<CidText, string | undefined>()
  #seenBefore: ReadonlyMap<CidText, string | undefined> = new Map()

  constructor(parts: ImportParts) {
    this.#parts = parts
    this.#target = new Target(parts.client, parts.dryRun)
  }

  /** Rejects with an error of the API if all further pins would fail, too, or with an error of the source. */
  async run(source: AsyncGenerator<Read<Pin>>): Promise<void> {
    this.tally = noPins()
    this.#seenBefore = this.#seen
    this.#seen = new Map()
    let isReadable = true
    try {
      await inParallel(source, async (next) => {
        this.tally.read++
        if ('value' in next) await this.#inTurn(next.value.cid, () => this.#look(next.at, next.value))
        else {
          isReadable = false
          this.#fail(next.at, next.cid, next.why)
        }
        this.#parts.onProgress(this.tally)
      })
    } catch (err) {
      // The source was read in part. For the other pins, the next run uses what the run before this one has read.
      this.#seen = new Map([...this.#seenBefore, ...this.#seen])
      throw err
    }
    if (!this.#parts.isMirror) return
    // The source may have been read before it had loaded its pins.
    if (this.#seen.size === 0) this.#fail('the source', undefined, 'it has no pins, so that none is removed here')
    else if (!isReadable) this.#fail('the source', undefined, 'not all is readable, so that no pin is removed here')
    else await inParallel(this.#target.others(this.#seen), (pin) => this.#remove(pin))
  }

  async #inTurn(cid: CidText, work: () => Promise<void>): Promise<void> {
    const before = this.#busy.get(cid)
    const turn = before === undefined ? work() : before.then(work, work)
    this.#busy.set(cid, turn)
    try {
      await turn
    } finally {
      if (this.#busy.get(cid) === turn) this.#busy.delete(cid)
    }
  }

  async #look(at: string, pin: Pin): Promise<void> {
    const { isMirror, isFollowing } = this.#parts
    const digest = isFollowing ? digestOf(pin) : undefined
    const isKnown = digest !== undefined && this.#seenBefore.get(pin.cid) === digest
    if (isKnown) this.tally.unchanged++
    const isDone = isKnown || (await this.#guarded(at, pin.cid, () => this.#pin(at, pin)))
    if (isMirror || isFollowing) this.#seen.set(pin.cid, isDone ? digest : undefined)
  }

  /** Gives false if the API refuses this one pin. Rejects if it would refuse all. */
  async #guarded(at: string, cid: CidText, work: () => Promise<boolean>): Promise<boolean> {
    try {
      return await work()
    } catch (err) {
      if (!(err instanceof RestError) || isHopeless(err)) throw err
      return this.#fail(at, cid, err.message)
    }
  }

  async #pin(at: string, pin: Pin): Promise<boolean> {
    const { tally } = this
    const { expireAt = 0n, cid, type } = pin
    const isExpired = expireAt !== 0n && expireAt <= nanosOf(this.#parts.now())
    if (isExpired || type === PinType.clusterDag || type === PinType.shard) {
      tally[isExpired ? 'expired' : 'sharded']++
      return true
    }
    const before = await this.#target.get(cid)
    const options = before === undefined ? optionsOf(pin) : this.#changeOf(before, pin)
    if (options === undefined) tally.unchanged++
    else if (type !== PinType.data && before === undefined) return this.#fail(at, cid, whyNot(pin))
    else {
      const made = await this.#target.pin(cid, options)
      tally[before === undefined ? 'pinned' : 'improved']++
      await this.#parts.onChange(before === undefined ? 'added' : 'changed', made)
    }
    return true
  }

  /** If the source has a CID twice, the pin gets the more of both. */
  #changeOf(before: Pin, pin: Pin): PinOptions | undefined {
    return this.#parts.isMirror && !this.#seen.has(pin.cid) ? replacement(before, pin) : improvement(before, pin)
  }

  async #remove(pin: Pin): Promise<void> {
    await this.#guarded('the cluster', pin.cid, async () => {
      await this.#target.unpin(pin.cid)
      this.tally.unpinned++
      await this.#parts.onChange('removed', pin)
      return true
    })
  }

  #fail(at: string, cid: string | undefined, why: string): false {
    this.tally.failed++
    this.#parts.onFailure(at, cid, why)
    return false
  }
}

const whyNot = ({ type, cid, name }: Pin): string =>
  type === PinType.meta
    ? `${name === '' ? 'this content' : JSON.stringify(name)} is sharded, which only an upload can do. If a peer has room for` +
      ` all of it, run \`ipfs-cluster-ctl pin add ${cid}\`, then this import again for its name and metadata`
    : 'its type cannot be pinned'
