import { STATUS_NAMES } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { Badge, Icon, Panel } from './components.tsx'
import { fileUrl } from './content.tsx'
import { CopyButton, Field } from './controls.tsx'
import { bytes, peerName } from './format.ts'
import { attempt } from './notices.tsx'
import { usePolled } from './poll.ts'
import { levelOf } from './replica-status.ts'
import { to } from './route.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'
import {
  cancelUpload,
  droppedFiles,
  forgetUpload,
  type SelectedFile,
  startUpload,
  type UploadState,
  upload,
} from './upload.ts'
import { may } from './viewer.ts'

const t = texts.add
/** Maximum number of files listed for an upload. */
const MAX_LISTED = 100
const STATUS_MS = 1_500

const selectedIn = (input: HTMLInputElement): readonly SelectedFile[] =>
  [...(input.files ?? [])].map((file) => ({ path: file.webkitRelativePath || file.name, file }))

const DropZone = () => {
  const [isOver, setOver] = useState(false)
  const [name, setName] = useState('')
  const start = (files: readonly SelectedFile[]) => {
    if (files.length > 0) startUpload(files, name)
  }
  const drop = (event: DragEvent) => {
    event.preventDefault()
    setOver(false)
    const items = event.dataTransfer?.items
    if (items !== undefined) void attempt(async () => start(await droppedFiles(items)))
  }
  return (
    <section
      class={`drop ${isOver ? 'over' : ''}`}
      aria-label={t.title}
      onDragOver={(event) => {
        event.preventDefault()
        setOver(true)
      }}
      onDragLeave={() => setOver(false)}
      onDrop={drop}
    >
      <Icon name="upload" />
      <p>{t.drop}</p>
      <div class="actions">
        <label class="button main">
          {t.files}
          <input class="unseen" type="file" multiple onChange={(event) => start(selectedIn(event.currentTarget))} />
        </label>
        <label class="button">
          {t.folder}
          <input
            class="unseen"
            type="file"
            ref={(input) => input?.setAttribute('webkitdirectory', '')}
            onChange={(event) => start(selectedIn(event.currentTarget))}
          />
        </label>
      </div>
      <Field name={t.name} hint={t.nameHint}>
        <input value={name} onInput={(event) => setName(event.currentTarget.value)} autocomplete="off" />
      </Field>
    </section>
  )
}

/**
 * Lists the files of an upload with their progress. Files are sent in order, so each file's progress can be computed
 * from the total number of bytes sent.
 */
const Files = ({ files, sent }: UploadState) => {
  let before = 0
  return (
    <ul class="feed files">
      {files.slice(0, MAX_LISTED).map(({ path, file }) => {
        const part = file.size === 0 ? 1 : Math.min(1, Math.max(0, (sent - before) / file.size))
        before += file.size
        return (
          <li key={path}>
            <Icon name="file" />
            <span>{path}</span>
            <span class="bar" role="progressbar" aria-label={path} aria-valuenow={Math.round(part * 100)}>
              <i style={{ width: `${part * 100}%` }} />
            </span>
            <time>{bytes(file.size)}</time>
          </li>
        )
      })}
      {files.length > MAX_LISTED && <li>{texts.pins.andMore(files.length - MAX_LISTED)}</li>}
    </ul>
  )
}

const Holders = ({ cid }: { cid: string }) => {
  const { value } = usePolled((signal) => server.status(cid, { signal }), STATUS_MS, cid)
  return (
    <ul class="chips" aria-label={t.holders}>
      {[...(value?.peerMap ?? [])]
        .sort(([, a], [, b]) => a.peername.localeCompare(b.peername))
        .map(([peer, { peername, status }]) => (
          <li key={peer}>
            {may('admin') && `${peerName(peer, peername)} `}
            <Badge level={levelOf(status)}>{texts.status[STATUS_NAMES[status]] ?? STATUS_NAMES[status]}</Badge>
          </li>
        ))}
    </ul>
  )
}

const Result = ({ cid, isFile }: { cid: string; isFile: boolean }) => (
  <div class="result">
    <p class="mono">
      {cid} <CopyButton text={cid} name={texts.pin.copyCid} />
    </p>
    {may('read') && <Holders cid={cid} />}
    <div class="actions">
      {may('read') && (
        <a class="button main" href={may('admin') ? to(['pins', cid]) : to(['pins'], { search: cid })}>
          {t.show}
        </a>
      )}
      {isFile && may('read') && (
        <a class="button" href={fileUrl([cid])} download="">
          <Icon name="link" />
          {t.link}
        </a>
      )}
      <button type="button" class="button" onClick={forgetUpload}>
        {t.more}
      </button>
    </div>
  </div>
)

const Upload = (state: UploadState) => {
  const { phase, sent, size, root, error, files } = state
  const title = { sending: t.sending, storing: t.storing, done: t.done, failed: t.failed }[phase]
  const isRunning = phase === 'sending' || phase === 'storing'
  return (
    <Panel
      title={title}
      more={
        isRunning ? (
          <button type="button" class="button" onClick={cancelUpload}>
            {texts.cancel}
          </button>
        ) : (
          <small>{t.total(files.length, bytes(size))}</small>
        )
      }
    >
      {error !== undefined && (
        <div class="result">
          <p class="banner">{error}</p>
          <button type="button" class="button" onClick={forgetUpload}>
            {t.again}
          </button>
        </div>
      )}
      {isRunning && (
        <div class="result">
          <span
            class="bar"
            role="progressbar"
            aria-label={title}
            aria-valuenow={Math.round((sent / (size || 1)) * 100)}
          >
            <i style={{ width: `${(sent / (size || 1)) * 100}%` }} />
          </span>
          <small>{t.sent(bytes(sent), bytes(size))}</small>
        </div>
      )}
      {root?.cid !== undefined && (
        <Result cid={root.cid} isFile={files.length === 1 && files[0]?.path.includes('/') === false} />
      )}
      <Files {...state} />
    </Panel>
  )
}

export const AddPage = () => (
  <>
    <h1>{t.title}</h1>
    {upload.value === undefined ? <DropZone /> : <Upload {...upload.value} />}
  </>
)
