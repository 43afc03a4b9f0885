import { millisOf, type PeerOverview, type ScrubStatus } from '@cluster/interface'
import { emptyOverview, evaluate } from '@cluster/interface/health'
import type { ServiceConfig } from '../config/schema.ts'
import { findingOf } from './conditions.ts'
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

const NEVER_SCRUBBED = {
  completedAt: undefined,
  progress: undefined,
  unverifiablePins: 0,
  corruptBlocks: 0,
  repairedBlocks: 0,
}

/** What a peer with this configuration will report once it runs this release. */
export function checkScrubInterval({ cluster }: ServiceConfig): readonly Finding[] {
  const peer = { ...emptyOverview('', 'this peer'), scrub: { ...NEVER_SCRUBBED, intervalMs: cluster.scrub_interval } }
  return evaluate({ peers: [peer] }, 0, ['ClusterScrubsOff']).present.map((condition) => findingOf(condition, ''))
}
