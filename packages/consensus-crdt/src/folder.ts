import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { DataFolder } from '@cluster/interface'
import { makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import { FolderSwap } from '@cluster/runtime/folder-swap'

/**
 * A peer's `crdt` directory. `dag` holds the Merkle-CRDT, and `state` the pinset that is derived from it. The file
 * `synced` exists once the peer has been synced. Backups are named `crdt.old.N`. All methods throw DISK_FAILED.
 */
export class CrdtFolder implements DataFolder {
  readonly path: string
  readonly dagPath: string
  readonly statePath: string
  readonly ledgerPath: string
  readonly sizesPath: string
  readonly historyPath: string
  readonly #swap: FolderSwap

  constructor(path: string) {
    this.path = path
    this.dagPath = join(path, 'dag')
    this.statePath = join(path, 'state')
    this.ledgerPath = join(path, 'pinned')
    this.sizesPath = join(path, 'sizes')
    this.historyPath = join(path, 'history')
    this.#swap = new FolderSwap(path, 'crdt')
  }

  /** A crdt cluster has no ID. */
  async clusterId(): Promise<undefined> {
    return undefined
  }

  backups(): readonly CrdtFolder[] {
    return this.#swap.backups().map((path) => new CrdtFolder(path))
  }

  /** Makes the directory ready for use. */
  async create(): Promise<void> {
    await this.settle()
    await onDisk(this.path, () => makeFolder(this.path))
  }

  hasContent(): Promise<boolean> {
    return onDisk(this.path, async () => this.#swap.hasContent())
  }

  get hasDag(): boolean {
    return existsSync(join(this.dagPath, 'CURRENT'))
  }

  get hasBeenSynced(): boolean {
    return existsSync(join(this.path, 'synced'))
  }

  markSynced(): Promise<void> {
    return onDisk(this.path, () => writeDurably(join(this.path, 'synced'), ''))
  }

  /** Makes the next sync a first sync. */
  markUnsynced(): Promise<void> {
    return onDisk(this.path, () => rm(join(this.path, 'synced'), { force: true }))
  }

  /** Completes or rolls back a replacement that was interrupted by a crash. Call this before reading the directory. */
  settle(): Promise<void> {
    return onDisk(this.path, () => this.#swap.settle(async () => {}))
  }

  /** Moves the content to a backup, of which `keep` are kept. Returns its path, or undefined if there was no content. */
  replace(keep: number): Promise<string | undefined> {
    return onDisk(this.path, () => this.#swap.moveToBackup(keep))
  }

  /** Lets `fill` build a new directory, and then replaces this one by it. On failure, nothing changes. */
  async replaceBy(fill: (draft: CrdtFolder) => Promise<void>, keep: number): Promise<string | undefined> {
    await this.settle()
    const draft = new CrdtFolder(this.#swap.aside('import'))
    const discard = () => onDisk(draft.path, () => rm(draft.path, { recursive: true, force: true }))
    await discard()
    try {
      await fill(draft)
    } catch (err) {
      await discard()
      throw err
    }
    await onDisk(this.path, () => this.#swap.stage(draft.path))
    const backup = await this.replace(keep)
    await this.settle()
    return backup
  }
}
