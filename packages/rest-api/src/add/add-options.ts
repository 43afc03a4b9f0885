import { parseRetention, retentionText } from '@cluster/accounts/versions'
import { type AddOptions, addOptionsOf, type Clock, ClusterError } from '@cluster/interface'
import { METADATA_FORMAT, VERSION_SUFFIX } from '../contract/part-name.ts'
import { booleanIn } from '../http/booleans.ts'
import { parseCidText } from '../http/ids.ts'
import type { KnownPeers } from '../http/peer-parameters.ts'
import { parsePinOptions } from '../http/pin-options.ts'
import type { Query } from '../http/query.ts'

const FORMAT_ALIASES = new Map<string | undefined, AddOptions['format']>([
  [METADATA_FORMAT, 'unixfs'],
  [`unixfs${VERSION_SUFFIX}`, 'unixfs'],
  [`car${VERSION_SUFFIX}`, 'car'],
])

const invalid = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

const choiceOf = <T extends string>(query: Query, name: string, choices: readonly [T, T]): T | undefined => {
  const text = query.get(name)
  if (!text) return undefined
  const choice = choices.find((known) => known === text)
  if (choice === undefined)
    throw invalid(`${name} parameter is invalid: ${JSON.stringify(text)} is neither ${choices.join(' nor ')}`)
  return choice
}

const versionOf = (query: Query): number | undefined => {
  const text = query.get('cid-version')
  if (!text) return undefined
  if (!/^[+-]?\d{1,10}$/.test(text))
    throw invalid(`parameter cid-version invalid: ${JSON.stringify(text)} is neither 0 nor 1`)
  return Number(text)
}

const keepOf = (query: Query): AddOptions['keep'] => {
  const text = query.get('keep')
  if (text === undefined || text === 'inherit') return text
  return /^\d{1,10}$/.test(text) ? Number(text) : retentionText(parseRetention(text))
}

/** As in Kubo, 0 selects the default. */
const maxFileLinksOf = (query: Query): number => {
  const text = query.get('max-file-links') || '0'
  if (!/^\d{1,10}$/.test(text))
    throw invalid(`parameter max-file-links invalid: ${JSON.stringify(text)} is not a whole number`)
  return Number(text)
}

/**
 * Parses the expected size of an upload in bytes. Returns undefined for invalid input, so that a bad size hint never
 * fails an add.
 */
export const sizeHintOf = (text: string | undefined): number | undefined =>
  /^\d{1,15}$/.test(text ?? '') ? Number(text) : undefined

export interface ParsedAdd {
  readonly options: AddOptions
  /**
   * The error for an invalid option that Go does not detect while parsing, but only once it has started adding content.
   * If the response is not streamed, such an error gets status 500.
   */
  readonly lateError: ClusterError | undefined
}

const lateErrorOf = (version: number | undefined, options: AddOptions): ClusterError | undefined => {
  const late = (why: string) => new ClusterError('BAD_REQUEST', { why })
  if (version !== undefined && version !== options.cidVersion)
    return late(`bad CID Version: unknown CID version: ${version}: must be 0 or 1`)
  if (options.format === 'car' && options.wrap) return late('cannot wrap a CAR file upload')
  if (options.format === 'car' && (options.preserveMode || options.preserveMtime))
    return late('a CAR file is imported unchanged: add it without preserve-mode and preserve-mtime')
  return undefined
}

/**
 * Parses the parameters of `POST /add` (docs/internals/go/rest.md#parameters-of-an-add). Throws BAD_REQUEST with Go's message,
 * followed by the allowed values.
 */
export const parseAddOptions = (query: Query, clock: Clock, peers?: KnownPeers): ParsedAdd => {
  const format = FORMAT_ALIASES.get(query.get('format')) ?? choiceOf(query, 'format', ['unixfs', 'car'])
  const current = query.get('if-current')
  const layout = choiceOf(query, 'layout', ['balanced', 'trickle'])
  const is = (name: string) => booleanIn(query, name)
  const version = versionOf(query)
  const options = addOptionsOf({
    ...parsePinOptions(query, clock, peers),
    shard: is('shard'),
    local: is('local'),
    recursive: is('recursive'),
    hidden: is('hidden'),
    wrap: is('wrap-with-directory'),
    noPin: is('no-pin'),
    streamChannels: is('stream-channels'),
    progress: is('progress'),
    format,
    layout,
    chunker: query.get('chunker'),
    rawLeaves: is('raw-leaves'),
    hashFunction: query.get('hash'),
    cidVersion: version === 0 || version === 1 ? version : undefined,
    noCopy: is('nocopy'),
    preserveMode: is('preserve-mode') || undefined,
    preserveMtime: is('preserve-mtime') || undefined,
    maxFileLinks: maxFileLinksOf(query),
    hamtSizeEstimation: choiceOf(query, 'hamt-size-estimation', ['links', 'block'] as const),
    sizeHint: sizeHintOf(query.get('size-hint')),
    distinctSize: sizeHintOf(query.get('distinct-size')),
    verify: is('verify') || undefined,
    keep: keepOf(query),
    isConfirmed: is('confirm') || undefined,
    isIncomplete: is('incomplete') || undefined,
    acceptsLoss: is('accept') || undefined,
    takesOver: is('take-over') || undefined,
    ifCurrent: current === undefined ? undefined : parseCidText(current),
  })
  return { options, lateError: lateErrorOf(version, options) }
}
