import { lstatSync } from 'node:fs'
import type { PinMarks } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { escapeForTerminal } from '../format/escape.ts'
import type { StatusLine } from '../status-line.ts'
import { applySideFiles } from './apply-side-files.ts'
import { backupsWith, savedOwnerOf } from './of-backup.ts'
import { ownerAbove } from './owner-above.ts'
import type { Plan } from './plan.ts'
import { withProgress } from './progress.ts'
import { finishFile, type Unfinished } from './resume.ts'
import type { Stage } from './stage.ts'
import { untar } from './untar.ts'

interface Fetch {
  readonly client: RestClient
  /** The IPFS path of the content. */
  readonly path: string
  /** The marks of its version, if the user has named that. */
  readonly marks: PinMarks | undefined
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
export async function fetchPlan({ unfinished, archives }: Plan, { client, path, marks, stage, line, onFile }: Fetch) {
  let found: Promise<readonly PinMarks[]> | undefined
  const backups = () => (found ??= backupsWith(client, path))
  const ignoresUmask = async () => (await backups()).length > 0
  // A resumed download may have had its entries with times already.
  let mayBeBackup = archives.length === 0 || archives.some(({ paths }) => paths !== undefined)
  const onDated = () => {
    mayBeBackup = true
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
    await untar(chunks, stage, { paths, onFile, ignoresUmask, onDated })
  }
  if (lstatSync(stage.content, { throwIfNoEntry: false }) === undefined) return
  let owner = await ownerAbove(client, path, stage.unsaved)
  if (mayBeBackup && process.geteuid?.() === 0) owner ??= savedOwnerOf(marks ? [marks] : await backups())
  const warnings = applySideFiles(stage, owner)
  for (const text of warnings) process.stderr.write(`${escapeForTerminal(text)}\n`)
}
