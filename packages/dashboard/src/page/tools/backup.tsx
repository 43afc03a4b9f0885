import type { BackupTrailer } from '@cluster/interface'
import { backupTrailerOf } from '@cluster/runtime/backup-format'
import { bytes } from '../../format.ts'
import { Panel } from '../components.tsx'
import { saveFile } from '../save-file.ts'
import { longRunningClient } from '../server.ts'
import { Job } from './job.ts'
import { JobButton, JobStatus } from './parts.tsx'
import { toolTexts } from './texts.ts'

const t = toolTexts.backup
/** How much of the end of a backup is searched for its trailer, which is far shorter. */
const TAIL_BYTES = 4_096

interface Download {
  readonly size: number
  readonly saved?: { readonly pins: number; readonly file: string }
}

const job = new Job<Download>()

async function trailerOf(backup: Blob): Promise<BackupTrailer> {
  const line = /\{"backup":.*\}\n$/.exec(await backup.slice(-TAIL_BYTES).text())
  const trailer = line === null ? undefined : backupTrailerOf(JSON.parse(line[0]))
  if (trailer === undefined) throw new Error(t.truncated)
  return trailer
}

/** A plain link would save a truncated response as if it were complete. */
async function* download(signal: AbortSignal): AsyncIterable<Download> {
  // The browser can move blobs to disk, unlike arrays.
  const parts: Blob[] = []
  let size = 0
  for await (const chunk of longRunningClient.backup({ signal })) {
    parts.push(new Blob([chunk.slice()]))
    size += chunk.length
    yield { size }
  }
  const backup = new Blob(parts)
  const { pins, time } = await trailerOf(backup)
  signal.throwIfAborted()
  const file = `pinset-${time.slice(0, 19).replaceAll(':', '')}Z.ndjson`
  saveFile(backup, file)
  yield { size, saved: { pins, file } }
}

const textOf = ({ size, saved }: Download): string =>
  saved === undefined ? t.received(bytes(size)) : t.done(saved.pins, bytes(size), saved.file)

export const Backup = () => {
  const state = job.state.value
  return (
    <Panel title={t.title} more={<JobButton job={job} name={t.start} start={() => job.start({ size: 0 }, download)} />}>
      <div class="tool">
        <p>{t.text}</p>
        {state && <JobStatus state={state} words={t} text={textOf(state.value)} />}
      </div>
    </Panel>
  )
}
