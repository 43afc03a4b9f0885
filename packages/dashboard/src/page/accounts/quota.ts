import { type Account, QUOTA_NAMES, type Quota, type QuotaChange, type QuotaName } from '@cluster/interface'
import { bytes } from '../../format.ts'
import { accountTexts } from './texts.ts'

const t = accountTexts.quota

const SIZE = /^(\d+(?:\.\d+)?) *(?:([kmgtp])(i?)b?|b)$/i

/** Parses a size such as `500 MB` or `2 TiB`. Returns NaN if it is invalid, or lacks its unit: nobody means 10 bytes by "10". */
export function sizeIn(text: string): number {
  if (text === '0') return 0
  const [, amount, prefix, binary] = SIZE.exec(text) ?? []
  const power = prefix === undefined ? 0 : 'kmgtp'.indexOf(prefix.toLowerCase()) + 1
  return Math.round(Number(amount) * (binary ? 1024 : 1000) ** power)
}

/** A limit as the text of a form field. A size gets a larger unit only if that does not round it. */
export function limitText(quota: Quota, name: QuotaName): string {
  const limit = quota[name]
  if (limit === undefined) return ''
  if (name !== 'bytes') return String(limit)
  return sizeIn(bytes(limit)) === limit ? bytes(limit) : `${limit} B`
}

function limitIn(name: QuotaName, text: string): number | null {
  if (text === '') return null
  const limit = name === 'bytes' ? sizeIn(text) : Number(/^\d+$/.exec(text)?.[0])
  if (Number.isSafeInteger(limit) && (limit > 0 || name === 'pins' || name === 'bytes')) return limit
  throw new Error(t.invalid(t.names[name], text, t.examples[name]))
}

/** The limits that the user has edited. The others are left out, since someone else may have changed them meanwhile. */
export const quotaChangeOf = (shown: Quota, entered: (name: QuotaName) => string): QuotaChange =>
  Object.fromEntries(
    QUOTA_NAMES.filter((name) => entered(name) !== limitText(shown, name)).map((name) => [
      name,
      limitIn(name, entered(name)),
    ]),
  )

/** Says which limit keeps an account from pinning `size` more bytes, if any does. */
export function exceededText({ quota, usage }: Pick<Account, 'quota' | 'usage'>, size: number): string | undefined {
  if (quota.pins !== undefined && usage.pins >= quota.pins) return t.pinsExceeded(quota.pins)
  if (quota.bytes === undefined || usage.bytes + size <= quota.bytes) return undefined
  return t.bytesExceeded(bytes(Math.max(0, quota.bytes - usage.bytes)), bytes(quota.bytes))
}
