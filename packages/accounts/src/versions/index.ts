/** The rules for names and their versions. Clients use them too, so this entry point loads nothing of the state machine. */

export { dateOf, lastRunOf, termsOf, versionAt } from './dates.ts'
export type { NameHolder } from './name-resolution.ts'
export { currentPins, nameHolderOf, namesInPath, pinToRead } from './name-resolution.ts'
export type { Retention } from './retention.ts'
export {
  assertReleasesNoMore,
  BACKUP_RETENTION,
  isCalendar,
  keepsAllOf,
  keptTerms,
  parseRetention,
  retentionOf,
  retentionText,
  VERSIONS_MAX,
} from './retention.ts'
