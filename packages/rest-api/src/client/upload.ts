/** `upload`: one call from a file or a folder to its CID and its URL. */

import type { AddInput } from '@cluster/importer/input'
import { type AddedOutput, type AddOptions, type CidText, PinKey } from '@cluster/interface'
import type { UploadOptions } from './plain-upload.ts'
import { RestError } from './rest-error.ts'

/** A string or a `file:` URL is a path, which only the client for Node can read. */
export type UploadSource = string | URL | Blob | ArrayBuffer | ArrayBufferView

/** The options of `add` that `upload` takes too. */
export const SHARED_OPTIONS = [
  'name',
  'metadata',
  'expireAt',
  'replicationFactorMin',
  'replicationFactorMax',
  'userAllocations',
  'cidVersion',
  'hidden',
] as const

export interface UploadSettings extends UploadOptions, Partial<Pick<AddOptions, (typeof SHARED_OPTIONS)[number]>> {
  /** Publishes the content on the gateway of the contacted peer, which first checks it for secrets. */
  readonly publish?: boolean | undefined
}

export interface Uploaded {
  readonly cid: CidText
  /** Set with `publish`. */
  readonly url?: string
  /** The paths of the hidden and secret entries that were left out of a folder. A directory counts once. */
  readonly skipped: readonly string[]
}

export interface UploadCalls {
  /**
   * Stores bytes, a file or a folder, and resolves once its copies exist. With `publish`, its URL works by then.
   * `name` names the pin, and also a source that has no file name. `hidden` includes the hidden entries of a folder.
   */
  upload(source: UploadSource, settings: UploadSettings & { readonly publish: true }): Promise<Required<Uploaded>>
  upload(source: UploadSource, settings?: UploadSettings): Promise<Uploaded>
}

export interface Content {
  /** Of the file or folder. Empty if it has none. */
  readonly name: string
  readonly input: AddInput
  readonly sizes: Partial<Pick<AddOptions, 'sizeHint' | 'distinctSize'>>
  /** Complete once `input` has been read. */
  readonly skipped: readonly string[]
}

export type PathReader = (path: string | URL, options: { hidden: boolean; publish: boolean }) => Promise<Content>

export const noDisk: PathReader = async (path) => {
  throw new TypeError(
    `cannot upload ${JSON.stringify(path)}: a string is a path, which only createClient in Node can read. For text, pass new File([text], name)`,
  )
}

function inMemory(source: Exclude<UploadSource, string | URL>, name = ''): Content {
  // The tag also identifies a value from another frame.
  const tag = Object.prototype.toString.call(source).slice('[object '.length, -1)
  if (!ArrayBuffer.isView(source) && !['ArrayBuffer', 'Blob', 'File'].includes(tag))
    throw new TypeError(
      `cannot upload a value of type ${tag}: pass bytes, a Blob, a File or a path. For streams and lists, use add`,
    )
  const own = 'name' in source && typeof source.name === 'string' ? source.name : ''
  // A slash would make a directory of the file.
  const path = (own || name).split('/').at(-1) ?? ''
  const sizeHint = 'size' in source ? source.size : source.byteLength
  return { name: path, input: { path, content: source }, sizes: { sizeHint }, skipped: [] }
}

type Send = (
  input: AddInput,
  add: Partial<AddOptions>,
  options: UploadOptions & Pick<UploadSettings, 'publish'>,
) => AsyncIterable<AddedOutput>

export function uploadCalls(send: Send, readPath: PathReader): UploadCalls {
  async function upload(source: UploadSource, settings: UploadSettings = {}): Promise<Uploaded> {
    const { publish = false, signal, isIncremental, onProgress, ...add } = settings
    // The text "false" must not make content public.
    for (const [name, value] of Object.entries({ publish, hidden: add.hidden ?? false }))
      if (typeof value !== 'boolean')
        throw new TypeError(`${name} is ${JSON.stringify(value)}, but must be true or false`)
    const { name, input, sizes, skipped } =
      typeof source === 'string' || source instanceof URL
        ? await readPath(source, { hidden: add.hidden ?? false, publish })
        : inMemory(source, add.name)
    // A name of the pin would also select it, in place of an earlier pin of that name.
    const metadata = { ...(name !== '' && { [PinKey.fileName]: name.toWellFormed() }), ...add.metadata }
    let root: AddedOutput | undefined
    for await (const output of send(
      input,
      { ...add, ...sizes, metadata },
      { publish, signal, isIncremental, onProgress },
    ))
      if (output.cid !== undefined) root = output
    const { cid, url, singleCopy } = root ?? {}
    if (cid === undefined) throw new RestError(502, 'the peer has not reported a CID')
    if (singleCopy !== undefined) throw new RestError(503, `${cid}: ${singleCopy}`, 'IPFS_FAILED')
    if (publish && url === undefined)
      throw new RestError(
        501,
        `${cid} is pinned, but not published: the contacted peer is a Go peer, or of an earlier release. Fix: upgrade it, or use another`,
      )
    return { cid, ...(url !== undefined && { url }), skipped }
  }
  // The cast is safe: with `publish`, the call throws unless it has a URL.
  return { upload: upload as UploadCalls['upload'] }
}
