import type { RepoGc } from '@cluster/interface'
import { countOf, humanBytes } from './human.ts'

const nameOf = ({ peer, peername }: RepoGc): string => peername || peer

function lineOf(result: RepoGc): string {
  const { keys, more, freedBytes, unusedBytes, heldBytes } = result
  const failed = keys.filter(({ error }) => error !== '')
  const error = result.error || failed[0]?.error
  const removed = keys.length - failed.length + more
  const blocks = countOf(removed, 'block')
  const freed = freedBytes === undefined ? `removed ${blocks}` : `freed ${humanBytes(BigInt(freedBytes))} (${blocks})`
  const parts = [
    (removed > 0 || !error) && freed,
    unusedBytes !== undefined && `${humanBytes(BigInt(unusedBytes))} of removed blocks are still on the disk`,
    heldBytes !== undefined && `keeps about ${humanBytes(BigInt(heldBytes))} for undo`,
    error && `ERROR: ${error}`,
  ]
  return `${nameOf(result)}: ${parts.filter(Boolean).join(', ')}`
}

/** One line per peer on what a garbage collection has freed. */
export function freedText(results: readonly RepoGc[]): string {
  const lines = results.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b))).map(lineOf)
  if (results.some(({ unusedBytes }) => unusedBytes !== undefined))
    lines.push(
      'An embedded node shrinks a pack file once a quarter of it is unused, or sooner if the disk is nearly full.',
    )
  if (results.some(({ heldBytes }) => heldBytes !== undefined))
    lines.push('To free what is kept for undo, run `ipfs-cluster-ctl history --purge`, and then this command again.')
  return lines.join('\n')
}
