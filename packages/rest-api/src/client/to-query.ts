import type { AddOptions, PinOptions } from '@cluster/interface'
import { formatExpiry, rejectUnknownPinOptions } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { isOption, type Option } from '@cluster/interface/api'
import { METADATA_FORMAT, VERSION_SUFFIX } from '../contract/part-name.ts'

export type Entry = readonly [string, string | number | bigint | boolean | undefined]

/** Builds a query string from the values that are set. Empty if there are none. */
export const queryText = (entries: readonly Entry[]): string => {
  const pairs = entries
    // Omit empty values, which select the default anyway. Metadata is the exception: an empty value is meaningful.
    .filter(([name, value]) => value !== undefined && (value !== '' || name.startsWith('meta-')))
    .map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(String(value))}`)
  return pairs.length === 0 ? '' : `?${pairs.join('&')}`
}

function optionText(parameter: Option, value: unknown): string | undefined {
  const omitsFalse = parameter.type === 'list' || (parameter.type === 'boolean' && parameter.format === undefined)
  if (value === undefined || (!value && omitsFalse)) return undefined
  return parameter.format?.(value) ?? String(value)
}

/** Converts the options that the query parameters of a route stand for. Other options are ignored. */
export const optionEntries = ({ query }: Route, options: object): readonly Entry[] =>
  // The cast is safe: a property that the options lack is undefined.
  query.filter(isOption).map((each) => [each.name, optionText(each, (options as Record<string, unknown>)[each.option])])

/** The query parameters that are arguments of their own. */
export const requiredOf = ({ query }: Route): readonly Option[] =>
  query.filter(isOption).filter(({ isArgument }) => isArgument)

export const metadataEntries = (metadata: Readonly<Record<string, string>> | undefined): readonly Entry[] =>
  Object.entries(metadata ?? {}).map(([key, value]) => [`meta-${key}`, value])

const pinEntries = (options: Partial<PinOptions>): readonly Entry[] => [
  ['name', options.name],
  ['mode', options.mode],
  ['replication-min', options.replicationFactorMin],
  ['replication-max', options.replicationFactorMax],
  ['shard-size', options.shardSize || undefined],
  ['user-allocations', options.userAllocations?.join()],
  ['expire-at', formatExpiry(options.expireAt)],
  ['pin-update', options.pinUpdate],
  ['origins', options.origins?.join()],
  ...metadataEntries(options.metadata),
]

export function formatOf({ format, preserveMode, preserveMtime, keep }: Partial<AddOptions>): string | undefined {
  if (keep !== undefined) return `${format ?? 'unixfs'}${VERSION_SUFFIX}`
  return (preserveMode || preserveMtime) && (format ?? 'unixfs') === 'unixfs' ? METADATA_FORMAT : format
}

const addEntries = (options: Partial<AddOptions>): readonly Entry[] => [
  ...pinEntries(options),
  ['format', formatOf(options)],
  ['layout', options.layout],
  ['chunker', options.chunker],
  ['hash', options.hashFunction],
  ['cid-version', options.cidVersion],
  ['raw-leaves', options.rawLeaves],
  ['preserve-mode', options.preserveMode || undefined],
  ['preserve-mtime', options.preserveMtime || undefined],
  ['max-file-links', options.maxFileLinks],
  ['hamt-size-estimation', options.hamtSizeEstimation],
  ['local', options.local],
  ['wrap-with-directory', options.wrap],
  ['progress', options.progress],
  ['stream-channels', options.streamChannels],
  ['no-pin', options.noPin],
  ['nocopy', options.noCopy],
  ['shard', options.shard],
  ['recursive', options.recursive],
  ['hidden', options.hidden],
  ['size-hint', options.sizeHint],
  ['distinct-size', options.distinctSize],
  ['verify', options.verify],
  ['keep', options.keep],
  ['confirm', options.isConfirmed || undefined],
  ['incomplete', options.isIncomplete || undefined],
  ['accept', options.acceptsLoss || undefined],
  ['take-over', options.takesOver || undefined],
  ['if-current', options.ifCurrent],
]

/**
 * Converts pin options to query parameters. Unset options are omitted, so the server applies its defaults. Throws
 * TypeError for unknown options.
 */
export function pinOptionEntries(options: Partial<PinOptions>): readonly Entry[] {
  rejectUnknownPinOptions(options, 'pin')
  return pinEntries(options)
}

export function addOptionEntries(options: Partial<AddOptions>): readonly Entry[] {
  rejectUnknownPinOptions(options, 'add')
  return addEntries(options)
}
