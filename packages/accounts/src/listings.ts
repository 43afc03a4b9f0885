/** Reads an account's entries in the order of their slots. A page costs the same however many others there are. */

import {
  type AbortOptions,
  type Bucket,
  type KeyPage,
  type KeyQuery,
  type ListedObject,
  PAGE_MAX,
  type Row,
  type Rows,
} from '@cluster/interface'
import { hexOfText, KEY_END, KEYS, rangeOf } from './keys.ts'
import type { StoredEntry } from './records.ts'
import { values } from './scans.ts'
import { type ObjectSlot, type Slot, type StoredBucket, Tables } from './tables.ts'

/** With a delimiter, the rest of a chunk may be under one common prefix, and so be read in vain. */
const DELIMITED_CHUNK = 16

type Query = KeyQuery & { readonly afterId?: string | undefined }

export async function listBuckets(rows: Rows, account: string, options: AbortOptions = {}): Promise<readonly Bucket[]> {
  const chunks = await Array.fromAsync(values<StoredBucket>(rows, KEYS.bucket(account), options))
  return chunks.flat().map(({ hasRequest, ...bucket }) => bucket)
}

export const listObjects = (
  rows: Rows,
  account: string,
  bucket: string,
  query: KeyQuery,
  options: AbortOptions = {},
): Promise<KeyPage<ListedObject>> =>
  pageOf(slotsOf(rows, KEYS.object(account, bucket), query, options), query, (key, value) => {
    const [, cid, size, etag, modifiedAt]: ObjectSlot = JSON.parse(value)
    return { key, cid, size, etag, modifiedAt }
  })

export const listUploads = (
  rows: Rows,
  account: string,
  bucket: string,
  query: Query,
  options: AbortOptions = {},
): Promise<KeyPage<StoredEntry<'upload'>>> =>
  pageOf(slotsOf(rows, KEYS.upload(account, bucket), query, options), query, (_, value) =>
    occupant<StoredEntry<'upload'>>(rows, account, value),
  )

/** The parts with a number above `after`. They outlast their upload, until they are removed or expire. */
export async function listParts(
  rows: Rows,
  account: string,
  uploadId: string,
  { after, limit }: { readonly after: number; readonly limit: number },
  { signal }: AbortOptions = {},
): Promise<readonly StoredEntry<'part'>[]> {
  const parts: StoredEntry<'part'>[] = []
  const range = { ...rangeOf(KEYS.part(account, uploadId)), gt: KEYS.part(account, uploadId, after) }
  for await (const chunk of rows.scan({ ...range, ...(signal && { signal }) }))
    for (const [, value] of chunk) {
      if (parts.length >= limit) return parts
      const part = occupant<StoredEntry<'part'>>(rows, account, value)
      if (part !== undefined) parts.push(part)
    }
  return parts
}

/** Undefined if the request has been removed since the scan began. */
function occupant<T extends StoredEntry>(rows: Rows, account: string, value: string): T | undefined {
  const [createdAt]: Slot = JSON.parse(value)
  return new Tables(rows).entryAt(account, createdAt)
}

/** A key with the row of its slot, or a common prefix without one. */
type Found = readonly [text: string, value?: string]

async function pageOf<Item>(
  found: AsyncIterable<readonly Found[]>,
  { limit = PAGE_MAX }: KeyQuery,
  itemOf: (key: string, value: string) => Item | undefined,
): Promise<KeyPage<Item>> {
  const items: Item[] = []
  const prefixes: string[] = []
  let last: string | undefined
  for await (const chunk of found)
    for (const [text, value] of chunk) {
      if (items.length + prefixes.length >= limit) return { items, prefixes, next: last }
      const item = value === undefined ? undefined : itemOf(text, value)
      if (value === undefined) prefixes.push(text)
      else if (item === undefined) continue
      else items.push(item)
      last = text
    }
  return { items, prefixes }
}

async function* slotsOf(
  rows: Rows,
  base: string,
  { prefix = '', delimiter, after = '', afterId, limit = PAGE_MAX }: Query,
  { signal }: AbortOptions,
): AsyncGenerator<readonly Found[]> {
  const range = rangeOf(base + hexOfText(prefix))
  const afterKey = base + hexOfText(after)
  const options = { lt: range.lt, chunk: delimiter ? DELIMITED_CHUNK : limit + 1, ...(signal && { signal }) }
  /** All rows up to this one are done. */
  let gt = afterId === undefined ? rangeOf(afterKey + KEY_END).lt : afterKey + KEY_END + afterId
  if (gt < range.gt) gt = range.gt
  const take = ([row, value]: Row): readonly Found[] => {
    if (row <= gt) return []
    const key = Buffer.from(row.slice(base.length, row.indexOf(KEY_END, base.length)), 'hex').toString()
    const common = commonPrefixOf(key, prefix, delimiter)
    if (common === undefined) return [[key, value]]
    const start = base + hexOfText(common)
    gt = rangeOf(start).lt
    return start > afterKey ? [[common]] : []
  }
  for (let seeks = gt < range.lt; seeks;) {
    seeks = false
    for await (const chunk of rows.scan({ ...options, gt })) {
      yield chunk.flatMap(take)
      // Any number of further rows may be under the last common prefix.
      seeks = (chunk.at(-1)?.[0] ?? range.lt) <= gt
      if (seeks) break
    }
  }
}

function commonPrefixOf(key: string, prefix: string, delimiter: string | undefined): string | undefined {
  const at = delimiter ? key.indexOf(delimiter, prefix.length) : -1
  return delimiter && at >= 0 ? key.slice(0, at + delimiter.length) : undefined
}
