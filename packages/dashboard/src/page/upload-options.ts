import { formatTime, PinKey } from '@cluster/interface'
import { NO_VALUES, optionsIn, type PinValues } from './pin-values.ts'

export const UPLOAD_FLAGS = ['wrap-with-directory', 'trickle', 'car', 'local'] as const

export interface UploadValues extends PinValues, Readonly<Record<(typeof UPLOAD_FLAGS)[number], boolean>> {
  readonly cidVersion: string
  readonly hash: string
  readonly chunker: string
}

export const DEFAULT_UPLOAD: UploadValues = {
  ...NO_VALUES,
  cidVersion: '1',
  hash: '',
  chunker: '',
  'wrap-with-directory': false,
  trickle: false,
  car: false,
  local: false,
}

/** The names travel in the URL, which proxies limit to 8 kB by default. */
const LIST_CHARACTERS_MAX = 4_000

/** The first of `names` that a pin can record. */
export function searchableNames(names: readonly string[]): readonly string[] {
  let length = 0
  return names.filter((name) => {
    length += String(new URLSearchParams({ '': `${name}/` })).length
    return length <= LIST_CHARACTERS_MAX
  })
}

/** Several files or directories at the top are wrapped, since a pin has one root. */
const isWrapped = (values: UploadValues, tops: readonly string[]) => values['wrap-with-directory'] || tops.length > 1

/** The name of the upload's root, if it has one. That of a CAR file says nothing about its content. */
export const fileNameOf = (values: UploadValues, tops: readonly string[]): string | undefined =>
  values.car || isWrapped(values, tops) ? undefined : tops[0]

/** The query of `POST /add`. `tops` are the names of the chosen files and directories. */
export function uploadQuery(values: UploadValues, defaultName: string, tops: readonly string[]): URLSearchParams {
  const { name, replicationFactorMin, replicationFactorMax, expireAt, metadata } = optionsIn(values)
  const set = Object.entries({
    name: name || defaultName,
    'replication-min': replicationFactorMin,
    'replication-max': replicationFactorMax,
    'expire-at': expireAt && formatTime(expireAt),
    'cid-version': values.cidVersion,
    hash: values.hash.trim(),
    chunker: values.chunker.trim(),
    layout: values.trickle && 'trickle',
    format: values.car && 'car',
    local: values.local,
    'wrap-with-directory': isWrapped(values, tops),
    [`meta-${PinKey.fileName}`]: fileNameOf(values, tops),
    [`meta-${PinKey.fileList}`]: !values.car && isWrapped(values, tops) && searchableNames(tops).join('/'),
  }).filter(([, value]) => value)
  const meta = Object.entries(metadata).map(([key, value]) => [`meta-${key}`, value] as const)
  return new URLSearchParams([...set, ...meta].map(([key, value]): [string, string] => [key, String(value)]))
}
