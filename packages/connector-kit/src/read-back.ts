import { randomInt } from 'node:crypto'
import { errorText, type Pin, type ReadBack, type ReadBackOptions } from '@cluster/interface'
import { cidFromBytes, isIdentity, parseCid } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import { type BlockDisk, type BlockFault, inspect } from './block-disk.ts'
import { DamagedPaths } from './damaged-paths.ts'
import { hasKnownHash } from './hashes.ts'
import { hasKnownCodec, linksOf } from './links.ts'
import { MalformedFiles } from './malformed-files.ts'
import { PassMemory, type Reached } from './read-pass.ts'
import { Repair } from './repair.ts'
import { resumableWalk, SKIPPED } from './resumable-walk.ts'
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
    pass,
    skipsLeaves = false,
    maxPaths = 0,
    signal = new AbortController().signal,
  }: ReadBackOptions,
): Promise<ReadBack> {
  const result: ReadBack = { blocks: 0, bytes: 0, repaired: 0, bad: 0, why: '' }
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
      onRepaired: () => result.repaired++,
      // Storing the repaired blocks can take longer than the pin timeout, so report progress as unknown meanwhile.
      onStoring: () => onProgress?.({ blocks: undefined, bytes: undefined }),
    })

  const memory = pass && isWhole ? PassMemory.of(pass) : undefined
  const paths = maxPaths > 0 ? new DamagedPaths(disk, maxPaths) : undefined
  const malformed = paths && new MalformedFiles(disk, maxPaths)
  const reached = new WeakMap<CID, Reached>()
  /** The blocks that were bad or malformed or could not be checked, and so are never remembered. */
  const unverified = new WeakSet<CID>()
  const nodeOf = (cid: CID): Reached => reached.get(cid) ?? { cid, open: 0 }

  const notCheck = (cid: CID, why: string): readonly CID[] => {
    result.notChecked ??= why
    unverified.add(cid)
    return []
  }

  const decode = (cid: CID, data: Uint8Array) => linksOrElse(cid, data, (why) => notCheck(cid, why))

  const links = (cid: CID, data: Uint8Array): readonly CID[] => {
    if (data === SKIPPED) return []
    const found = decode(cid, data)
    if (memory === undefined && paths === undefined) return found
    const parent = nodeOf(cid)
    // A walk of limited depth does not see whole subtrees.
    parent.open = unverified.has(cid) || (maxDepth >= 0 && found.length > 0) ? Number.POSITIVE_INFINITY : found.length
    for (const link of found) reached.set(link, { cid: link, parent, open: 0 })
    if (parent.open === 0) remember(cid, false)
    return found
  }

  const remember = (cid: CID, isLeaf: boolean): void => {
    memory?.add(cid, isLeaf)
    memory?.close(nodeOf(cid))
  }

  /** Returns an intact copy of the block, if it can be repaired. */
  const onFault = async (fault: BlockFault, isLeaf: boolean, signal: AbortSignal): Promise<Uint8Array | undefined> => {
    const { cid } = fault
    if (!fault.isMissing) result.hasCorruptBlock = true
    unverified.add(cid)
    if (repair === undefined) {
      onFailed(fault.why)
      return void (await paths?.add(nodeOf(cid), signal))
    }
    const copy = await repair.replace(fault, signal)
    // Store a repaired parent before repairing its children. While the parent is corrupt, IPFS cannot follow its
    // links and may garbage-collect the children.
    if (copy !== undefined && !isLeaf && decode(cid, copy).length > 0) await repair.flush()
    return copy
  }

  const visit = async (cid: CID, isLeaf: boolean, signal: AbortSignal): Promise<Uint8Array | undefined> => {
    if (isIdentity(cid) && !isLeaf) return cid.multihash.digest
    if (isIdentity(cid) || memory?.has(cid, isLeaf) || (skipsLeaves && (await disk.hasLeaf?.(cid, isLeaf)))) {
      memory?.close(nodeOf(cid))
      return SKIPPED
    }
    const read = await memory?.inspect(disk, cid, signal)
    const found = read?.found ?? (await inspect(disk, cid, signal))
    if (found instanceof Uint8Array) onIntact?.(cidFromBytes(cid.bytes))
    const data = found instanceof Uint8Array ? found : await onFault(found, isLeaf, signal)
    if (data === undefined) return undefined
    if (!hasKnownHash(cid)) notCheck(cid, unknownHashOf(cid))
    if (await malformed?.check(nodeOf(cid), data, signal)) unverified.add(cid)
    if (isLeaf && !unverified.has(cid)) remember(cid, true)
    repair?.progressed()
    if (read?.isShared) return data
    result.blocks++
    result.bytes += data.length
    if (!repair?.isStoring) onProgress?.({ blocks: result.blocks, bytes: result.bytes })
    return data
  }

  const walk: Required<Omit<Walk, 'concurrency'>> = {
    root: parseCid(root),
    depth: maxDepth,
    forgetsLeaves: memory !== undefined,
    signal,
    visit: (cid, _key, isLeaf, signal) => visit(cid, isLeaf, signal),
    links: isWhole ? links : (cid, data) => pickRandom(links(cid, data), result),
  }
  await walkDag(
    resumable ? resumableWalk(walk, resumable) : { ...walk, ...(repair && { concurrency: REPAIR_CONCURRENCY }) },
  )
  await repair?.flush()
  if (paths && result.bad > 0) result.damagedPaths = paths.all
  return { ...result, ...malformed?.report }
}

function linksOrElse(cid: CID, data: Uint8Array, otherwise: (why: string) => readonly CID[]): readonly CID[] {
  if (!hasKnownCodec(cid))
    return otherwise(`the links of block ${cid} were not followed: codec 0x${cid.code.toString(16)} is not supported`)
  try {
    return linksOf(cid, data)
  } catch (err) {
    // The block cannot be decoded, but it matches its hash, so it is not corrupt. Kubo's decoders accept more than ours.
    return otherwise(`the links of a block were not followed: ${errorText(err)}`)
  }
}

function unknownHashOf(cid: CID): string {
  const { code, size } = cid.multihash
  return `block ${cid} was not compared with its hash: hash function 0x${code.toString(16)} with ${size} bytes of output is not supported`
}

const pickRandom = (links: readonly CID[], result: ReadBack): readonly CID[] => {
  if (links.length > 1) result.isPartial = true
  const at = links.length === 0 ? 0 : randomInt(links.length)
  return links.slice(at, at + 1)
}
