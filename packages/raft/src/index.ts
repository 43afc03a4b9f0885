/**
 * Raft consensus for Node.js: a replicated log that stays available while a quorum of servers is up. `RaftNode` drives
 * your state machine, with file or in-memory storage and a libp2p or in-memory transport.
 *
 * @example
 * ```ts
 * import { MemoryState, RaftNode } from '@cluster/raft'
 *
 * const counts = new MemoryState(new Map(), (map, command) => {
 *   const word = new TextDecoder().decode(command)
 *   return map.set(word, (map.get(word) ?? 0) + 1)
 * })
 * const raft = new RaftNode({ stateMachine: counts }, { id: 'anna' })
 * await raft.bootstrap({ servers: [{ id: 'anna', suffrage: 'voter' }] })
 * await raft.start()
 * await raft.whenLeading()
 * await raft.propose([Buffer.from('red'), Buffer.from('red')])
 * console.log(counts.value.get('red')) // 2
 * await raft.stop()
 * ```
 */

export { silentLogger, systemClock, systemRandom } from '@cluster/runtime'
export { type RaftConfigInput, raftConfig } from './config.ts'
export { type HealthLimits, HealthTracker, type MemberHealth } from './core/health.ts'
export type { PeerProgress, RaftStatus } from './core/types.ts'
export {
  type AppendRequest,
  type AppendResponse,
  type ConfChange,
  type Configuration,
  EntryType,
  type Heartbeat,
  type HeartbeatResponse,
  type Index,
  type RaftInitialState,
  type Request,
  type Response,
  type Role,
  type Server,
  type SnapshotRequest,
  type SnapshotResponse,
  type Suffrage,
  type Term,
  type TimeoutNow,
  type TimeoutNowResponse,
  type VoteRequest,
  type VoteResponse,
} from './core/types.ts'
export {
  failureTolerance,
  nextVoterChange,
  type VoterChange,
  type VoterProfile,
  type VotersInput,
} from './core/voters.ts'
export { assertIntactLog } from './inspect/check.ts'
export { MemoryState } from './memory-state.ts'
export { recover } from './node/bootstrap.ts'
export type { RaftChange } from './node/changes.ts'
export type { RaftNodeDeps } from './node/loop.ts'
export { type ProposeOptions, RaftNode, type RaftNodeOptions } from './node/raft-node.ts'
export { quorumRefusal } from './node/removing.ts'
export type {
  ApplyResult,
  Entry,
  HardState,
  IncomingSnapshot,
  NodeId,
  RaftStorage,
  RaftTransport,
  RequestHandler,
  SnapshotMeta,
  SnapshotSink,
  SnapshotSource,
  StateMachine,
  StorageWrite,
} from './ports.ts'
export { decideStart, type StartStep } from './start/decide.ts'
export { type LogAvailability, logAvailabilityOf } from './start/log-availability.ts'
export { type LogStatus, newerLogStatus } from './start/log-status.ts'
export { FileStorage, type FileStorageOptions } from './storage/file-storage.ts'
export type { FileSystem, OpenFile } from './storage/file-system.ts'
export { MemoryDisk, MemoryStorage } from './storage/memory-storage.ts'
export {
  Libp2pTransport,
  type Libp2pTransportDeps,
  type Libp2pTransportLimits,
  RAFT_PROTOCOL,
} from './transport/libp2p.ts'
export { MemoryNetwork, type MemoryNetworkOptions, MemoryTransport } from './transport/memory.ts'
