import { STATUS_NAMES, TrackerStatus } from '@cluster/interface'
import { signal } from '@preact/signals'
import { useRef, useState } from 'preact/hooks'
import { bytes, peerName } from '../format.ts'
import { Badge, Icon, Panel } from './components.tsx'
import { fileUrl } from './content-path.ts'
import { CopyButton, Field } from './controls.tsx'
import { ErrorMessage } from './error-message.tsx'
import { attempt } from './notices.tsx'
import { entering, Metadata, ReplicationAndExpiry } from './pin-fields.tsx'
import { pinTexts } from './pin-texts.ts'
import { isSame } from './pin-values.ts'
import { usePolled } from './poll.ts'
import { levelOf, replicaStatusOf } from './replica-status.ts'
import { ReplicaBadge } from './replicas.tsx'
import { to } from './route.ts'
import { server } from './server.ts'
import { ShareButton } from './sharing/share-dialog.tsx'
import { texts } from './texts.ts'
import {
  cancelUpload,
  droppedFiles,
  forgetUpload,
  isRunning,
  type SelectedFile,
  startUpload,
  type UploadState,
  upload,
} from './upload.ts'
import { DEFAULT_UPLOAD, UPLOAD_FLAGS, type UploadValues } from './upload-options.ts'
import { may } from './viewer.ts'

const t = texts.add
/** Maximum number of files listed for an upload. */
const MAX_LISTED = 100
/** With more replicas, only their number is shown. */
const MAX_HOLDERS = 8
const STATUS_MS = 1_500

/** The form's values outlive it, so that a failed upload can be repeated with them. */
const entered = signal(DEFAULT_UPLOAD)
const change = (changes: Partial<UploadValues>) => {
  entered.value = { ...entered.value, ...changes }
}
const enter = entering(change)

const Options = () => {
  const values = entered.value
  const { options, cidVersion, versions, hash, chunker, flags } = pinTexts.add
  // Options that remain from the previous upload must be visible.
  const [isOpen] = useState(!isSame({ ...values, name: '' }, DEFAULT_UPLOAD))
  return (
    <details open={isOpen}>
      <summary>{options}</summary>
      <div class="fields">
        <ReplicationAndExpiry values={values} onChange={change} />
        <Metadata values={values} onChange={change} />
        <Field name={cidVersion}>
          <select value={values.cidVersion} onChange={enter('cidVersion')}>
            <option value="1">{versions[1]}</option>
            <option value="0">{versions[0]}</option>
          </select>
        </Field>
        <div class="row">
          <Field name={hash}>
            <input value={values.hash} placeholder="sha2-256" onInput={enter('hash')} spellcheck={false} />
          </Field>
          <Field name={chunker}>
            <input value={values.chunker} placeholder="size-262144" onInput={enter('chunker')} spellcheck={false} />
          </Field>
        </div>
        {UPLOAD_FLAGS.filter((flag) => flag !== 'local' || may('admin')).map((flag) => (
          <label key={flag} class="tick">
            <input type="checkbox" checked={values[flag]} onChange={() => change({ [flag]: !values[flag] })} />
            {flags[flag]}
          </label>
        ))}
      </div>
    </details>
  )
}

const DropZone = () => {
  const [isOver, setOver] = useState(false)
  const form = useRef<HTMLFormElement>(null)
  const start = async (files: readonly SelectedFile[]) => {
    if (files.length > 0 && form.current?.reportValidity()) await startUpload(files, entered.value)
  }
  const choose = ({ currentTarget: input }: { currentTarget: HTMLInputElement }) => {
    const files = [...(input.files ?? [])].map((file) => ({ path: file.webkitRelativePath || file.name, file }))
    // Otherwise, choosing the same files after correcting an option would not count as a change.
    input.value = ''
    void attempt(async () => start(files))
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
          <input class="unseen" type="file" multiple onChange={choose} />
        </label>
        <label class="button">
          {t.folder}
          <input
            class="unseen"
            type="file"
            ref={(input) => input?.setAttribute('webkitdirectory', '')}
            onChange={choose}
          />
        </label>
      </div>
      <form ref={form} class="fields" onSubmit={(event) => event.preventDefault()}>
        <Field name={t.name} hint={t.nameHint}>
          <input value={entered.value.name} onInput={enter('name')} autocomplete="off" />
        </Field>
        <Options />
      </form>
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
  const holders = [...(value?.peerMap ?? [])].filter(([, { status }]) => status !== TrackerStatus.remote)
  if (value !== undefined && holders.length > MAX_HOLDERS) return <ReplicaBadge {...replicaStatusOf(value)} />
  return (
    <ul class="chips" aria-label={t.holders}>
      {holders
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

const addMore = () => {
  change({ name: '' })
  forgetUpload()
}

const Result = ({
  cid,
  name,
  isFile,
  kept,
}: {
  cid: string
  name: string
  isFile: boolean
  kept: string | undefined
}) => (
  <div class="result">
    {kept !== undefined && <p class="banner">{kept}</p>}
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
        <a class="button" href={fileUrl([cid], name)} download="">
          <Icon name="link" />
          {t.link}
        </a>
      )}
      <ShareButton cid={cid} name={name} />
      <button type="button" class="button" onClick={addMore}>
        {t.more}
      </button>
    </div>
  </div>
)

const Upload = (state: UploadState) => {
  const { phase, sent, size, root, error, files, nameNote } = state
  const done = root?.singleCopy === undefined ? t.done : t.singleCopy
  const title = { sending: t.sending, storing: t.storing, done, failed: t.failed }[phase]
  const isPlain = !entered.value.car && !entered.value['wrap-with-directory']
  return (
    <Panel
      title={title}
      more={
        isRunning(state) ? (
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
          <ErrorMessage class="banner" error={error} />
          <button type="button" class="button" onClick={forgetUpload}>
            {t.again}
          </button>
        </div>
      )}
      {root?.singleCopy !== undefined && (
        <div class="result">
          <p class="banner" role="alert">
            {root.singleCopy}
          </p>
        </div>
      )}
      {nameNote !== '' && error === undefined && root?.kept === undefined && (
        <div class="result">
          <p class="banner">{nameNote}</p>
        </div>
      )}
      {isRunning(state) && (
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
        <Result
          cid={root.cid}
          name={state.name}
          kept={root.kept}
          isFile={isPlain && files.length === 1 && files[0]?.path.includes('/') === false}
        />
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
