import { lstatSync } from 'node:fs'
import type { RestClient } from '@cluster/rest-api/client'
import type { StatusLine } from '../status-line.ts'
import { applySideFiles, type Ownership, ownerResolver } from './apply-side-files.ts'
import type { EntryPath } from './entry-path.ts'
import { SETGID, SETUID } from './mode-bits.ts'
import type { Backups } from './of-backup.ts'
import { ownerAbove } from './owner-above.ts'
import type { Plan } from './plan.ts'
import { withProgress } from './progress.ts'
import { finishFile, type Unfinished } from './resume.ts'
import { SpecialEntries } from './special-bits.ts'
import type { Stage } from './stage.ts'
import { untar } from './untar.ts'

interface Fetch {
  readonly client: RestClient
  /** The IPFS path of the content. */
  readonly path: string
  readonly backups: Backups
  /** Whether owners are set by their stored numbers, whatever their names. */
  readonly isNumeric: boolean
  readonly stage: Stage
  readonly line: StatusLine
  /** Called before a download of a single file writes anything. */
  onFile(): void
}

/** The path from the pin is better, because the peer knows its holders and its owner. It must be immutable, and text. */
function sourceOf(top: string, { path, entry }: Unfinished): string {
  if (!top.startsWith('/ipfs/') || entry.exactName !== undefined) return `/ipfs/${entry.cid}`
  return path === '' ? top : `${top}/${entry.name}`
}

/** Downloads what a plan lists into the stage, and applies its side files. */
export async function fetchPlan({ unfinished, archives, special }: Plan, fetch: Fetch): Promise<void> {
  const { client, path, backups, stage, line, onFile } = fetch
  if (stage.inheritsRights && (await backups.exist()))
    stage.disinherit({ keepsGroup: await needsInheritedGroup(fetch) })
  const ignoresUmask = () => backups.exist()
  // A resumed download may have had its entries with times already.
  let mayBeBackup = archives.length === 0 || archives.some(({ paths }) => paths !== undefined)
  const onDated = () => {
    mayBeBackup = true
  }
  let archived: SpecialEntries | undefined
  const onMode = (entry: EntryPath, mode: number) => {
    archived ??= new SpecialEntries()
    archived.add(entry, { mode })
  }
  for (const file of unfinished) {
    if (file.path === '') onFile()
    await finishFile(stage, file, (offset) =>
      withProgress(line, (onSize) => {
        onSize(Number(file.entry.size) - offset)
        return client.cat(sourceOf(path, file), { offset })
      }),
    )
  }
  for (const { paths, bytes } of archives) {
    const chunks = withProgress(line, (onSize) => {
      if (bytes !== undefined) onSize(bytes)
      return client.download(path, { format: 'tar', paths, skipsUnreadable: true, onSize })
    })
    await untar(chunks, stage, { paths, onFile, ignoresUmask, onDated, onMode })
  }
  if (lstatSync(stage.content, { throwIfNoEntry: false }) === undefined) return
  const isBackup = mayBeBackup && (await backups.exist())
  // A plan that has not listed all entries has one archive of them all, or finishes a single file.
  applySideFiles(stage, await ownershipOf(fetch, isBackup, special ?? archived))
}

/** A user who is not in the saved group can only inherit it, as in a web root. */
async function needsInheritedGroup({ client, path, backups, isNumeric, stage }: Fetch): Promise<boolean> {
  const gid = stage.inheritedGroup
  if (gid === undefined || gid === process.getegid?.() || process.geteuid?.() === 0) return false
  const top = (await ownerAbove(client, path, stage.unsaved)) ?? (await backups.owner())
  return top !== undefined && ownerResolver(isNumeric)(top).gid === gid
}

async function ownershipOf(fetch: Fetch, isBackup: boolean, listed: SpecialEntries | undefined): Promise<Ownership> {
  const { client, path, backups, isNumeric, stage } = fetch
  if (!isBackup) return { inherited: await ownerAbove(client, path, stage.unsaved), isNumeric }
  const entries = listed ?? (await SpecialEntries.list(client, path, stage.unsaved))
  const lendsRights = entries.modes.values().some((mode) => (mode & (SETUID | SETGID)) !== 0)
  const above = await ownerAbove(client, path, stage.unsaved, { isExact: lendsRights })
  const top = above ?? (await backups.owner())
  stage.hasSavedOwners = top !== undefined
  // Root's own files need no walk, and can also be restored to a disk without owners.
  const setsTop = process.geteuid?.() === 0 && !(top?.user.id === 0 && top.group.id === 0)
  const distrust = lendsRights ? await backups.distrust() : undefined
  const special = entries.isEmpty && stage.inheritedGroup === undefined ? undefined : { entries, top, distrust }
  return { inherited: setsTop ? top : above, isNumeric, special }
}
