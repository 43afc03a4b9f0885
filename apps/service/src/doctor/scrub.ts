import { type ClusterApi, errorText, millisOf, type PeerOverview, type ScrubStatus } from '@cluster/interface'
import { type Finding, pass, warn } from './finding.ts'

const ALERTS: ReadonlySet<string> = new Set(['corrupt_blocks', 'scrub_behind'])

/** Reports the last complete scrub and the corrupt blocks of each peer that scrubs. */
export async function checkScrubs(client: Required<Pick<ClusterApi, 'overview'>>): Promise<readonly Finding[]> {
  try {
    return (await client.overview()).peers.flatMap(findingsOf)
  } catch (err) {
    return [warn('scrub', `cannot query the running peer: ${errorText(err)}`, 'check its log')]
  }
}

/** Another peer chooses its name and the text of its alerts. */
const printable = (text: string): string => text.replace(/\p{C}/gu, '?')

function findingsOf({ peer, peername, scrub, alerts = [] }: PeerOverview): readonly Finding[] {
  if (scrub === undefined) return []
  const text = `${printable(peername || peer)}: ${scrubText(scrub)}`
  const fixes = alerts.filter(({ name }) => ALERTS.has(name)).map(({ value }) => printable(value))
  return [fixes.length === 0 ? pass('scrub', text) : warn('scrub', text, fixes.join('. '))]
}

const scrubText = ({ intervalMs, completedAt, unverifiablePins, progress, ...blocks }: ScrubStatus): string =>
  [
    completedAt === undefined
      ? 'no complete scrub yet'
      : `last complete scrub at ${new Date(millisOf(completedAt)).toISOString()}`,
    unverifiablePins > 0 && `pins in a format that cannot be verified: ${unverifiablePins}`,
    progress !== undefined && `current scrub at ${Math.floor(progress * 100)}%`,
    intervalMs === 0 && 'only samples are read, because cluster.scrub_interval is not set',
    `corrupt blocks: ${blocks.corruptBlocks} found, ${blocks.repairedBlocks} repaired`,
  ]
    .filter((part) => part !== false)
    .join('; ')
