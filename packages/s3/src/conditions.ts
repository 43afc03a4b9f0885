import type { ListedObject, WriteCondition } from '@cluster/interface'
import { S3Error } from './errors.ts'
import type { Fields } from './request.ts'

export const quotedEtag = (etag: string): string => `"${etag}"`
/** Clients send an ETag with or without its quotes. */
export const bareEtag = (text: string): string => text.trim().replace(/^"(.*)"$/s, '$1')

/** HTTP dates have whole seconds. Listings show the same time, so that a client can compare the two. */
export const wholeSeconds = (time: number): Date => new Date(time - (time % 1_000))

/** `If-Match` never matches a weak ETag, but `If-None-Match` does (RFC 9110). */
export const conditionOf = (headers: Fields, prefix = ''): WriteCondition => ({
  ifMatch: headers.get(`${prefix}if-match`)?.split(',').map(bareEtag),
  ifNoneMatch: headers
    .get(`${prefix}if-none-match`)
    ?.split(',')
    .map((tag) => bareEtag(tag.replace(/^\s*W\//, ''))),
})

export const preconditionFailed = (header: string): S3Error =>
  new S3Error('PreconditionFailed', `the object does not meet the condition in ${header}`)

/**
 * Evaluates the conditions of a read in the order of RFC 9110, and ignores a date that is not valid. Throws
 * PreconditionFailed. Returns the header by which the client has this object already, if any.
 */
export function notModifiedBy({ etag, modifiedAt }: ListedObject, headers: Fields, prefix = ''): string | undefined {
  const { ifMatch, ifNoneMatch } = conditionOf(headers, prefix)
  const matches = (tags: readonly string[]) => tags.includes('*') || tags.includes(etag)
  const time = wholeSeconds(modifiedAt).getTime()
  const dateIn = (name: string) => Date.parse(headers.get(prefix + name) ?? '')
  if (ifMatch !== undefined && !matches(ifMatch)) throw preconditionFailed(`${prefix}if-match`)
  if (ifMatch === undefined && time > dateIn('if-unmodified-since'))
    throw preconditionFailed(`${prefix}if-unmodified-since`)
  if (ifNoneMatch !== undefined) return matches(ifNoneMatch) ? `${prefix}if-none-match` : undefined
  return time <= dateIn('if-modified-since') ? `${prefix}if-modified-since` : undefined
}
