import type { ResumableRead } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import type { Walk } from './walk.ts'

/** Deeper blocks share the position of their ancestor, which keeps positions small in a long chain of blocks. */
const POSITION_LENGTH_MAX = 32

/** What a visit returns for an intact subtree that it has not read. */
export const SKIPPED = new Uint8Array()

/**
 * Makes a walk visit one block at a time, depth first, and skip what precedes `from`. A position lists the indexes of
 * the links that lead to a block. The walk ends at the first block without data, so that no position lies beyond it.
 */
export function resumableWalk(walk: Required<Omit<Walk, 'concurrency'>>, { from, onBlock }: ResumableRead): Walk {
  const positions = new WeakMap<CID, readonly number[]>()
  const isAncestor = (position: readonly number[]) =>
    position.length < from.length && position.every((index, level) => index === from[level])
  let hasEnded = false
  return {
    ...walk,
    concurrency: 1,
    async visit(cid, ...rest) {
      const data = hasEnded ? undefined : await walk.visit(cid, ...rest)
      const position = positions.get(cid) ?? []
      if (data === undefined) hasEnded = true
      else if (data !== SKIPPED) await onBlock(data.length, isAncestor(position) ? from : position)
      return data
    },
    links(cid, data) {
      const position = positions.get(cid) ?? []
      const links = walk.links(cid, data)
      for (const [index, link] of links.entries())
        positions.set(link, position.length < POSITION_LENGTH_MAX ? [...position, index] : position)
      return links.slice(isAncestor(position) ? from[position.length] : 0)
    },
  }
}
