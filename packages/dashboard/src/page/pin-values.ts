import { millisOf, nanosOf, type Pin, type PinOptions } from '@cluster/interface'
import { formatLocalTime, parseLocalTime } from './local-time.ts'
import { pinTexts } from './pin-texts.ts'

/** The options of a pin as a form shows them. */
export interface PinValues {
  readonly name: string
  readonly replication: 'default' | 'all' | 'some'
  readonly min: string
  readonly max: string
  readonly expires: string
  readonly metadata: readonly (readonly [key: string, value: string])[]
  readonly origins: string
}

export const NO_VALUES: PinValues = {
  ...{ name: '', replication: 'default', min: '2', max: '3' },
  ...{ expires: '', metadata: [], origins: '' },
}

export const valuesOf = (pin: Pin): PinValues => ({
  name: pin.name,
  replication: pin.replicationFactorMin < 0 ? 'all' : 'some',
  min: String(Math.max(1, pin.replicationFactorMin)),
  max: String(Math.max(1, pin.replicationFactorMax)),
  expires: pin.expireAt === undefined ? '' : formatLocalTime(millisOf(pin.expireAt)),
  metadata: Object.entries(pin.metadata),
  origins: pin.origins.join('\n'),
})

export const isSame = (a: PinValues, b: PinValues): boolean => JSON.stringify(a) === JSON.stringify(b)

function metadataIn(rows: PinValues['metadata']): Record<string, string> {
  const metadata = new Map<string, string>()
  for (const [key, value] of rows) {
    if (key === '' && value !== '') throw new Error(pinTexts.form.noKey)
    if (metadata.has(key)) throw new Error(pinTexts.form.repeatedKey(key))
    if (key !== '') metadata.set(key, value)
  }
  return Object.fromEntries(metadata)
}

const FACTORS = { default: 0, all: -1 } as const

/**
 * The request for a form's values. A field cannot show every value exactly, such as the seconds of an expiry, so a field
 * that still shows what `before` has takes its value from that pin. Throws if the metadata is ambiguous.
 */
export function optionsIn(values: PinValues, before?: Pin): Partial<PinOptions> {
  const { name, replication, min, max, expires, origins } = values
  const shown = before && valuesOf(before)
  const keptIn = (...keys: (keyof PinValues)[]) =>
    keys.every((key) => values[key] === shown?.[key]) ? before : undefined
  const expiry = parseLocalTime(expires)
  const factor = (text: string) => (replication === 'some' ? Number(text) : FACTORS[replication])
  return {
    ...(before && { mode: before.mode, shardSize: before.shardSize, userAllocations: before.allocations }),
    name: keptIn('name')?.name ?? name.trim(),
    replicationFactorMin: keptIn('replication', 'min')?.replicationFactorMin ?? factor(min),
    replicationFactorMax: keptIn('replication', 'max')?.replicationFactorMax ?? factor(max),
    expireAt: keptIn('expires')?.expireAt ?? (expiry === undefined ? undefined : nanosOf(expiry)),
    metadata: metadataIn(values.metadata),
    origins: keptIn('origins')?.origins ?? origins.split(/\s+/).filter(Boolean),
  }
}
