import {
  type BlockedPins,
  type GlobalPinInfo,
  isUnderReplicated,
  type PeerCheck,
  type PeersCheck,
  type Verdict,
} from '@cluster/interface'
import { countOf, humanBytes } from './human.ts'

export const sizeText = (size: number): string => `Size: ${humanBytes(BigInt(size))}`

/**
 * Formats two status fields that the Go program does not print: the size of the pin, if known, and the replica count,
 * if the pin is under-replicated. Returns an empty string if there is nothing to print.
 */
export function sizeAndReplicasText({ size, replicas }: GlobalPinInfo): string {
  const fields = size === undefined ? [] : [sizeText(size)]
  if (replicas !== undefined && isUnderReplicated(replicas)) {
    const word = replicas.confirmed === 0 && !replicas.isUnchecked ? 'UNAVAILABLE' : 'UNDER-REPLICATED'
    fields.push(`Replicas: ${replicas.confirmed} of ${replicas.required} | ${word}`)
  }
  return fields.join(' | ')
}

function exampleLines({ count, examples }: BlockedPins): readonly string[] {
  const lines = examples.map(
    ({ cid, name, why }) => `    - ${cid}${name === '' ? '' : ` | ${name}`}${why === '' ? '' : `: ${why}`}`,
  )
  return count > lines.length && lines.length > 0 ? [...lines, `    - and ${count - lines.length} more`] : lines
}

/** The progress of a drain or a removal. */
export const readingText = (pins: number): string => `reading the other replicas of ${countOf(pins, 'pin')}`

export const stuckText = (stuck: BlockedPins | undefined): string =>
  stuck === undefined || stuck.count === 0
    ? ''
    : [`stuck: ${countOf(stuck.count, 'pin')} cannot move`, ...exampleLines(stuck)].join('\n')

export function lastReplicasText(pins: BlockedPins | undefined): string {
  if (pins === undefined) return ''
  if (pins.count === 0) return 'no pin loses its last replica'
  const loss = `${countOf(pins.count, 'pin')} may lose ${pins.count === 1 ? 'its' : 'their'} last replica`
  return [`WARNING: ${loss}: no other peer has confirmed that it holds a replica`, ...exampleLines(pins)].join('\n')
}

export function keptForUndoText(pins: BlockedPins | undefined): string {
  if (pins === undefined) return ''
  const warning = `WARNING: no other peer keeps the content of ${countOf(pins.count, 'removed pin')}, and it does not move`
  const fix =
    "Keep this peer's IPFS data while you may need it, or pin it again while the peer is a member: with `undo`, or with `pin import` of its orphans.txt"
  return [`${warning}. ${fix}`, ...exampleLines(pins)].join('\n')
}

const verdictLines = (question: string, { isSafe, reasons, pins }: Verdict): readonly string[] => [
  `  > ${question}: ${isSafe ? 'yes' : 'NO'}`,
  ...reasons.map((reason) => `    ${reason}`),
  ...exampleLines(pins),
]

export const peerCheckText = (check: PeerCheck | PeersCheck): string =>
  [
    'peer' in check ? `${check.peer}:` : `${check.peers.join(', ')} together:`,
    ...verdictLines('Safe to stop', check.stop),
    ...verdictLines('Safe to wipe', check.wipe),
  ].join('\n')
