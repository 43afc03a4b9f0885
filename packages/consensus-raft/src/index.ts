/**
 * The raft consensus provider of a cluster peer. It replicates the pinset with `@cluster/raft`, in Go's formats.
 *
 * @example
 * ```ts
 * import { encodeLogOp, PinState } from '@cluster/consensus-raft'
 * import { pinOf } from '@cluster/interface'
 * import { memoryStores } from '@cluster/pinset'
 * import { silentLogger, systemClock } from '@cluster/runtime'
 *
 * const state = await PinState.open({ stores: memoryStores(), clock: systemClock, logger: silentLogger })
 * const data = encodeLogOp({ type: 'pin', pin: pinOf('bafkqabtimvwgy3yk', { name: 'greeting' }) })
 * await state.apply([{ index: 1, term: 1, type: 0, data }])
 * console.log((await state.get('bafkqabtimvwgy3yk'))?.name) // greeting
 * await state.close()
 * ```
 */

export { typedPeerId } from '@cluster/peerstore'
export { initialVoters, initPeerOf } from './config/init-peerset.ts'
export { peerIdKey } from './config/peer-id-key.ts'
export {
  type ConsensusSettings,
  consensusSettingsOf,
  DEFAULT_MAX_VOTERS,
  raftInit,
  raftSection,
} from './config/section.ts'
export { importRecords, withoutAccounts } from './log/import-records.ts'
export { decodeLogOp, encodeLogOp, type LogOp } from './log/log-op.ts'
export { linesWithLogTail } from './log/log-tail.ts'
export { type ApplyOutcome, PinState } from './log/pin-state.ts'
export { RaftProvider } from './provider.ts'
export { CommitWatch, type HeardCommit } from './session/commit-watch.ts'
export type { LeaderService } from './session/leader-writes.ts'
export { Membership, type MembershipDeps, type Waiting } from './session/membership.ts'
export { RaftConsensus, type RaftConsensusDeps } from './session/raft-consensus.ts'
export type { RaftSession, RaftSessionDeps } from './session/session.ts'
export { leftOutFile } from './start/left-out.ts'
export { MemoryFolder } from './storage/memory-folder.ts'
export { quarantineFiles } from './storage/quarantine-files.ts'
export { type JoinIntent, RaftFolder, type StartRecord } from './storage/raft-folder.ts'
