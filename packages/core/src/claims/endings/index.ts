export {
  copyOfBackup,
  type Line,
  lineOfRecord,
  linesOfBackup,
  type PinsetCopy,
  recordOfLine,
  type StoredBackup,
} from './copies.ts'
export { digestOf } from './digest.ts'
export { Endings } from './endings.ts'
export { timeOfFile, witnessesOf } from './witnesses.ts'
