import { randomInt } from 'node:crypto'
import { errorText, type Pin, type ReadBack, type ReadBackOptions } from '@cluster/interface'
import { cidFromBytes, isIdentity, parseCid } from '@cluster/interface/forms'
import type { CID } from 'multiformats/cid'
import { type BlockDisk, inspect } from './block-disk.ts'
import { hasKnownHash } from './hashes.ts'
import { hasKnownCodec, linksOf } from './links.ts'
import { Repair } from './repair.ts'
import { resumableWalk } from './resumable-walk.ts'
import { type Walk, walkDag } from './walk.ts'

/** A walk pauses while more than half of its visits wait, as those of a repair do for blocks that no node has. */
const REPAIR_CONCURRENCY = 64

/**
 * Reads a pin's blocks from disk and verifies them. If the `copiesOf` option provides a source of replicas, also
 * replaces missing and corrupt blocks.
 */
export async function readBack(
  disk: BlockDisk,
  { cid: root, maxDepth }: Pick<Pin, 'cid' | 'maxDepth'>,
  {
    isWhole = false,
    resumable,
    copiesOf,
    onProgress,
    onIntact,
    signal = new AbortController().signal,
  }: ReadBackOptions,
): Promise<ReadBack> {
  const result: ReadBack = { blocks: 0, bytes: 0, mended: 0, bad: 0, why: '' }
  const onFailed = (why: string): void => {
    result.bad++
    result.why ||= why
  }
  using repair =
    copiesOf &&
    new Repair({
      disk,
      root,
      copiesOf,
      signal,
      onFailed,
      onRepaired: () => result.mended++,
      // Storing the repaired blocks can take longer than the pin timeout, so report progress as unknown meanwhile.
      onStoring: () => onProgress?.({ blocks: undefined, bytes: undefined }),
    })

  const links = (cid: CID, data: Uint8Array): readonly CID[] => {
    try {
      if (hasKnownCodec(cid)) return linksOf(cid, data)
      result.notChecked ??= `the links of block ${cid} were not followed: codec 0x${cid.code.toString(16)} is not supported`
    } catch (err) {
      // The block cannot be decoded, but it matches its hash, so it is not corrupt. Kubo's decoders accept more than
      // ours.
      result.notChecked ??= `the links of a block were not followed: ${errorText(err)}`
    }
    return []
  }

  const visit = async (cid: CID, isLeaf: boolean, signal: AbortSignal): Promise<Uint8Array | undefined> => {
    if (isIdentity(cid)) return cid.multihash.digest
    let data = await inspect(disk, cid, signal)
    if (data instanceof Uint8Array) onIntact?.(cidFromBytes(cid.bytes))
    else {
      const fault = data
      if (!fault.isMissing) result.hasCorruptBlock = true
      if (repair === undefined) return void onFailed(fault.why)
      const copy = await repair.replace(fault, signal)
      if (copy === undefined) return undefined
      // Store a repaired parent before repairing its children. While the parent is corrupt, IPFS cannot follow its
      // links and may garbage-collect the children.
      if (!isLeaf && links(cid, copy).length > 0) await repair.flush()
      data = copy
    }
    if (!hasKnownHash(cid)) {
      const { code, size } = cid.multihash
      result.notChecked ??= `block ${cid} was not compared with its hash: hash function 0x${code.toString(16)} with ${size} bytes of output is not supported`
    }
    repair?.progressed()
    result.blocks++
    result.bytes += data.length
    if (!repair?.isStoring) onProgress?.({ blocks: result.blocks, bytes: result.bytes })
    return data
  }

  const walk: Required<Omit<Walk, 'concurrency'>> = {
    root: parseCid(root),
    depth: maxDepth,
    signal,
    visit: (cid, _key, isLeaf, signal) => visit(cid, isLeaf, signal),
    links: isWhole ? links : (cid, data) => pickRandom(links(cid, data)),
  }
  await walkDag(
    resumable ? resumableWalk(walk, resumable) : { ...walk, ...(repair && { concurrency: REPAIR_CONCURRENCY }) },
  )
  await repair?.flush()
  return { ...result, repaired: result.mended }
}

const pickRandom = (links: readonly CID[]): readonly CID[] => {
  const at = links.length === 0 ? 0 : randomInt(links.length)
  return links.slice(at, at + 1)
}
