import { isIdentity } from '@cluster/runtime/forms'
import * as dagPb from '@ipld/dag-pb'
import { varint } from 'multiformats'
import { type BlockDisk, inspect } from './block-disk.ts'
import { decodePbNode } from './codecs.ts'
import type { Reached } from './read-pass.ts'

const PATH_LENGTH_MAX = 1_024
/** The damage below a deeper block is attributed to that block. */
const DEPTH_MAX = 256
/** The fields of a UnixFS message, as tags, and its types. */
const TAG = { type: 0x08, fanout: 0x30 }
const TYPE = { directory: 1, shard: 5 }

/** Finds the paths of the files and directories that have bad blocks. It rereads their ancestors for the names. */
export class DamagedPaths {
  readonly #disk: BlockDisk
  readonly #max: number
  readonly #paths = new Set<string>()
  readonly #names = new WeakMap<Reached, Promise<ReadonlyMap<string, string>>>()

  constructor(disk: BlockDisk, max: number) {
    this.#disk = disk
    this.#max = max
  }

  get all(): readonly string[] {
    return [...this.#paths].sort()
  }

  async add(block: Reached, signal: AbortSignal): Promise<void> {
    if (this.#paths.size >= this.#max) return
    const chain: Reached[] = []
    for (let node: Reached | undefined = block; node !== undefined; node = node.parent) chain.push(node)
    let path = ''
    for (const { cid, parent } of chain.reverse().slice(0, DEPTH_MAX)) {
      if (parent === undefined) continue
      const names = this.#names.getOrInsertComputed(parent, () => this.#namesIn(parent, signal))
      const name = (await names).get(cid.toString())
      if (name) path += `/${name}`
    }
    if (path.length > PATH_LENGTH_MAX) path = `${path.slice(0, PATH_LENGTH_MAX - 1).toWellFormed()}…`
    if (this.#paths.size < this.#max) this.#paths.add(path || '/')
  }

  /** The names of a directory's entries, by CID. Other blocks have none. */
  async #namesIn({ cid }: Reached, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
    if (cid.code !== dagPb.code) return new Map()
    const data = isIdentity(cid) ? cid.multihash.digest : await inspect(this.#disk, cid, signal)
    if (!(data instanceof Uint8Array)) return new Map()
    const { Data, Links } = decodePbNode(data)
    const prefix = prefixLengthOf(Data ?? new Uint8Array())
    if (prefix === undefined) return new Map()
    return new Map(Links.map(({ Hash, Name = '' }) => [Hash.toString(), Name.slice(prefix)]))
  }
}

/** The number of hex digits that precede each name in a sharded directory. Undefined if the node is no directory. */
function prefixLengthOf(unixFs: Uint8Array): number | undefined {
  if (unixFs[0] !== TAG.type) return undefined
  if (unixFs[1] !== TYPE.shard) return unixFs[1] === TYPE.directory ? 0 : undefined
  try {
    for (let at = 2; ;) {
      const tag = unixFs[at] ?? 0
      const [value, length] = varint.decode(unixFs, at + 1)
      if (tag === TAG.fanout) return (value - 1).toString(16).length
      at += 1 + length + ((tag & 7) === 2 ? value : 0)
    }
  } catch {
    // The message has ended without a fanout.
    return undefined
  }
}
