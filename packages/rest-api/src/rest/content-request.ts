// Selects the response to `GET /content`, as the IPFS path gateway and trustless gateway specifications define it.

import { createHash, randomUUID } from 'node:crypto'
import type { Operations } from '@cluster/interface'
import { badRequest, type CarOptions, type ContentDag, type ContentEntry, type ContentFile } from '@cluster/interface'
import { ROUTES, TAR_BODY_BYTES_MAX } from '@cluster/interface/api'
import { CONTENT_TYPES } from '../contract/content-types.ts'
import type { Query } from '../http/query.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { pathOf } from './accounts.ts'
import type { Download } from './download.ts'
import { bodyOf } from './json-body.ts'
import { optionsOf } from './options.ts'
import { topEntryOf } from './top-entry.ts'

const FORMATS = ['car', 'raw', 'tar'] as const

function oneOf<const T extends string>(name: string, value: string | undefined, allowed: readonly T[]): T | undefined {
  const found = allowed.find((one) => one === value)
  if (value && !found)
    throw badRequest(`${name} is ${JSON.stringify(value)}, but must be one of: ${allowed.join(', ')}`)
  return found
}

/** Those of `formats` that an `Accept` header names, the preferred one first. `types` has their media types. */
export const acceptedFormats = <Format extends string>(
  accept: string,
  formats: readonly Format[],
  types: Readonly<Record<Format, string>>,
) =>
  accept
    .toLowerCase()
    .split(',')
    .flatMap((item) => {
      const [type, ...rest] = item.replace(/[\s"]/g, '').split(';')
      const parameters = new URLSearchParams(rest.join('&'))
      const format = formats.find((one) => types[one] === type)
      const weight = Number(parameters.get('q') ?? 1)
      return format && weight > 0 ? [{ format, parameters, weight }] : []
    })
    .sort((a, b) => b.weight - a.weight)

function entityBytesOf(text: string | undefined): CarOptions['entityBytes'] {
  if (!text) return undefined
  const [, first, last] = /^(-?\d+):(-?\d+|\*)$/.exec(text) ?? []
  const [from, to] = [Number(first), last === '*' ? undefined : Number(last)]
  if (first === undefined || (to !== undefined && from < 0 === to < 0 && from > to))
    throw badRequest(`entity-bytes is ${JSON.stringify(text)}, but must be a range such as 0:1023 or -1024:*`)
  return { from, to }
}

/** Reads the options of a CAR. The parameters of the `Accept` header win over the query. Throws BAD_REQUEST. */
export function carOptionsOf(query: Query, accepted: URLSearchParams | undefined): CarOptions {
  const parameter = (name: string, allowed: readonly string[]) =>
    oneOf(`car-${name}`, accepted?.get(name) ?? query.get(`car-${name}`), allowed)
  parameter('version', ['1'])
  parameter('order', ['dfs', 'unk'])
  const entityBytes = entityBytesOf(query.get('entity-bytes'))
  const scope = oneOf('dag-scope', query.get('dag-scope'), entityBytes ? ['entity'] : ['block', 'entity', 'all'])
  return {
    scope: scope ?? (entityBytes ? 'entity' : 'all'),
    entityBytes,
    hasDuplicates: parameter('dups', ['y', 'n']) === 'y',
  }
}

const fileDownload = (file: ContentFile): Download => ({
  name: file.name || file.cid,
  type: CONTENT_TYPES.file,
  etag: `"${file.cid}"`,
  size: Number(file.size),
  read: (range) => file.read(range),
})

export const rawDownload = ({ cid, block }: Pick<ContentDag, 'cid' | 'block'>): Download => ({
  name: `${cid}.bin`,
  type: CONTENT_TYPES.raw,
  etag: `"${cid}.raw"`,
  size: block.length,
  async *read(range) {
    yield block.subarray(range?.start, range?.end)
  },
})

type Archived<Format extends 'car' | 'tar'> = Pick<ContentDag, 'cid' | Format> & { readonly size?: bigint }

export function carDownload(dag: Archived<'car'>, options: CarOptions): Download {
  const { scope, entityBytes, hasDuplicates } = options
  const dups = hasDuplicates ? 'y' : 'n'
  const bytes = entityBytes ? `.${entityBytes.from}:${entityBytes.to ?? '*'}` : ''
  return {
    name: `${dag.cid}.car`,
    type: `${CONTENT_TYPES.car}; version=1; order=dfs; dups=${dups}`,
    etag: `W/"${dag.cid}.car.${scope}.${dups}${bytes}"`,
    dagSize: scope === 'all' ? dag.size : undefined,
    read: () => dag.car(options),
  }
}

const digestOf = (text: string): string => createHash('sha256').update(text).digest('base64url')

/** With a `filename`, the archive unpacks under that name. Without, it does so under the CID, as gateways must. */
export function tarDownload(dag: Archived<'tar'>, filename?: string): Download {
  const name = topEntryOf(filename)
  return {
    name: `${dag.cid}.tar`,
    type: CONTENT_TYPES.tar,
    etag: `W/"${dag.cid}.x-tar${name === undefined ? '' : `.${digestOf(name)}`}"`,
    dagSize: dag.size,
    read: () => dag.tar({ name }),
  }
}

/** Both routes that serve a tar have this option. */
const skipsUnreadable = (query: Query): boolean => optionsOf(ROUTES.tar, query).skipsUnreadable

/** A marked archive differs once the damage is repaired, so a cache must never reuse it. */
const markedTarDownload = (
  dag: Archived<'tar'>,
  only: { paths?: readonly string[]; name?: string | undefined },
): Download => ({
  ...tarDownload(dag),
  read: () => dag.tar({ ...only, skipsUnreadable: true }),
  etag: `W/"${randomUUID()}"`,
})

export async function downloadOf(api: Operations, path: string, request: RestRequest): Promise<Download> {
  const download = await representationOf(api, path, request)
  return { ...download, name: request.query.get('filename') || download.name }
}

async function representationOf(api: Operations, path: string, request: RestRequest): Promise<Download> {
  const { query, signal } = request
  const accepted = acceptedFormats(request.header('accept'), FORMATS, CONTENT_TYPES)
  const format = oneOf('format', query.get('format'), FORMATS) ?? accepted[0]?.format
  const car = format === 'car' && carOptionsOf(query, accepted.find((one) => one.format === 'car')?.parameters)
  if (format) {
    const dag = await api.dagAt(path, { signal })
    if (car) return carDownload(dag, car)
    if (format === 'raw') return rawDownload(dag)
    const filename = query.get('filename')
    return skipsUnreadable(query) ? markedTarDownload(dag, { name: topEntryOf(filename) }) : tarDownload(dag, filename)
  }
  const { file } = await api.dagAt(path, { signal })
  if (file) return fileDownload(file)
  throw badRequest(`${path} is not a file: download it with "ipfs-cluster-ctl get", ?format=tar or ?format=car`)
}

export async function partialTarOf(api: Operations, path: string, request: RestRequest): Promise<Download> {
  const { paths } = await bodyOf(ROUTES.tar, request, TAR_BODY_BYTES_MAX)
  const dag = await api.dagAt(path, { signal: request.signal })
  if (skipsUnreadable(request.query)) return { ...markedTarDownload(dag, { paths }), dagSize: undefined }
  const etag = `W/"${dag.cid}.x-tar.${digestOf(JSON.stringify(paths))}"`
  return { ...tarDownload({ cid: dag.cid, tar: () => dag.tar({ paths }) }), etag }
}

export function listingOf(
  api: Operations,
  path: string,
  { query, signal }: RestRequest,
): AsyncIterable<readonly ContentEntry[]> {
  const { base, ...options } = optionsOf(ROUTES.folder, query)
  return api.entriesAt(path, { ...options, base: base && pathOf('base', base), signal })
}
