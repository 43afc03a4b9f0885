import {
  type OperationExplanation,
  type PeerExplanation,
  type PinExplanation,
  type TrackerExplanation,
  TrackerStatus,
} from '@cluster/interface'
import { humanBytes, relativeTime } from './human.ts'
import { statusLabel } from './status-label.ts'
import { pinText } from './text.ts'

/** The output of `pin explain`, without a trailing newline. */
export function explanationText({ cid, pin, peers }: PinExplanation, nowMs: number): string {
  const head = pin === undefined ? `${cid} | not in the pinset` : pinText(pin)
  const sorted = [...peers].sort((a, b) => (a.peer < b.peer ? -1 : 1))
  return [head, ...sorted.flatMap((peer) => peerLines(peer, nowMs))].join('\n')
}

const withoutCause = (text: string, { cause, fix }: Pick<PeerExplanation, 'cause' | 'fix'>): string =>
  text.replace(`: ${cause}. Fix: ${fix}`, '')

function peerLines({ peer, peername, status, error, tracker, ...rest }: PeerExplanation, nowMs: number): string[] {
  // While a pin stalls, its error and its last error repeat the cause.
  const isStalled = status === TrackerStatus.pinning || status === TrackerStatus.pinQueued
  const detail = isStalled && rest.cause.includes(error) ? '' : withoutCause(error, rest)
  const lines = [`  > ${(peername || peer).padEnd(20)} : ${statusLabel(status)}${detail === '' ? '' : `: ${detail}`}`]
  const add = (name: string, text: string) => {
    if (text !== '') lines.push(`      ${`${name}:`.padEnd(11)} ${text}`)
  }
  add('Allocated', `${rest.allocated ? 'yes' : 'no'}, ${rest.allocation}`)
  if (rest.inPinset !== undefined) add('In pinset', rest.inPinset ? 'yes' : 'no')
  add('IPFS', rest.ipfs ?? '')
  if (tracker !== undefined) add('Work', withoutCause(workText(tracker, nowMs), rest))
  for (const { cause, until, fix } of rest.holds ?? []) {
    add('Stored', until === undefined ? cause : `${cause}; that ends ${relativeTime(until, nowMs)}`)
    add('To free', fix)
  }
  add('Cause', rest.cause)
  add('Fix', rest.cause === '' ? '' : rest.fix)
  return lines
}

/** A one-line summary of what one peer's pin tracker is doing for the pin. Empty if there is nothing to report. */
function workText({ ledger, ipfsAway, paused, operation }: TrackerExplanation, nowMs: number): string {
  const parts = operation === undefined ? [] : operationParts(operation, nowMs)
  if (ipfsAway !== undefined)
    parts.push(`IPFS unreachable since ${relativeTime(ipfsAway.sinceMs, nowMs)} (${ipfsAway.error})`)
  if (paused) parts.push('paused by a garbage collection')
  if (operation === undefined && ledger === 'held') parts.push('pinned on this peer by the cluster')
  return parts.join(', ')
}

function operationParts(operation: OperationExplanation, nowMs: number): string[] {
  const { kind, attempts, queue, position, startedAt, blocks, bytes, blockRate } = operation
  const ago = (ms: number) => relativeTime(ms, nowMs)
  const parts = [`${kind === 'pin' ? 'pin' : 'unpin'}, attempts: ${attempts}`]
  if (queue !== undefined) parts.push(`${queue} queue, ${position ?? 0} ahead`)
  if (startedAt !== undefined) parts.push(`started ${ago(startedAt)}`)
  if (blocks !== undefined)
    parts.push(`${blocks} blocks${blockRate === undefined ? '' : ` (${blockRate.toFixed(1)}/s)`}`)
  if (bytes !== undefined) parts.push(humanBytes(BigInt(Math.trunc(bytes))))
  if (operation.lastProgressAt !== undefined) parts.push(`last block ${ago(operation.lastProgressAt)}`)
  if (operation.stalled) parts.push('stalled')
  if (operation.lastError !== '') parts.push(`last error: ${operation.lastError}`)
  if (operation.nextTryAt !== undefined) parts.push(`next attempt ${ago(operation.nextTryAt)}`)
  return parts
}
