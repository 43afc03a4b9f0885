import { crc32 } from 'node:zlib'
import type { BlockKey } from '@cluster/connector-kit'
import { ClusterError } from '@cluster/interface'
import { type Change, type Database, TABLE } from './database.ts'
import type { Extent } from './pack-format.ts'

/** In format 1, which has no state record, the blocks are values of the table `blocks`. */
const FORMAT = 2
/** The format, the total size, `reindexFrom` and `hasLegacy`. */
const STATE = `${TABLE.meta}state`
/**
 * Format 1 keeps the total size here, as JSON, and reads it before anything else. Text that is not JSON therefore stops
 * releases before 1.1.0, which would otherwise report pins whose blocks they cannot find.
 */
const LEGACY_SIZE = `${TABLE.meta}size`
const NOT_JSON = 'see upgrading.md'

export interface Location extends Extent {
  /** 0 if the block may have links as dag-pb. Otherwise the Unix time in seconds of its write, or 1 if unknown. */
  readonly leafSince: number
  /**
   * The CRC-32 of the data. It is only ever computed from bytes that matched the block's hash. Releases up to 1.2.0
   * ignore it, and drop it when they move or replace the block.
   */
  readonly checksum: number | undefined
}

/** LevelDB does not verify what it reads, so each value has a checksum, which covers the key too. */
const encode = (key: string, numbers: readonly number[]): Change => {
  const text = numbers.map((number) => number.toString(36)).join(' ')
  return [key, `${text} ${crc32(key + text).toString(36)}`]
}

const decode = (key: string, value: string): number[] | undefined => {
  const cut = value.lastIndexOf(' ')
  const text = value.slice(0, cut)
  if (crc32(key + text).toString(36) !== value.slice(cut + 1)) return undefined
  return text.split(' ').map((digits) => Number.parseInt(digits, 36))
}

const locationOf = (key: BlockKey, value: string): Location | undefined => {
  const numbers = decode(TABLE.at + key, value)
  if (numbers === undefined) return undefined
  const [pack = 0, offset = 0, length = 0, leafSince = 0, checksum] = numbers
  return { pack, offset, length, leafSince, checksum }
}

const numbersOf = ({ pack, offset, length, leafSince, checksum }: Location): number[] =>
  checksum === undefined ? [pack, offset, length, leafSince] : [pack, offset, length, leafSince, checksum]

/**
 * Says where each block is. Changes take effect in memory, and `write` stores them all at once, with the total size. So
 * the stored index is always a consistent earlier state, even after a failed write.
 */
export class BlockIndex {
  /** The total size of the blocks in bytes. */
  size = 0
  /** Whether the table `blocks` may have entries, or still takes the space of deleted ones. */
  hasLegacy = false
  /** After damage to the index: the first pack that has not been searched for lost blocks, or 0 for the very start. */
  reindexFrom: number | undefined
  /** Counts the calls of `distrust`. */
  damages = 0
  readonly #db: Database
  readonly #onDamage: (why: string) => void
  readonly #lengths = new Map<number, number>()
  readonly #changedPacks = new Set<number>()
  readonly #partlyIndexed = new Set<number>()
  /** Undefined stands for a removed block. */
  readonly #changed = new Map<BlockKey, Location | undefined>()
  #writtenState: Change[1]

  constructor(db: Database, onDamage: (why: string) => void) {
    this.#db = db
    this.#onDamage = onDamage
  }

  /** Returns whether the index was written in this format. Throws DISK_FAILED for a later format. */
  async load(folder: string): Promise<boolean> {
    const [state, legacySize = '0'] = await this.#db.getMany([STATE, LEGACY_SIZE])
    const [format = 1, size = Number(legacySize) || 0, reindexFrom = -1, hasLegacy = 0] =
      decode(STATE, state ?? '') ?? []
    if (format > FORMAT) {
      const why = `it has format ${format}, and this version reads formats up to ${FORMAT}`
      const fix = 'run the version that wrote it, or a newer one'
      throw new ClusterError('DISK_FAILED', { file: folder, why }, { fix })
    }
    this.size = size
    this.hasLegacy = hasLegacy === 1
    if (reindexFrom >= 0) this.reindexFrom ??= reindexFrom
    if (format === FORMAT && legacySize === NOT_JSON) this.#writtenState = state
    else if (state !== undefined || !/^-?\d+$/.test(legacySize)) this.#onDamage('the state of the index is corrupt')
    for await (const entries of this.#db.entries(TABLE.packs)) {
      for (const [pack, value] of entries) {
        const [length] = decode(TABLE.packs + pack, value) ?? []
        if (length !== undefined) this.#lengths.set(Number(pack), length)
      }
    }
    for await (const _ of this.#db.keys(TABLE.blocks, '', 1)) this.hasLegacy = true
    return format === FORMAT
  }

  /** The length up to which each pack is durable and indexed. */
  get lengths(): ReadonlyMap<number, number> {
    return this.#lengths
  }

  /** The number of changes that `write` has not stored yet. */
  get backlog(): number {
    return this.#changed.size
  }

  /** Call when the index may have lost entries. No pack shrinks until it has been rebuilt. */
  distrust(): void {
    this.reindexFrom = 0
    this.damages++
  }

  /**
   * Call when a search for blocks could not read all of a pack. Invariant: a record that was skipped never counts as
   * unused space. `Packs` protects it until the process ends, and the next start resumes the rebuild at its pack.
   */
  markPartlyIndexed(pack: number): void {
    this.#partlyIndexed.add(pack)
  }

  setLength(pack: number, length: number): void {
    if (length === 0) this.#lengths.delete(pack)
    else this.#lengths.set(pack, length)
    this.#changedPacks.add(pack)
  }

  /** The data must be durable. Without a location, removes the block. */
  set(key: BlockKey, location: Location | undefined, addedBytes: number): void {
    this.#changed.set(key, location)
    this.size += addedBytes
  }

  async locate(keys: readonly BlockKey[]): Promise<(Location | undefined)[]> {
    const found = keys.map((key) => this.#changed.get(key))
    const unchanged = [...keys.entries()].filter(([, key]) => !this.#changed.has(key))
    if (unchanged.length === 0) return found
    const values = await this.#db.getMany(unchanged.map(([, key]) => TABLE.at + key))
    for (const [i, [at, key]] of unchanged.entries()) {
      const value = values[i]
      if (value === undefined) continue
      found[at] = locationOf(key, value)
      if (found[at] === undefined && this.reindexFrom === undefined) this.#onDamage('an entry of the index is corrupt')
    }
    return found
  }

  /** The data of a block that has not been migrated. */
  async legacy(key: BlockKey): Promise<Uint8Array | undefined> {
    return this.#changed.has(key) ? undefined : await this.#db.getBytes(TABLE.blocks + key)
  }

  /** Yields the written entries, from a snapshot taken at the first `next`. A corrupt entry has no location. */
  async *entries(): AsyncGenerator<(readonly [BlockKey, Location | undefined])[]> {
    for await (const entries of this.#db.entries(TABLE.at)) {
      yield entries.map(([key, value]) => [key, locationOf(key, value)])
    }
  }

  /** Stores all changes, and `others`, atomically and durably. Nothing may change meanwhile. */
  async write(others: readonly Change[] = []): Promise<void> {
    let resumeAt = this.reindexFrom
    for (const pack of this.#partlyIndexed) if (this.#lengths.has(pack)) resumeAt = Math.min(resumeAt ?? pack, pack)
    const state = encode(STATE, [FORMAT, this.size, resumeAt ?? -1, Number(this.hasLegacy)])
    const changes: Change[] = []
    for (const [key, at] of this.#changed) {
      changes.push(at ? encode(TABLE.at + key, numbersOf(at)) : [TABLE.at + key])
      if (at === undefined && this.hasLegacy) changes.push([TABLE.blocks + key])
    }
    for (const pack of this.#changedPacks) {
      const length = this.#lengths.get(pack)
      changes.push(length === undefined ? [TABLE.packs + pack] : encode(TABLE.packs + pack, [length]))
    }
    if (changes.length + others.length === 0 && state[1] === this.#writtenState) return
    await this.#db.write([...changes, state, [LEGACY_SIZE, NOT_JSON], ...others])
    this.#writtenState = state[1]
    this.#changed.clear()
    this.#changedPacks.clear()
  }
}
