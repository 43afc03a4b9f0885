import { hash } from 'node:crypto'
import { isObject } from '@cluster/interface'

const TOTAL = /^(?:count|total(?:_?count)?)$/i
const NEXT = /^(?:next(?:_?page)?(?:_?(?:token|cursor|url))?|cursor|has_?(?:more|next_?page))$/i

export const isPaginationKey = (key: string): boolean => TOTAL.test(key) || NEXT.test(key)

/** Collects what the pages of a JSON listing say about the whole listing. */
export class Pagination {
  /** The number of pins that the listing claims to have. */
  total = 0
  /** The number of rows that an earlier page had too. */
  repeated = 0
  /** The key with which the latest page points to a further one. */
  next: string | undefined
  readonly #rows = new Set<string>()

  /** Reads the object that surrounds the pins of a page. Returns whether it has any keys of pagination. */
  read(page: Readonly<Record<string, unknown>>): boolean {
    const fields = Object.entries(page).flatMap(([key, value]) =>
      isObject(value) && /^(?:meta|links|pag\w+)$/i.test(key) ? Object.entries(value) : [[key, value] as const],
    )
    for (const [key, value] of fields)
      if (TOTAL.test(key) && typeof value === 'number') this.total = Math.max(this.total, value)
    const links = fields.filter(([key]) => NEXT.test(key))
    if (links.length > 0 || Object.values(page).some(Array.isArray)) this.next = links.find(([, value]) => value)?.[0]
    if (this.total > 0) {
      const rows = Object.values(page).flatMap((value) => (Array.isArray(value) ? value.filter(isObject) : []))
      const digests = rows.map((row) => hash('sha1', JSON.stringify(row), 'base64'))
      this.repeated += digests.filter((digest) => this.#rows.has(digest)).length
      for (const digest of digests) this.#rows.add(digest)
    }
    return fields.some(([key]) => isPaginationKey(key))
  }
}
