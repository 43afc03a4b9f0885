import { errorText, isClusterError } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import type { DagBlock, GetBlock } from './blocks.ts'
import { type UnixFsNode, withNode } from './unixfs.ts'

/**
 * Returns why a block cannot be fetched, if an export may go on without it. Any other error of the getter is an outage,
 * which would hit every entry, and is thrown.
 */
export function whyUnreadable(err: unknown, skipsUnreadable: boolean | undefined): string {
  if (skipsUnreadable && isClusterError(err, 'CONTENT_UNAVAILABLE')) return err.message
  throw err
}

/** Returns why a block cannot be decoded. The errors of the decoders do not name it. */
export function malformed(cid: CID, err: unknown): string {
  const text = errorText(err)
  return text.includes(cid.toString()) ? text : `${cid} is malformed: ${text}`
}

/** Like `withNode`, but returns `instead` of any error of the decoder or of `use`. Only an outage is still thrown. */
export function withNodeOr<T>(
  get: GetBlock,
  block: DagBlock,
  use: (node: UnixFsNode) => T,
  instead: (why: string) => T,
): T | Promise<T> {
  let isOutage = false
  const watched: GetBlock = (cid) =>
    get(cid).catch((err: unknown) => {
      isOutage = !isClusterError(err, 'CONTENT_UNAVAILABLE')
      throw err
    })
  const failed = (err: unknown): T => {
    if (isOutage) throw err
    return instead(malformed(block.cid, err))
  }
  try {
    const result = withNode(watched, block, use)
    return result instanceof Promise ? result.catch(failed) : result
  } catch (err) {
    return failed(err)
  }
}

/**
 * Adds a name to the `earlier` ones of its directory, unless it would make an extractor leave the directory or replace
 * an entry. Then it returns what is wrong with the directory.
 */
export function addName(earlier: Set<string>, name: Buffer, cid: CID): string | undefined {
  const key = name.toString('latin1')
  const isUnsafe = ['', '.', '..'].includes(key) || key.includes('/') || key.includes('\0')
  if (!isUnsafe && !earlier.has(key)) return void earlier.add(key)
  const fault = isUnsafe ? 'an entry with the unsafe name' : 'two entries named'
  return `has ${fault} ${JSON.stringify(name.toString())}: download ${cid} by itself`
}
