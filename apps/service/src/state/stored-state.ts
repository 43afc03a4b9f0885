import { existsSync, statSync } from 'node:fs'
import { UsageError } from '@cluster/cli'
import { initialVoters, restoreAdmissions } from '@cluster/core'
import { type BackupTrailer, isClusterError, type Logger, type PeerId, type StateReader } from '@cluster/interface'
import { markNewestBackup } from '../backup/loss.ts'
import { type CrdtMode, modeOf, type RaftMode } from '../config/consensus.ts'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import type { Finding } from '../doctor/finding.ts'
import { checkingBackups } from './backup-check.ts'
import { cleanCrdtFolder, crdtLines, replaceCrdtState, verifyCrdtState } from './crdt.ts'
import { cleanRaftFolder } from './raft/clean.ts'
import { raftLines, raftPosition } from './raft/export.ts'
import { replaceRaftState } from './raft/replace.ts'
import { verifyRaftState } from './raft/verify.ts'
import { namingBackup } from './unfinished-cleanup.ts'

type Records = AsyncIterable<readonly Uint8Array[]>

/** The data of a stopped peer, in either consensus mode. Whatever is replaced or removed is kept as a backup. */
export interface StoredState {
  /**
   * Yields the pinset as JSON lines. With `withoutLog`, a corrupt log, snapshot or DAG is skipped. With `old`, it is that of
   * the backup with this number.
   */
  lines(options?: { withoutLog?: boolean; old?: number | undefined }): AsyncGenerator<string>
  /** The log of the state, and how far it goes. Without a state or an ID, the cluster is null. */
  position(old?: number): Promise<Pick<BackupTrailer, 'cluster' | 'index'>>
  /** Replaces the pinset. With raft, all peers in `init_peerset` must import the same pins before they start. */
  import(pins: Records): Promise<void>
  /** Replaces the pinset, regardless of `init_peerset`. Returns what the operator must do next. */
  restore(pins: Records): Promise<string>
  clean(): Promise<void>
  /** Reads all data, and passes the pinset to `checkIpfs`. */
  verify(checkIpfs: (pinset: StateReader) => Promise<Finding>): AsyncGenerator<Finding>
}

/** `allowsPublicBackups` makes `import` and `restore` do what `public-backups allow` does. */
export function storedStateOf(
  { config, identity }: LoadedPeer,
  logger: Logger,
  allowsPublicBackups = false,
): StoredState {
  const mode = modeOf(config)
  const state = mode.name === 'raft' ? raftState(mode, identity.id, logger) : crdtState(mode, logger)
  const checked = (pins: Records) => checkingBackups(pins, config, allowsPublicBackups)
  // The logs of crdt have no ID, so the next start could not tell that the pinset was replaced.
  const marked = async <T>(result: T): Promise<T> => {
    if (mode.name === 'crdt') await markNewestBackup(config, logger)
    return result
  }
  return {
    ...state,
    import: (pins) => state.import(checked(pins)).then(marked),
    restore: (pins) => state.restore(checked(pins)).then(marked),
  }
}

/** Call this before the pinset is replaced, so that the peers that these backups know as removed stay out. */
export async function restoreRemovals(
  { config }: LoadedPeer,
  backups: readonly (Pick<BackupTrailer, 'time' | 'admissions'> | undefined)[],
  logger: Logger,
): Promise<void> {
  const { name, folder } = modeOf(config)
  if (name === 'raft')
    await restoreAdmissions(
      folder.path,
      backups.filter((backup) => backup !== undefined),
      logger,
    )
}

/**
 * An export that is repeated after `state cleanup` must not replace the saved pins with nothing, nor a backup for a merge
 * with the state of the cluster that the peer has joined since.
 */
export async function assertNotCleaned(config: LoadedPeer['config'], file: string, isBackup = false): Promise<void> {
  const { folder } = modeOf(config)
  const [former] = folder.backups()
  if (former === undefined || !existsSync(file)) return
  if (!(await folder.hasContent()))
    throw new UsageError(
      `${folder.path} is empty, so ${file} is left as it is. Fix: add --old 0 to export the former data`,
    )
  const saved = statSync(file)
  // The cleanup has renamed the directory, which sets its change time.
  if (isBackup && saved.isFile() && saved.size > 0 && saved.mtimeMs <= statSync(former.path).ctimeMs)
    throw new UsageError(
      `${file} was saved before this peer's data was reset, so it is left as it is. Fix: merge it with \`ipfs-cluster-ctl restore --merge\`, or export to another file`,
    )
}

function sourceOf<Folder extends { path: string; backups(): readonly Folder[] }>(folder: Folder, old?: number): Folder {
  if (old === undefined) return folder
  const backups = folder.backups()
  const backup = backups.find(({ path }) => path.endsWith(`.old.${old}`))
  if (backup !== undefined) return backup
  const fix = backups.length === 0 ? 'omit --old' : `use the number of ${backups.map(({ path }) => path).join(' or ')}`
  throw new UsageError(`--old ${old}: ${folder.path} has no such backup. Fix: ${fix}`)
}

/** A backup from before `reset` belongs to the former identity. Rethrows any other error. */
function formerIdentity(err: unknown, old: number | undefined): PeerId {
  if (old === undefined || !isClusterError(err, 'WRONG_CLUSTER') || !err.data.writtenBy) throw err
  return err.data.writtenBy
}

const raftState = (mode: RaftMode, self: PeerId, logger: Logger): StoredState => ({
  async *lines(options) {
    const linesOf = (peer: PeerId) => raftLines(sourceOf(mode.folder, options?.old), peer, logger, options)
    try {
      yield* linesOf(self)
    } catch (err) {
      yield* linesOf(formerIdentity(err, options?.old))
    }
  },
  position(old) {
    const positionOf = (peer: PeerId) => raftPosition(sourceOf(mode.folder, old), peer, logger)
    return positionOf(self).catch((err: unknown) => positionOf(formerIdentity(err, old)))
  },
  async import(pins) {
    const voters = initialVoters(mode.section.init_peerset, self)
    await replaceRaftState(mode, { self, voters }, pins, logger)
    if (voters.length > 1)
      logger.info(`init_peerset: import the same pins on each of ${voters.join(', ')}, then start them`)
  },
  async restore(pins) {
    await replaceRaftState(mode, { self, voters: [self] }, pins, logger)
    return (
      'This peer is the only member of a new cluster. Start it first; then run ' +
      '`state cleanup` on each other peer and start it with --bootstrap and the address of this peer'
    )
  },
  clean: () => namingBackup(mode.folder, () => cleanRaftFolder(mode, logger)),
  verify: (checkIpfs) => verifyRaftState(mode.folder, self, checkIpfs, logger),
})

const MERGES =
  'Peers that keep their data merge it with these pins, so removed pins can return. To prevent that, stop all other peers and run `state cleanup` on them before you start this one'

const crdtState = ({ folder }: CrdtMode, logger: Logger): StoredState => ({
  lines: (options) => crdtLines(sourceOf(folder, options?.old), logger, options?.withoutLog),
  position: async () => ({ cluster: null, index: 0 }),
  async import(pins) {
    await replaceCrdtState(folder, pins, logger)
    logger.info(MERGES)
  },
  async restore(pins) {
    await replaceCrdtState(folder, pins, logger)
    return MERGES
  },
  clean: () => namingBackup(folder, () => cleanCrdtFolder(folder, logger)),
  verify: (checkIpfs) => verifyCrdtState(folder, checkIpfs, logger),
})
