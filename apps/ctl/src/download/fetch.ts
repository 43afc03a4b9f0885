import { lstatSync } from 'node:fs'
import type { RestClient } from '@cluster/rest-api/client'
import { escapeForTerminal } from '../format/escape.ts'
import type { StatusLine } from '../status-line.ts'
import { applySideFiles } from './apply-side-files.ts'
import { isOfBackup } from './of-backup.ts'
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
export async function fetchPlan({ unfinished, archives }: Plan, { client, path, stage, line, onFile }: Fetch) {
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
    await untar(chunks, stage, { paths, onFile, ignoresUmask: () => isOfBackup(client, path) })
  }
  if (lstatSync(stage.content, { throwIfNoEntry: false }) === undefined) return
  const warnings = applySideFiles(stage, await ownerAbove(client, path, stage.unsaved))
  for (const text of warnings) process.stderr.write(`${escapeForTerminal(text)}\n`)
}
