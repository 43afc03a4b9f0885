import {
  isReservedKey,
  millisOf,
  nanosOf,
  type PinEdit,
  PinKey,
  type PinOptions,
  pinMarks,
  withoutSearchMark,
} from '@cluster/interface'
import { dateTime } from '../format.ts'
import { formatLocalTime, parseLocalTime } from './local-time.ts'
import { pinTexts } from './pin-texts.ts'

/** The options of a pin as a form shows them. */
export interface PinValues {
  readonly name: string
  readonly fileName: string
  readonly replication: 'keep' | 'default' | 'all' | 'some'
  readonly min: string
  readonly max: string
  readonly expires: string
  readonly metadata: readonly (readonly [key: string, value: string])[]
  readonly origins: string
}

export const NO_VALUES: PinValues = {
  name: '',
  fileName: '',
  replication: 'default',
  min: '2',
  max: '3',
  expires: '',
  metadata: [],
  origins: '',
}

export type EditableOptions = Pick<PinOptions, keyof PinEdit>

/** The pages have controls of their own for these. */
const PRESENTED: readonly string[] = [
  PinKey.published,
  PinKey.publishHidden,
  PinKey.fromPublish,
  PinKey.fileName,
  PinKey.fileList,
]

/** The metadata that a user has entered, without what the cluster keeps there. */
export const enteredMetadata = ({ metadata }: Pick<PinOptions, 'metadata'>): PinValues['metadata'] =>
  Object.entries(withoutSearchMark(metadata)).filter(([key]) => !isReservedKey(key) && !PRESENTED.includes(key))

/** Reads the expiry of a form. Throws if it is invalid or has passed, for which the peer has only Go's words. */
export function expiryIn(text: string): number | undefined {
  const expiry = parseLocalTime(text)
  if (expiry !== undefined && expiry <= Date.now()) throw new Error(pinTexts.form.pastExpiry(dateTime(expiry)))
  return expiry
}

export const valuesOf = (pin: EditableOptions): PinValues => ({
  name: pin.name,
  fileName: pinMarks(pin).fileName ?? '',
  replication: pin.replicationFactorMin < 0 ? 'all' : 'some',
  min: String(Math.max(1, pin.replicationFactorMin)),
  max: String(Math.max(1, pin.replicationFactorMax)),
  expires: pin.expireAt === undefined ? '' : formatLocalTime(millisOf(pin.expireAt)),
  metadata: enteredMetadata(pin),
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

/** The options of a new pin. Throws if the metadata is ambiguous, or the expiry or the factors are invalid. */
export function optionsIn({ name, replication, min, max, expires, metadata, origins }: PinValues): EditableOptions {
  const expiry = expiryIn(expires)
  const factor = (text: string) => (replication === 'some' ? Number(text) : FACTORS[replication])
  if (factor(min) > factor(max)) throw new Error(pinTexts.form.minAboveMax(factor(min), factor(max)))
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
  const differs = (key: keyof PinValues) => values[key] !== shown[key]
  // An expiry that the user has not touched may have passed meanwhile.
  const options = optionsIn(differs('expires') ? values : { ...values, expires: '' })
  const { name, replicationFactorMin, replicationFactorMax, expireAt = null, metadata, origins } = options
  const hasNewFactors = differs('replication') || (values.replication === 'some' && (differs('min') || differs('max')))
  const before = new Map(shown.metadata)
  const keys = [
    ...[...before.keys()].filter((key) => !Object.hasOwn(metadata, key)).map((key) => [key, null] as const),
    ...Object.entries(metadata).filter(([key, value]) => before.get(key) !== value),
    ...(differs('fileName') ? [[PinKey.fileName, values.fileName.trim() || null] as const] : []),
  ]
  return {
    ...(differs('name') && { name }),
    ...(hasNewFactors && { replicationFactorMin, replicationFactorMax }),
    ...(differs('expires') && { expireAt }),
    ...(keys.length > 0 && { metadata: Object.fromEntries<string | null>(keys) }),
    ...(differs('origins') && { origins }),
  }
}
