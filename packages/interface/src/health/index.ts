/** The table of health conditions, its evaluation, and the verdict that clients show. */

export type { Condition } from '../overview.ts'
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
export { emptyOverview, isNearlyFull, lacksLeader, type PeerHealthFacts, quorumOf } from './facts.ts'
export type { ConditionRule } from './rule.ts'
export { failureToleranceOf } from './tolerance.ts'
export { conditionsIn, type HealthVerdict, healthVerdictOf, isIssue, withReplicaCount } from './verdict.ts'
