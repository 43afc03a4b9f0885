// Compares content with the target of a download, and with what has arrived earlier, before any of it is fetched.
import { lstatSync } from 'node:fs'
import { posix } from 'node:path'
import type { ContentEntry } from '@cluster/interface'
import { TAR_BODY_BYTES_MAX, TAR_PATHS_MAX } from '@cluster/interface/api'
import type { RestClient } from '@cluster/rest-api/client'
import { mayBeSideFile } from '../side-file.ts'
import { isUnknownRoute } from '../unknown-route.ts'
import { actionAt, type Existing, isRefusal } from './conflicts.ts'
import { below, type EntryPath, entryPathOf, parentOf } from './entry-path.ts'
import { isFile, StagedEntries, type Unfinished } from './resume.ts'
import type { Target } from './save.ts'
import { SpecialEntries } from './special-bits.ts'
import type { Stage } from './stage.ts'
import { treeAt } from './tree.ts'

/** Well below the limit, because a request must get through before its connection breaks. */
const REQUEST_BYTES = TAR_BODY_BYTES_MAX / 8

/** The paths in one archive, and their approximate size. Without `paths`, it has everything. */
interface Archive {
  readonly paths?: string[]
  bytes?: number
}

/** What is left to download. */
export interface Plan {
  readonly archives: readonly Archive[]
  readonly unfinished: readonly Unfinished[]
  /** Set if all entries have been listed. */
  readonly special?: SpecialEntries
}

export const EVERYTHING: Plan = { archives: [{}], unfinished: [] }
const NOTHING: Plan = { archives: [], unfinished: [] }

interface Directory {
  /** Whether its entries may exist in the target. */
  readonly isMerged: boolean
  /** Whether they may exist in the stage. */
  readonly isBegun: boolean
  /** Whether it is downloaded with all its entries. */
  readonly isWanted: boolean
}

/** Collects the topmost entries of a directory that are neither kept in the target, nor finished in the stage. */
class Planner implements Plan {
  readonly archives: Archive[] = []
  readonly unfinished: Unfinished[] = []
  readonly special = new SpecialEntries()
  readonly #target: Target
  readonly #staged: StagedEntries | undefined
  /** Those whose entries need a look. */
  readonly #directories = new Map<EntryPath, Directory>()
  /** The directories that are on the way to a wanted entry. */
  readonly #entered = new Set<EntryPath>()
  /** The side files that are wanted only if their directory is entered. */
  readonly #sideFiles = new Map<EntryPath, ContentEntry>()
  #requestBytes = 0

  constructor(target: Target, begun: StagedEntries | undefined) {
    const { place, existing } = target
    this.#target = target
    this.#staged = begun
    const isMerged = place.directory !== undefined && existing !== 'replace'
    const isWanted = begun === undefined && !(isMerged && existing === 'keep')
    this.#directories.set('', { isMerged, isBegun: begun !== undefined, isWanted })
    if (isWanted) this.archives.push({})
  }

  /** Throws for a conflict that refuses the download. */
  add(entry: ContentEntry): void {
    const { name, exactName = name, isFolder, error } = entry
    const { existing, unsaved } = this.#target
    const path = entryPathOf(exactName)
    this.special.add(path, entry)
    if (error !== undefined && isFolder) {
      if (this.#directories.get(path)?.isWanted === false) unsaved.unreadable(path, error, 'some entries')
      return
    }
    if (/(^|\/)\.{0,2}(\/|$)/.test(path)) throw new Error(`the name ${JSON.stringify(name)} is unsafe`)
    const parent = this.#directories.get(parentOf(path))
    try {
      if (parent === undefined) return
      if (isFile(entry) && mayBeSideFile(posix.basename(path), entry.mode, entry.mtime !== undefined))
        this.#compareSideFile(path, entry, parent)
      else this.#compare(path, entry, parent)
    } catch (err) {
      if (isRefusal(err, existing)) throw err
      // Otherwise the download meets the same error.
      if (!parent?.isWanted) unsaved.refused(path, err)
    }
  }

  /** Call this after the last entry. */
  finish(): void {
    for (const [directory, entry] of this.#sideFiles) if (this.#entered.has(directory)) this.#want(entry)
  }

  /** A side file does not reach the target, so it is never missing there, and conflicts with nothing. */
  #compareSideFile(path: EntryPath, entry: ContentEntry, parent: Directory): void {
    if (parent.isBegun) this.#compare(path, entry, { ...parent, isMerged: false })
    else if (!parent.isWanted) this.#sideFiles.set(parentOf(path), entry)
  }

  #compare(path: EntryPath, entry: ContentEntry, parent: Directory): void {
    const { place, existing, unsaved } = this.#target
    const { isFolder, error } = entry
    const at =
      parent.isMerged && place.directory !== undefined ? below(place.directory.replace(/\/$/, ''), path) : undefined
    // The type of an unreadable entry is unknown. An existing file is kept in any case, but a directory may lack entries.
    if (at && error !== undefined && lstatSync(at, { throwIfNoEntry: false })?.isDirectory() === false) return
    const action = at && error === undefined ? actionAt(at, isFolder, existing) : 'create'
    if (action === 'keep') return
    const progress = (parent.isBegun && this.#staged?.progressOf(path, entry)) || 'absent'
    const isMerged = action === 'merge'
    const isWanted = parent.isWanted || (progress === 'absent' && !(isMerged && existing === 'keep'))
    if (isMerged || (isFolder && !isWanted))
      this.#directories.set(path, { isMerged, isBegun: progress === 'begun', isWanted })
    if (progress === 'begun' && !isFolder) this.unfinished.push({ path, entry })
    if (!isWanted || parent.isWanted) return
    if (error === undefined) this.#want(entry)
    else unsaved.unreadable(path, error)
  }

  #want({ name, exactName = name, size }: ContentEntry): void {
    const bytes = Buffer.byteLength(JSON.stringify(exactName)) + 1
    let last = this.archives.at(-1)
    if (last === undefined || last.paths?.length === TAR_PATHS_MAX || this.#requestBytes + bytes > REQUEST_BYTES) {
      last = { paths: [] }
      this.archives.push(last)
      this.#requestBytes = 0
    }
    last.paths?.push(exactName)
    for (let at = parentOf(entryPathOf(exactName)); !this.#entered.has(at); at = parentOf(at)) this.#entered.add(at)
    last.bytes = (last.bytes ?? 0) + Number(size)
    this.#requestBytes += bytes
  }
}

/** Existing files are then skipped after the download. */
function everything(existing: Existing, stage: Stage | undefined): Plan {
  stage?.clear()
  if (existing === 'keep')
    process.stderr.write(
      'warning: the contacted peer cannot list a whole tree, so all is downloaded, and only what is missing is saved\n',
    )
  return EVERYTHING
}

/** Returns the entries of a stage that has this content. A stage with other content is emptied. */
function stagedOf(stage: Stage | undefined, { cid }: ContentEntry): StagedEntries | undefined {
  if (stage?.cid === undefined) return undefined
  if (stage.cid === cid) return new StagedEntries(stage)
  process.stderr.write(
    `warning: the interrupted download was of other content, ${stage.cid}, so this one starts anew\n`,
  )
  return void stage.clear()
}

async function planOf(entries: AsyncGenerator<ContentEntry>, target: Target, stage: Stage | undefined): Promise<Plan> {
  const { place, existing } = target
  const { value: top, done } = await entries.next()
  if (done) return EVERYTHING
  const staged = stagedOf(stage, top)
  if ((!top.isFolder || place.directory === undefined) && actionAt(place.file, top.isFolder, existing) === 'keep')
    return NOTHING
  const progress = staged?.progressOf('', top) ?? 'absent'
  if (!top.isFolder) {
    if (progress === 'begun') return { archives: [], unfinished: [{ path: '', entry: top }] }
    return progress === 'finished' ? NOTHING : EVERYTHING
  }
  if (progress === 'absent' && (place.directory === undefined || existing === 'replace')) return EVERYTHING
  const planner = new Planner(target, progress === 'begun' ? staged : undefined)
  planner.special.add('', top)
  for await (const entry of entries) planner.add(entry)
  planner.finish()
  return planner
}

/** Finds out what to download, and names the entries that need not be tried. Throws for a conflict. */
export async function planDownload(client: RestClient, path: string, target: Target, stage?: Stage): Promise<Plan> {
  const entries = treeAt(client, path, { skipsUnreadable: true })
  try {
    return await planOf(entries, target, stage)
  } catch (err) {
    // A program's own `ClusterApi` may serve downloads, and refuse listings.
    if (!isUnknownRoute(err)) throw err
    return everything(target.existing, stage)
  } finally {
    await entries.return(undefined)
  }
}
