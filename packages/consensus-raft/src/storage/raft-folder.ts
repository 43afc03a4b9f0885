import { existsSync } from 'node:fs'
import { chmod, stat, unlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ClusterError, errorText, type MultiaddrText, type PeerId } from '@cluster/interface'
import { isMissing, makeFolder, readJson, syncPath, writeDurably } from '@cluster/runtime/files'
import { FolderSwap } from '@cluster/runtime/folder-swap'
import * as z from 'zod'
import { initPeerOf } from '../config/init-peerset.ts'
import { type OlderCluster, type Origin, olderCluster, origin } from './origin.ts'
import { type VoterRecord, voterRecord } from './voter-record.ts'

/** The file in which a Go peer keeps its log. */
const GO_LOG = 'raft.db'

/** Follows every log line that names a new `raft.old.0`. */
export const EXPORT_HINT =
  'To save its pins, stop the peer and run `ipfs-cluster-service state export --old 0 --file pins.json`'

const Identity = z.strictObject({ format: z.literal(1), clusterId: z.string().min(1) })
const Addresses = z.strictObject({
  format: z.literal(1),
  addresses: z.array(
    z.string().refine((text) => initPeerOf(text)?.address !== undefined, 'not a multiaddress of a peer'),
  ),
})

const Intent = Addresses.extend({ clusterId: z.string().optional() })

const Start = z.strictObject({
  format: z.literal(1),
  peerset: z.array(z.string()),
  members: z.array(z.string()),
  isAnew: z.boolean(),
  hadLog: z.boolean().optional(),
})

/** The advice for corrupt files that hold no pins. The usual one, `state cleanup`, would give up an intact log. */
const FIXES = {
  identity: 'delete this file and restart the peer, which takes the cluster ID from its log',
  origin: 'replace the content of this file with {"by":"operator"}, with which the peer keeps its log',
  older:
    'delete this file. Unless the peer has already rejoined, start it with --bootstrap and the address of a member',
  intent: 'start the peer with --bootstrap and the address of a member, and without --join',
  start:
    'start the peer with --bootstrap and the address of a running member, and without --join, which rewrites this file. Delete it only if no other peer has a raft log, because the peer may then start an empty cluster',
  voters:
    "none needed, the peer takes the cluster's max_voters from the other members and rewrites this file. If it is the only member, set consensus.raft.max_voters",
  joined: 'delete this file, and start the peer without --bootstrap',
}

/**
 * Facts stored outside the raft directory that decide whether a peer without a raft log may bootstrap a new cluster.
 */
export interface StartRecord {
  /** The initial peerset with which to bootstrap a cluster. */
  readonly peerset: readonly PeerId[]
  /**
   * If an existing cluster has this peer in its peerset, the members of that cluster. A non-empty list means that this
   * peer has lost its log and must not bootstrap a new cluster.
   */
  readonly members: readonly PeerId[]
  /**
   * True if an operator deleted the peer's data with `state cleanup`. The peer may then bootstrap a new cluster, even
   * if it belonged to a cluster before.
   */
  readonly isAnew: boolean
  /**
   * This peer once had a raft log. If the log is gone, this peer bootstraps only after all other peers report that they
   * have no log either.
   */
  readonly hadLog?: boolean | undefined
}

/** A pending join. Until it succeeds, the peer does not bootstrap a cluster of its own. */
export interface JoinIntent {
  /** The addresses to join through. Empty for a peer that has left or was removed, until an operator supplies some. */
  readonly addresses: readonly MultiaddrText[]
  /** The cluster that a join token named. The peer joins no other. */
  readonly clusterId?: string | undefined
}

/**
 * A peer's `raft` directory and the files next to it:
 *
 * | inside | |
 * | --- | --- |
 * | `wal`, `snapshots` | the raft log |
 * | `state` | the pinset |
 * | `pinned` | what the cluster has pinned in IPFS |
 * | `sizes` | a cache of the sizes of pins |
 * | `orphans.txt` | CIDs that a cluster once pinned in IPFS, but that are not in the current pinset |
 * | `cluster.json` | the cluster ID |
 * | `voters.json` | the cluster's `max_voters` (`VoterRecord`) |
 * | `left-out` | the addresses of the peers that `state recover` left out |
 * | `origin.json` | how the cluster began (`Origin`) |
 * | `joined.json` | the addresses through which the peer has joined |
 *
 * | next to it | |
 * | --- | --- |
 * | `raft.old.N` | backups of earlier directories; 0 is the newest |
 * | `raft.join` | a pending join |
 * | `raft.start` | facts that decide whether a peer without a log may bootstrap (`StartRecord`) |
 * | `raft.older` | the cluster for which this peer has given up a second one (`OlderCluster`) |
 * | `raft.admissions` | the peers that the cluster has admitted and removed; managed by core |
 * | `raft.format` | the version that wrote this data; managed by the service |
 * | `raft.next` | a staged directory that is about to replace `raft` |
 *
 * If `raft` is a mount point, `raft.old.N` and `raft.next` are inside it.
 */
export class RaftFolder {
  readonly path: string
  readonly statePath: string
  readonly ledgerPath: string
  readonly sizesPath: string
  readonly historyPath: string
  readonly #identityFile: string
  readonly #joinedFile: string
  readonly #votersFile: string
  readonly #originFile: string
  readonly #intentFile: string
  readonly #startFile: string
  readonly #olderFile: string
  readonly #swap: FolderSwap

  constructor(path: string) {
    this.path = path
    this.statePath = join(path, 'state')
    this.ledgerPath = join(path, 'pinned')
    this.sizesPath = join(path, 'sizes')
    this.historyPath = join(path, 'history')
    this.#identityFile = join(path, 'cluster.json')
    this.#joinedFile = join(path, 'joined.json')
    this.#votersFile = join(path, 'voters.json')
    this.#originFile = join(path, 'origin.json')
    this.#intentFile = `${path}.join`
    this.#startFile = `${path}.start`
    this.#olderFile = `${path}.older`
    this.#swap = new FolderSwap(path, 'raft')
  }

  /** The log has the secrets of S3 keys, so an existing directory is closed to other users too. Throws DISK_FAILED. */
  async create(): Promise<void> {
    await this.#onDisk(this.path, async () => {
      await makeFolder(this.path)
      const { mode, uid } = await stat(this.path)
      if ((mode & 0o077) !== 0 && uid === process.geteuid?.()) await chmod(this.path, mode & 0o7700)
    })
  }

  /**
   * Returns the stored cluster ID. It is undefined before the first start, in a cluster bootstrapped by Go peers, and
   * after joining through a Go peer. Throws DATA_DAMAGED.
   */
  async clusterId(): Promise<string | undefined> {
    return (await readJson(this.#identityFile, Identity, FIXES.identity))?.clusterId
  }

  /** Stores the cluster ID reported by raft, replacing any previous one. Throws DISK_FAILED. */
  async keepName(clusterId: string): Promise<void> {
    await this.create()
    const text = JSON.stringify({ format: 1, clusterId } satisfies z.infer<typeof Identity>)
    await this.#onDisk(this.#identityFile, () => writeDurably(this.#identityFile, `${text}\n`))
  }

  /** Removes the stored cluster ID. Call this when an operator makes this log the start of a new cluster. */
  async forgetName(): Promise<void> {
    await this.keepOrigin({ by: 'operator' })
    await this.#remove(this.#identityFile)
  }

  /**
   * Removes the stored cluster ID and join addresses. Call this when the raft log is empty, because the ID and
   * addresses may be left over from an abandoned join.
   */
  async disown(): Promise<void> {
    await this.#remove(this.#identityFile)
    await this.#remove(this.#joinedFile)
  }

  /** Throws DATA_DAMAGED. */
  origin(): Promise<Origin | undefined> {
    return readJson(this.#originFile, origin, FIXES.origin)
  }

  /** Throws DISK_FAILED. */
  keepOrigin(record: Origin | undefined): Promise<void> {
    const file = this.#originFile
    return record === undefined ? this.#remove(file) : this.#writeBeside(file, { format: 1, ...record })
  }

  /**
   * Reads the cluster for which this peer has given up a second one. It is not a field of `raft.start`, in which
   * releases before 1.1.0 reject unknown fields. Throws DATA_DAMAGED.
   */
  older(): Promise<OlderCluster | undefined> {
    return readJson(this.#olderFile, olderCluster, FIXES.older)
  }

  /** Throws DISK_FAILED. */
  keepOlder(record: OlderCluster | undefined): Promise<void> {
    const file = this.#olderFile
    return record === undefined ? this.#remove(file) : this.#writeBeside(file, { format: 1, ...record })
  }

  /** Throws DATA_DAMAGED. */
  voterRecord(): Promise<VoterRecord | undefined> {
    return readJson(this.#votersFile, voterRecord, FIXES.voters)
  }

  /** Throws DISK_FAILED. */
  keepVoterRecord(record: VoterRecord): Promise<void> {
    return this.#writeBeside(this.#votersFile, { format: 1, ...record })
  }

  /** Throws DATA_DAMAGED. */
  async joinIntent(): Promise<JoinIntent | undefined> {
    return readJson(this.#intentFile, Intent, FIXES.intent)
  }

  /** Records a pending join. Call this before asking a member to add this peer. */
  async rememberJoin(addresses: readonly MultiaddrText[], clusterId?: string): Promise<void> {
    const intent = { format: 1, addresses: [...addresses], clusterId } satisfies z.infer<typeof Intent>
    await this.#writeBeside(this.#intentFile, intent)
  }

  /** Records that this peer has left or was removed. Call this before its directory is renamed. */
  async rememberRemoval(): Promise<void> {
    await this.#writeAddresses(this.#intentFile, [])
  }

  /** Clears the pending join, once the peer is a member or is about to start from scratch. */
  async forgetJoin(): Promise<void> {
    await this.#remove(this.#intentFile)
  }

  /** Throws DATA_DAMAGED. */
  async startNote(): Promise<StartRecord | undefined> {
    return readJson(this.#startFile, Start, FIXES.start)
  }

  async writeStartNote({ peerset, members, isAnew, hadLog }: StartRecord): Promise<void> {
    const record = {
      format: 1,
      peerset: [...peerset],
      members: [...members],
      isAnew,
      ...(hadLog && { hadLog }),
    } satisfies z.infer<typeof Start>
    await this.#writeBeside(this.#startFile, record)
  }

  /**
   * Overwrites `raft.start` so that it only records that this peer has had a raft log. Call this when the peer is
   * ready.
   */
  async rememberLog(): Promise<void> {
    // Ignore read errors: a corrupt `raft.start` file is simply overwritten.
    const record = await this.startNote().catch(() => undefined)
    if (record?.hadLog && record.peerset.length === 0 && record.members.length === 0) return
    await this.writeStartNote({ peerset: [], members: [], isAnew: false, hadLog: true })
  }

  async forgetStart(): Promise<void> {
    await this.#remove(this.#startFile)
  }

  /**
   * Returns the addresses through which this peer joined its cluster, or undefined if it is an initial peer. Throws
   * DATA_DAMAGED.
   */
  async joinedThrough(): Promise<readonly MultiaddrText[] | undefined> {
    return (await readJson(this.#joinedFile, Addresses, FIXES.joined))?.addresses
  }

  /**
   * Records the addresses through which this peer is joining an existing cluster. This applies to a peer that starts
   * with an empty log.
   */
  async markJoined(addresses: readonly MultiaddrText[]): Promise<void> {
    await this.#writeAddresses(this.#joinedFile, addresses)
  }

  async #remove(file: string): Promise<void> {
    await this.#onDisk(file, async () => {
      try {
        await unlink(file)
      } catch (err) {
        if (isMissing(err)) return
        throw err
      }
      await syncPath(dirname(file))
    })
  }

  async #writeAddresses(file: string, addresses: readonly MultiaddrText[]): Promise<void> {
    await this.#writeBeside(file, { format: 1, addresses: [...addresses] } satisfies z.infer<typeof Addresses>)
  }

  async #writeBeside(file: string, content: object): Promise<void> {
    await this.#onDisk(file, async () => {
      await makeFolder(dirname(file))
      await writeDurably(file, `${JSON.stringify(content)}\n`)
    })
  }

  /**
   * Renames the directory to `raft.old.0`. Older backups are renumbered, and those beyond `keep` are deleted. Returns
   * the new path, or undefined if the directory was empty. Throws DISK_FAILED.
   */
  replace(keep: number): Promise<string | undefined> {
    return this.#onDisk(this.path, () => this.#swap.moveToBackup(keep))
  }

  /** The backups made by `replace`, newest first. */
  backups(): readonly RaftFolder[] {
    return this.#swap.backups().map((path) => new RaftFolder(path))
  }

  /** Returns a location on the same volume in which to build a directory for `replaceBy`. Throws DISK_FAILED. */
  draft(): Promise<RaftFolder> {
    return this.#onDisk(this.path, async () => new RaftFolder(this.#swap.aside('import')))
  }

  /**
   * Replaces this directory with `draft`, keeping a backup as `replace` does. If a crash interrupts the replacement,
   * `settle` completes it on the next start. Without that step, the peer would find no directory and would bootstrap an
   * empty cluster.
   */
  async replaceBy(draft: RaftFolder, keep: number): Promise<string | undefined> {
    await this.#onDisk(this.path, () => this.#swap.stage(draft.path))
    const backup = await this.replace(keep)
    await this.settle()
    return backup
  }

  /** What `settle` will do about a replacement that was interrupted by a crash. Throws DISK_FAILED. */
  pending(): Promise<'complete' | 'discard' | undefined> {
    return this.#onDisk(this.path, async () => this.#swap.pending())
  }

  /** Completes or rolls back a replacement that was interrupted by a crash. Call this before reading the directory. */
  async settle(): Promise<void> {
    const forget = async () => {
      await this.forgetJoin()
      await this.forgetStart()
    }
    await this.#onDisk(this.path, () => this.#swap.settle(forget))
  }

  /**
   * Throws GO_DATA if this is a Go peer's directory. This peer cannot read Go's log, so without this check it would
   * bootstrap a new cluster.
   */
  refuseGoData(): void {
    if (this.hasGoData()) throw new ClusterError('GO_DATA', { folder: this.path })
  }

  hasGoData(): boolean {
    return existsSync(join(this.path, GO_LOG))
  }

  /** Throws DISK_FAILED. */
  hasContent(): Promise<boolean> {
    return this.#onDisk(this.path, async () => this.#swap.hasContent())
  }

  async #onDisk<T>(file: string, run: () => Promise<T>): Promise<T> {
    try {
      return await run()
    } catch (err) {
      throw new ClusterError('DISK_FAILED', { file, why: errorText(err) }, { cause: err })
    }
  }
}
