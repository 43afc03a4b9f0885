import { millisOf, nanosOf, type PinEdit, type PinOptions, withoutSearchMark } from '@cluster/interface'
import { formatLocalTime, parseLocalTime } from './local-time.ts'
import { pinTexts } from './pin-texts.ts'

/** The options of a pin as a form shows them. */
export interface PinValues {
  readonly name: string
  readonly replication: 'keep' | 'default' | 'all' | 'some'
  readonly min: string
  readonly max: string
  readonly expires: string
  readonly metadata: readonly (readonly [key: string, value: string])[]
  readonly origins: string
}

export const NO_VALUES: PinValues = {
  name: '',
  replication: 'default',
  min: '2',
  max: '3',
  expires: '',
  metadata: [],
  origins: '',
}

export type EditableOptions = Pick<PinOptions, keyof PinEdit>

export const valuesOf = (pin: EditableOptions): PinValues => ({
  name: pin.name,
  replication: pin.replicationFactorMin < 0 ? 'all' : 'some',
  min: String(Math.max(1, pin.replicationFactorMin)),
  max: String(Math.max(1, pin.replicationFactorMax)),
  expires: pin.expireAt === undefined ? '' : formatLocalTime(millisOf(pin.expireAt)),
  metadata: Object.entries(withoutSearchMark(pin.metadata)),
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

const FACTORS = { keep: 0, default: 0, all: -1 } as const

/** The options of a new pin. Throws if the metadata is ambiguous, or the expiry is invalid. */
export function optionsIn({ name, replication, min, max, expires, metadata, origins }: PinValues): EditableOptions {
  const expiry = parseLocalTime(expires)
  const factor = (text: string) => (replication === 'some' ? Number(text) : FACTORS[replication])
  return {
    name: name.trim(),
    replicationFactorMin: factor(min),
    replicationFactorMax: factor(max),
    expireAt: expiry === undefined ? undefined : nanosOf(expiry),
    metadata: metadataIn(metadata),
    origins: origins.split(/\s+/).filter(Boolean),
  }
}

/** Only what the user has changed in a form that opened with `shown`. Throws like `optionsIn`. */
export function editIn(values: PinValues, shown: PinValues): PinEdit {
  const { name, replicationFactorMin, replicationFactorMax, expireAt = null, metadata, origins } = optionsIn(values)
  const differs = (key: keyof PinValues) => values[key] !== shown[key]
  const hasNewFactors = differs('replication') || (values.replication === 'some' && (differs('min') || differs('max')))
  const before = new Map(shown.metadata)
  const keys = [
    ...[...before.keys()].filter((key) => !Object.hasOwn(metadata, key)).map((key) => [key, null] as const),
    ...Object.entries(metadata).filter(([key, value]) => before.get(key) !== value),
  ]
  return {
    ...(differs('name') && { name }),
    ...(hasNewFactors && { replicationFactorMin, replicationFactorMax }),
    ...(differs('expires') && { expireAt }),
    ...(keys.length > 0 && { metadata: Object.fromEntries<string | null>(keys) }),
    ...(differs('origins') && { origins }),
  }
}
