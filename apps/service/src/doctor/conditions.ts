import type { ConditionName } from '@cluster/health'
import type { Condition } from '@cluster/interface'
import { type Finding, fail, printable, warn } from './finding.ts'

/** The subjects of `doctor`'s lines, which scripts match. Other conditions have the subject `health`. */
const SUBJECTS: ReadonlyMap<string, string> = new Map<ConditionName, string>([
  ['ClusterNoFailureTolerated', 'voters'],
  ['ClusterPinsetDiverged', 'history'],
  ['ClusterPeerNotSynced', 'sync'],
  ['ClusterPeerNotTrusted', 'trust'],
  ['ClusterPinsUnavailable', 'replicas'],
  ['ClusterPinsScarce', 'replicas'],
  ['ClusterStateDiskFull', 'state disk'],
  ['ClusterBlocksCorrupt', 'scrub'],
  ['ClusterScrubBehind', 'scrub'],
  ['ClusterScrubsOff', 'scrub interval'],
  ['ClusterBackupFailing', 'backup'],
  ['ClusterBackupTooOld', 'backup'],
  ['ClusterCertificateExpiring', 'certificate'],
  ['ClusterWorkerFailing', 'background task'],
])

/** FAIL and its exit code are reserved for the local peer, so other critical conditions state their severity. */
export function findingOf({ name, severity, summary, fix, peer }: Condition, self: string): Finding {
  const isCritical = severity === 'critical'
  const text = `${printable(summary)} (${name}${isCritical ? ', critical' : ''})`
  return (isCritical && peer === self ? fail : warn)(SUBJECTS.get(name) ?? 'health', text, printable(fix))
}
