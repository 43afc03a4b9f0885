import { millisOf, type PeerOverview, type ScrubStatus } from '@cluster/interface'
import { type Finding, pass, printable } from './finding.ts'

/** Describes the last complete scrub and the corrupt blocks of a peer. */
export const scrubFindings = ({ peer, peername, scrub }: PeerOverview): readonly Finding[] =>
  scrub === undefined ? [] : [pass('scrub', `${printable(peername || peer)}: ${scrubText(scrub)}`)]

const scrubText = ({ completedAt, unverifiablePins, progress, ...blocks }: ScrubStatus): string =>
  [
    completedAt === undefined
      ? 'no complete scrub yet'
      : `last complete scrub at ${new Date(millisOf(completedAt)).toISOString()}`,
    unverifiablePins > 0 && `pins in a format that cannot be verified: ${unverifiablePins}`,
    progress !== undefined && `current scrub at ${Math.floor(progress * 100)}%`,
    `corrupt blocks: ${blocks.corruptBlocks} found, ${blocks.repairedBlocks} repaired`,
  ]
    .filter((part) => part !== false)
    .join('; ')
