import type { ReadBack } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import type { BlockDisk } from './block-disk.ts'
import { decodePbNode } from './codecs.ts'
import { DamagedPaths } from './damaged-paths.ts'
import type { Reached } from './read-pass.ts'
import { unixFsOf } from './unixfs.ts'

/** Every UnixFS message starts with the tag of its type, and a type up to this one. */
const TYPE = { tag: 0x08, max: 5 }

const SALVAGED =
  'a release up to 1.3.0 has stored a malformed size or date. The content is intact, and "get" restores it, but other ' +
  'IPFS programs cannot read it. Fix: for the right CID, run "save" again if this is a backup, whose older ' +
  'versions stay listed here. Otherwise "get" it, "add" it again with the same options, and remove this pin'
const INVALID =
  'a block matches its hash, but is not valid UnixFS, so its file cannot be read. Fix: add the original again'

function whyMalformed(block: Uint8Array): string | undefined {
  let node: dagPb.PBNode
  try {
    node = decodePbNode(block)
  } catch {
    // The walk reports a block whose links it cannot decode.
    return undefined
  }
  const { Data, Links } = node
  if (Data?.[0] !== TYPE.tag || (Data[1] ?? 0) > TYPE.max) return undefined
  const { unixFs, isSalvaged } = unixFsOf(node) ?? {}
  if (isSalvaged) return SALVAGED
  const isValid = unixFs !== undefined && (unixFs.type !== 'file' || unixFs.blockSizes.length === Links.length)
  return isValid ? undefined : INVALID
}

/** Finds the files and directories of a pin whose blocks match their hashes, but are not valid UnixFS. */
export class MalformedFiles {
  readonly #paths: DamagedPaths
  #why: string | undefined

  constructor(disk: BlockDisk, maxPaths: number) {
    this.#paths = new DamagedPaths(disk, maxPaths)
  }

  get report(): Pick<ReadBack, 'malformed'> {
    return this.#why === undefined ? {} : { malformed: { why: this.#why, paths: this.#paths.all } }
  }

  /** Returns whether the block is malformed. */
  async check(block: Reached, data: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const why = block.cid.code === dagPb.code ? whyMalformed(data) : undefined
    if (why === undefined) return false
    this.#why ??= why
    await this.#paths.add(block, signal)
    return true
  }
}
