import { formatTime } from '@cluster/interface'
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

/** The query of `POST /add`. Several files or directories at the top are wrapped, since a pin has one root. */
export function uploadQuery(values: UploadValues, defaultName: string, roots: number): URLSearchParams {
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
    'wrap-with-directory': values['wrap-with-directory'] || roots > 1,
  }).filter(([, value]) => value)
  const meta = Object.entries(metadata).map(([key, value]) => [`meta-${key}`, value] as const)
  return new URLSearchParams([...set, ...meta].map(([key, value]): [string, string] => [key, String(value)]))
}
