import { Flags } from '@cluster/cli'
import type { QuotaChange, QuotaName } from '@cluster/interface'

const SIZE = /^(\d+(?:\.\d+)?) ?(?:([kmgtp])(i?)b?|b)?$/i

/** Parses a size such as `10GB` (powers of 1,000) or `1.5GiB` (powers of 1,024). Returns NaN if it is invalid. */
export function bytesOf(text: string): number {
  const [, amount, prefix, binary] = SIZE.exec(text) ?? []
  if (prefix === undefined) return Number(amount)
  return Math.round(Number(amount) * (binary ? 1024 : 1000) ** ('kmgtp'.indexOf(prefix.toLowerCase()) + 1))
}

const countOf = (text: string): number => (/^\d+$/.test(text) ? Number(text) : Number.NaN)

/** `unlimited` becomes infinity, because oclif takes null for a missing value. */
const limit = (description: string, read = countOf, expected = 'a whole number') =>
  Flags.custom<number>({
    parse: async (text) => {
      if (text.toLowerCase() === 'unlimited') return Number.POSITIVE_INFINITY
      if (Number.isSafeInteger(read(text))) return read(text)
      throw new Error(`expected ${expected}, or unlimited`)
    },
  })({ description: `${description}, or "unlimited"`, helpValue: ['unlimited'] })

export const quotaFlags = {
  'max-pins': limit('Maximum number of pin requests'),
  'max-bytes': limit('Maximum total size, such as 10GB or 512MiB', bytesOf, 'a size such as 10GB or 512MiB'),
  'max-replication': limit('Maximum replication factor'),
  'max-rate': limit('Maximum API requests per second on each peer'),
}

type QuotaFlags = { readonly [Name in QuotaName as `max-${Name}`]: number | undefined }

/** Converts the quota flags. A limit of `unlimited` is replaced by the given value. */
export function quotaOf<Unlimited extends null | undefined>(flags: QuotaFlags, unlimited: Unlimited) {
  const of = (name: QuotaName) => (flags[`max-${name}`] === Number.POSITIVE_INFINITY ? unlimited : flags[`max-${name}`])
  return {
    pins: of('pins'),
    bytes: of('bytes'),
    replication: of('replication'),
    rate: of('rate'),
  } satisfies QuotaChange
}
