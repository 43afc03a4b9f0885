import { hash } from 'node:crypto'
import { dirname } from 'node:path'
import { type CidText, ClusterError, errorText } from '@cluster/interface'
import { damageIn } from '@cluster/pinset'
import { diskSpaceOf } from '@cluster/replica'
import { cidFromBytes, cidToBytes } from '@cluster/runtime/forms'
import type { AbstractLevel } from 'abstract-level'
import { ClassicLevel } from 'classic-level'
import { MemoryLevel } from 'memory-level'
import type { CID } from 'multiformats/cid'

/** A key is `BLOCK`, a block's ID and a pin, with the block's codec as its value; or `PIN` and a completely indexed pin. */
const BLOCK = Buffer.from('b')
const PIN = Buffer.from('p')
const ID_BYTES = 16
/** Sorts after every CID, which starts with its version or, in version 0, with 0x12. */
const LAST = Buffer.of(0xff)
const CHUNK = 500
/** The index stops growing well before the state disk reaches its reserve, at which the peer would refuse pins. */
const RESERVES_KEPT_FREE = 2
/** The free space is measured after this many entries. */
const MEASURE_EVERY = 10_000
const ENCODINGS = { keyEncoding: 'buffer', valueEncoding: 'utf8' } as const

type Level = AbstractLevel<string | Buffer | Uint8Array, Buffer, string>

/** Hashed, because an identity CID can be of any length. */
const prefixOf = (block: CID): Buffer =>
  Buffer.concat([BLOCK, hash('sha256', block.multihash.bytes, 'buffer').subarray(0, ID_BYTES)])
const pinKey = (pin: CidText): Buffer => Buffer.concat([PIN, cidToBytes(pin)])
const pinIn = (key: Buffer): CidText => cidFromBytes(key.subarray(BLOCK.length + ID_BYTES))

/**
 * Records which blocks are reachable from which pins. Such a fact never becomes false, so an entry of a removed pin only
 * wastes space. The database is opened on first use. Methods throw DISK_FAILED if it fails, and it is then started anew.
 */
export class IndexStore {
  /** How often the database has failed, and lost its entries. */
  resets = 0
  readonly #folder: string | undefined
  readonly #onReset: () => void
  #level: Promise<Level> | undefined
  #isDamaged = false
  #isClosed = false
  #unmeasured = MEASURE_EVERY

  /** Without a folder, the index is kept in memory. */
  constructor(folder: string | undefined, onReset: () => void) {
    this.#folder = folder
    this.#onReset = onReset
  }

  /** Calls `visit` with each pin of a block, until it returns true. */
  async find(block: CID, visit: (pin: CidText, codec: number) => Promise<boolean>): Promise<void> {
    const prefix = prefixOf(block)
    for await (const entries of this.#entries(prefix, Buffer.concat([prefix, LAST])))
      for (const { pin, value } of entries) if (await visit(pin, Number(value))) return
  }

  /** The version with which a pin was completely indexed, if it was. */
  versionOf(pin: CidText): Promise<string | undefined> {
    return this.#use((level) => level.get(pinKey(pin)))
  }

  /** With `version`, these are the last blocks of the pin. Throws PEER_FULL. */
  async add(pin: CidText, blocks: readonly CID[], version?: string): Promise<void> {
    const suffix = cidToBytes(pin)
    await this.#assertRoom(blocks.length)
    await this.#use((level) => {
      const batch = level.batch()
      for (const block of blocks) batch.put(Buffer.concat([prefixOf(block), suffix]), `${block.code}`)
      if (version !== undefined) batch.put(pinKey(pin), version)
      return batch.write()
    })
  }

  /** Deletes the entries of the pins that are not wanted. Yields after each chunk; `add` may be called only then. */
  async *sweep(isWanted: (pin: CidText) => Promise<boolean>): AsyncGenerator<void> {
    for await (const entries of this.#entries(BLOCK, PIN)) {
      const keys: Buffer[] = []
      for (const [pin, ofPin] of Map.groupBy(entries, ({ pin }) => pin))
        if (!(await isWanted(pin))) keys.push(pinKey(pin), ...ofPin.map(({ key }) => key))
      await this.#use((level) => level.batch(keys.map((key) => ({ type: 'del', key }))))
      yield
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#level?.then((level) => level.close()).catch(() => undefined)
  }

  async *#entries(after: Buffer, lt: Buffer): AsyncGenerator<readonly { key: Buffer; pin: CidText; value: string }[]> {
    for (let gt: Buffer | undefined = after; gt !== undefined;) {
      const range: { gt: Buffer; lt: Buffer; limit: number } = { gt, lt, limit: CHUNK }
      const entries = await this.#use(async (level) =>
        (await level.iterator(range).all()).map(([key, value]) => ({ key, pin: pinIn(key), value })),
      )
      yield entries
      gt = entries[CHUNK - 1]?.key
    }
  }

  async #assertRoom(entries: number): Promise<void> {
    this.#unmeasured += entries
    if (this.#folder === undefined || this.#unmeasured < MEASURE_EVERY) return
    const folder = this.#folder
    const { free, reserve } = await this.#use(() => diskSpaceOf(dirname(folder)))
    if (free < RESERVES_KEPT_FREE * reserve)
      throw new ClusterError('PEER_FULL', { why: `the disk of ${folder} has no room for the block index` })
    this.#unmeasured = 0
  }

  async #use<T>(run: (level: Level) => Promise<T>): Promise<T> {
    if (this.#isClosed) throw new ClusterError('STOPPED', {})
    this.#level ??= this.#open()
    const opened = this.#level
    try {
      return await run(await opened)
    } catch (cause) {
      await opened.then((level) => level.close()).catch(() => undefined)
      if (this.#level === opened) {
        this.#level = undefined
        this.#isDamaged = true
        this.resets++
        this.#onReset()
      }
      throw new ClusterError('DISK_FAILED', { file: this.#folder ?? 'block index', why: errorText(cause) }, { cause })
    }
  }

  async #open(): Promise<Level> {
    const folder = this.#folder
    if (folder !== undefined && (this.#isDamaged || (await damageIn(folder)) !== undefined))
      await ClassicLevel.destroy(folder)
    this.#isDamaged = false
    const level: Level = folder === undefined ? new MemoryLevel(ENCODINGS) : new ClassicLevel(folder, ENCODINGS)
    await level.open()
    return level
  }
}
