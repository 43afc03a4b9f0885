import type { AddedOutput } from '@cluster/interface'
import { parseJson, ROUTES } from '@cluster/interface/api'
import { signal } from '@preact/signals'
import { dateTime } from '../format.ts'
import { exceededText } from './accounts/quota.ts'
import { defaultName, freshName } from './default-name.ts'
import { pinTexts } from './pin-texts.ts'
import { optionsIn } from './pin-values.ts'
import { API, isUnreachable, needsLogin } from './server.ts'
import { texts } from './texts.ts'
import { fileNameOf, searchableNames, type UploadValues, uploadQuery } from './upload-options.ts'
import { viewer } from './viewer.ts'

export interface SelectedFile {
  /** The file's relative path, including its directories. */
  readonly path: string
  readonly file: File
}

export interface UploadState {
  readonly files: readonly SelectedFile[]
  /** The name of the only file or folder, or else of the pin. */
  readonly name: string
  readonly size: number
  /** Bytes that have left the browser. */
  readonly sent: number
  readonly phase: 'sending' | 'storing' | 'done' | 'failed'
  readonly root?: AddedOutput
  /** Says that the default name was in use, or that not all names can be searched for. */
  readonly nameNote: string
  readonly error?: string
}

/** The current or most recent upload. It continues while the user navigates to other views. */
export const upload = signal<UploadState | undefined>(undefined)
let request: XMLHttpRequest | undefined

export const isRunning = (state: UploadState | undefined): boolean =>
  state?.phase === 'sending' || state?.phase === 'storing'

// Reloading or closing the page would end the upload, so have the browser ask first.
addEventListener('beforeunload', (event) => {
  if (isRunning(upload.value)) event.preventDefault()
})

export const cancelUpload = (): void => request?.abort()
export const forgetUpload = (): void => {
  upload.value = undefined
}

const pathOf = (selected: SelectedFile): string => selected.path.split('/')[0] ?? ''

/**
 * Uploads files with XMLHttpRequest, because `fetch` reports no upload progress. The browser streams the files from
 * disk, so they may be of any size.
 */
export async function startUpload(files: readonly SelectedFile[], values: UploadValues): Promise<void> {
  const size = files.reduce((sum, { file }) => sum + file.size, 0)
  const tops = [...new Set(files.map(pathOf))]
  const form = new FormData()
  // Percent-encode the file names, because the server decodes the names that any client sends.
  for (const { path, file } of files) form.append('file', file, path.split('/').map(encodeURIComponent).join('/'))
  const [top = ''] = tops
  const chooseName = () =>
    tops.length === 1 ? defaultName(top) : freshName(`${texts.add.defaultName(files.length)}, ${dateTime(Date.now())}`)
  const { name = '', nameNote } = optionsIn(values).name ? {} : await chooseName()
  const query = uploadQuery(values, name, tops)
  const listed = searchableNames(tops).length
  const xhr = new XMLHttpRequest()
  request = xhr
  const update = (changes: Partial<UploadState>) => {
    if (upload.value !== undefined) upload.value = { ...upload.value, ...changes }
  }
  upload.value = {
    files,
    name: fileNameOf(values, tops) ?? query.get('name') ?? '',
    size,
    sent: 0,
    phase: 'sending',
    nameNote: [nameNote, listed < tops.length && pinTexts.add.partlyListed(listed)].filter(Boolean).join(' '),
  }
  // The multipart headers make the body slightly larger than the files, so scale the progress.
  xhr.upload.onprogress = ({ loaded, total }) => update({ sent: total === 0 ? 0 : (loaded / total) * size })
  xhr.upload.onload = () => update({ sent: size, phase: 'storing' })
  xhr.onabort = () => update({ phase: 'failed', error: texts.add.cancelled })
  xhr.onerror = () => {
    // A peer that refuses an upload midway may close the connection before the browser has read the reason.
    const refusal = quotaText(size)
    if (refusal === undefined) isUnreachable.value = true
    update({ phase: 'failed', error: refusal ?? texts.add.connectionLost })
  }
  xhr.onload = () => {
    if (xhr.status === 401) needsLogin.value = true
    update(outcomeOf(xhr, size))
  }
  xhr.open('POST', new URL(`add?${query}`, API))
  xhr.setRequestHeader('accept', 'application/x-ndjson')
  xhr.setRequestHeader('x-requested-with', 'dashboard')
  xhr.send(form)
}

function quotaText(size: number): string | undefined {
  const account = viewer.value?.account
  return account && exceededText(account, size)
}

/** Parses the response to an upload of `size` bytes. Its last line contains either the root CID or an error. */
function outcomeOf(xhr: XMLHttpRequest, size: number): Partial<UploadState> {
  try {
    const json = parseJson(xhr.responseText.trimEnd().split('\n').at(-1) ?? '')
    const error = errorIn(json, xhr.getResponseHeader('x-cluster-error'))
    if (error === undefined) return { phase: 'done', root: ROUTES.add.answer.codec.decode(json) }
    return { phase: 'failed', error: (error.code === 'QUOTA_EXCEEDED' && quotaText(size)) || error.message }
  } catch {
    return { phase: 'failed', error: texts.add.connectionLost }
  }
}

/** The error in a line. An error at the end of a stream has its own code, and any other has the `code` of the header. */
function errorIn(json: unknown, code: unknown): { message: string; code: unknown } | undefined {
  if (typeof json !== 'object' || json === null) return { message: texts.add.connectionLost, code }
  if ('stream_error' in json) return errorIn(json.stream_error, code)
  if (!('message' in json) || typeof json.message !== 'string') return undefined
  return { message: json.message, code: 'error' in json ? json.error : code }
}

/**
 * Collects the dropped files, recursing into directories. Call this during the drop event: the browser clears `items`
 * afterwards.
 */
export async function droppedFiles(items: DataTransferItemList): Promise<readonly SelectedFile[]> {
  const entries = [...items].flatMap((item) => item.webkitGetAsEntry() ?? [])
  const found: SelectedFile[] = []
  for (const entry of entries) await collect(entry, '', found)
  return found
}

async function collect(entry: FileSystemEntry, folder: string, found: SelectedFile[]): Promise<void> {
  const path = `${folder}${entry.name}`
  if (isFile(entry)) {
    found.push({ path, file: await new Promise<File>((resolve, reject) => entry.file(resolve, reject)) })
    return
  }
  if (!isFolder(entry)) return
  const reader = entry.createReader()
  for (;;) {
    // `readEntries` returns up to a hundred entries at a time, and none at the end.
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject))
    if (batch.length === 0) return
    for (const each of batch) await collect(each, `${path}/`, found)
  }
}

const isFile = (entry: FileSystemEntry): entry is FileSystemFileEntry => entry.isFile
const isFolder = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry => entry.isDirectory
