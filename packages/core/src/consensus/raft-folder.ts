import { createHash, randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, unlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ClusterError, errorText, type MultiaddrText, type PeerId } from '@cluster/interface'
import { syncPath, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import { isMissing, readJson } from '../read-json.ts'
import { FolderSwap } from './folder-swap.ts'
import { initPeerOf } from './init-peerset.ts'

/** The file in which a Go peer keeps its log. */
const GO_LOG = 'raft.db'

const Identity = z.strictObject({ format: z.literal(1), clusterId: z.string().min(1) })
const Addresses = z.strictObject({
  format: z.literal(1),
  addresses: z.array(z.string().refine((text) => initPeerOf(text)?.address !== undefined, 'no multiaddress of a peer')),
})

const Beginning = z.strictObject({
  format: z.literal(1),
  peerset: z.array(z.string()),
  members: z.array(z.string()),
  isAnew: z.boolean(),
  hadLog: z.boolean().optional(),
})

/** A note of a peer that has no log yet, or has lost it. */
export interface StartRecord {
  /** The peers with which it is to found a cluster. */
  readonly peerset: readonly PeerId[]
  /** The members of a cluster that lists this peer. It has lost its log, and must not found a cluster. */
  readonly members: readonly PeerId[]
  /** Its state was removed with `state cleanup`. So it may found a cluster, whatever it belonged to before. */
  readonly isAnew: boolean
  /** It had a log once. If that is gone, it founds a cluster only if all others have said that they have no log. */
  readonly hadLog?: boolean | undefined
}

/** A join that has not succeeded yet. Until it has, the peer does not found a cluster of its own. */
export interface JoinIntent {
  /**
   * The addresses to join through. Empty for a peer that has left its cluster or was removed, until an operator names
   * some.
   */
  readonly addresses: readonly MultiaddrText[]
}

/**
 * The folder `raft` of one peer, and the files beside it:
 *
 * | in it | |
 * | --- | --- |
 * | `wal`, `snapshots` | the log of raft |
 * | `state` | the pinset |
 * | `pinned` | what the cluster has pinned in IPFS |
 * | `sizes` | a cache of the sizes of pins |
 * | `orphans.txt` | pins of a cluster that IPFS holds and the pinset lacks |
 * | `cluster.json` | the identity of the cluster |
 * | `joined.json` | the addresses through which the peer has joined |
 *
 * | beside it | |
 * | --- | --- |
 * | `raft.old.N` | earlier folders; 0 is the newest |
 * | `raft.join` | a join that has not succeeded yet |
 * | `raft.start` | the note of a peer without a log |
 * | `raft.format` | which version has written all of this; the service has it |
 * | `raft.next` | a folder that is about to take the place of `raft` |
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
  readonly #intentFile: string
  readonly #startFile: string
  readonly #swap: FolderSwap

  constructor(path: string) {
    this.path = path
    this.statePath = join(path, 'state')
    this.ledgerPath = join(path, 'pinned')
    this.sizesPath = join(path, 'sizes')
    this.historyPath = join(path, 'history')
    this.#identityFile = join(path, 'cluster.json')
    this.#joinedFile = join(path, 'joined.json')
    this.#intentFile = `${path}.join`
    this.#startFile = `${path}.start`
    this.#swap = new FolderSwap(path)
  }

  /** Throws DISK_FAILED. */
  async create(): Promise<void> {
    await this.#onDisk(this.path, () => mkdir(this.path, { recursive: true, mode: 0o700 }))
  }

  /**
   * Undefined before the first start, in a cluster that Go peers have founded, and after a join through a Go peer.
   * Throws DATA_DAMAGED.
   */
  async clusterId(): Promise<string | undefined> {
    return (await readJson(this.#identityFile, Identity))?.clusterId
  }

  /**
   * Remembers the cluster that this folder belongs to. Throws WRONG_CLUSTER if it belongs to another.
   * @deprecated For programs written for the first release. The raft log knows its cluster.
   */
  async claim(clusterId: string): Promise<void> {
    const known = await this.clusterId()
    if (known === clusterId) return
    if (known !== undefined) {
      const why = `its data is of cluster ${known}, the peers here are of cluster ${clusterId}`
      throw new ClusterError('WRONG_CLUSTER', { folder: this.path, why })
    }
    await this.keepName(clusterId)
  }

  /** Writes the identity of the cluster that raft tells. It replaces any other one. Throws DISK_FAILED. */
  async keepName(clusterId: string): Promise<void> {
    await this.create()
    const text = JSON.stringify({ format: 1, clusterId } satisfies z.infer<typeof Identity>)
    await this.#onDisk(this.#identityFile, () => writeDurably(this.#identityFile, `${text}\n`))
  }

  /** For a log that goes on as a new cluster, which has no identity yet. */
  async forgetName(): Promise<void> {
    await this.#remove(this.#identityFile)
  }

  /** For an empty log, which belongs to no cluster. A join that was given up may have left files here. */
  async disown(): Promise<void> {
    await this.forgetName()
    await this.#remove(this.#joinedFile)
  }

  /** Throws DATA_DAMAGED. */
  async joinIntent(): Promise<JoinIntent | undefined> {
    return readJson(this.#intentFile, Addresses)
  }

  /** To be called before another peer is asked to let this one in. */
  async rememberJoin(addresses: readonly MultiaddrText[]): Promise<void> {
    await this.#writeAddresses(this.#intentFile, addresses)
  }

  /** For a peer that was removed or has left, before its folder is renamed. */
  async rememberRemoval(): Promise<void> {
    await this.#writeAddresses(this.#intentFile, [])
  }

  /** For a peer that has become a member, or is to begin anew. */
  async forgetJoin(): Promise<void> {
    await this.#remove(this.#intentFile)
  }

  /** Throws DATA_DAMAGED. */
  async startNote(): Promise<StartRecord | undefined> {
    return readJson(this.#startFile, Beginning)
  }

  async writeStartNote({ peerset, members, isAnew, hadLog }: StartRecord): Promise<void> {
    const note = {
      format: 1,
      peerset: [...peerset],
      members: [...members],
      isAnew,
      ...(hadLog && { hadLog }),
    } satisfies z.infer<typeof Beginning>
    await this.#writeBeside(this.#startFile, note)
  }

  /** For a peer that is ready. From now on the note only says that there was a log. */
  async rememberLog(): Promise<void> {
    // If the note is damaged, it is replaced.
    const note = await this.startNote().catch(() => undefined)
    if (note?.hadLog && note.peerset.length === 0 && note.members.length === 0) return
    await this.writeStartNote({ peerset: [], members: [], isAnew: false, hadLog: true })
  }

  async forgetStart(): Promise<void> {
    await this.#remove(this.#startFile)
  }

  /**
   * The addresses through which this peer has joined its cluster; undefined if it was a member from the start. Throws
   * DATA_DAMAGED.
   */
  async joinedThrough(): Promise<readonly MultiaddrText[] | undefined> {
    return (await readJson(this.#joinedFile, Addresses))?.addresses
  }

  /** Notes that this peer joins through these addresses, which fills its empty log. */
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
      await mkdir(dirname(file), { recursive: true, mode: 0o700 })
      await writeDurably(file, `${JSON.stringify(content)}\n`)
    })
  }

  /**
   * Renames the folder to `raft.old.0`. Older ones get the next number, and those beyond `keep` are deleted. Gives the
   * new name, or undefined if there was nothing in the folder. Throws DISK_FAILED.
   */
  replace(keep: number): Promise<string | undefined> {
    return this.#onDisk(this.path, () => this.#swap.putAway(keep))
  }

  /** The folders that `replace` has kept, the newest first. */
  backups(): readonly RaftFolder[] {
    return this.#swap.backups().map((path) => new RaftFolder(path))
  }

  /** Where to build a folder for `replaceBy`: on the same volume as this one. Throws DISK_FAILED. */
  draft(): Promise<RaftFolder> {
    return this.#onDisk(this.path, async () => new RaftFolder(this.#swap.aside('import')))
  }

  /**
   * Puts another folder in the place of this one, which is kept as in `replace`. If a crash interrupts it, `settle`
   * completes it: a peer that finds no folder would found an empty cluster.
   */
  async replaceBy(draft: RaftFolder, keep: number): Promise<string | undefined> {
    await this.#onDisk(this.path, () => this.#swap.stage(draft.path))
    const backup = await this.replace(keep)
    await this.settle()
    return backup
  }

  /** What `settle` will do about a replacement that a crash has interrupted. Throws DISK_FAILED. */
  pending(): Promise<'complete' | 'discard' | undefined> {
    return this.#onDisk(this.path, async () => this.#swap.pending())
  }

  /** Completes a replacement that a crash has interrupted, or undoes it. To be called before anything is read here. */
  async settle(): Promise<void> {
    const forget = async () => {
      await this.forgetJoin()
      await this.forgetStart()
    }
    await this.#onDisk(this.path, () => this.#swap.settle(forget))
  }

  /** Throws GO_DATA for the folder of a Go peer, whose log cannot be read: this peer would found a cluster of its own. */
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

/**
 * An identity that follows from the list of the founders; a single one adds chance.
 * @deprecated For programs written for the first release. The leader of a new cluster makes up its identity: see docs/raft.md.
 */
export const newClusterId = (voters: readonly PeerId[]): string => {
  const hash = createHash('sha256').update(voters.toSorted().join('\n'))
  if (voters.length === 1) hash.update(randomBytes(16))
  return hash.digest('hex').slice(0, 32)
}
