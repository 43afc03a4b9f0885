/**
 * The table of health conditions, its evaluation, and the verdict that clients show.
 *
 * @example
 * ```ts
 * import { emptyOverview, evaluate } from '@cluster/health'
 *
 * const peers = [{ ...emptyOverview('12D3KooWA', 'nas'), ipfsError: 'connection refused' }]
 * const [found] = evaluate({ peers }, Date.now(), ['ClusterIpfsDown']).present
 * console.log(found.name, found.severity) // ClusterIpfsDown warning
 * ```
 */

export {
  type BackupLine,
  backupLineOf,
  backupLinesOf,
  isGoodVersion,
  type StoppedBackup,
  stoppedBackupOf,
} from './backups.ts'
export { CONDITIONS, type ConditionName } from './conditions.ts'
export { CONDITION_NAMES, type Evaluation, evaluate } from './evaluate.ts'
export { emptyOverview, isNearlyFull, lacksLeader, quorumOf } from './facts.ts'
export type { ConditionRule } from './rule.ts'
export { failureToleranceOf } from './tolerance.ts'
export { conditionsIn, type HealthVerdict, healthVerdictOf, isIssue, withReplicaCount } from './verdict.ts'
