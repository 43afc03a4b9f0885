import { badRequest } from '@cluster/interface'
import type { Parameter } from '@cluster/interface/api'
import { requireBoolean } from './booleans.ts'
import { entriesOfBody, givenTwice, metadataNameOf, type Names, nameOf, namesOf, normalize } from './parameter-names.ts'
import { bareNames, droppedNames, parseQuery, type Query } from './query.ts'

/**
 * Normalized names that clients add for other purposes than selecting items: cache busters (jQuery's `_` normalizes to
 * nothing), credentials for a reverse proxy, and options about the form or the freshness of a response.
 */
const NO_FILTERS: readonly RegExp[] = [
  /^([rtvxz]?|ts|cb|dc|rnd|rand(om)?|nonce|time(stamp)?|bust(er)?|.*cache.*|utm.+)$/,
  /^((access|auth)?token|apikey|auth)$/,
  /^(local|consistent|streamchannels|encoding|format|pretty|timeout|lasteventid)$/,
]
/** These select nothing if they are empty: they are about pages, or Go's client sends them in every request. */
const MAY_BE_EMPTY: ReadonlySet<string> = new Set(['filter', 'cids', 'match', 'limit', 'cursor', 'skip', 'since'])
/** Booleans that select no items. Their handlers read them as they do for a single pin. */
const READ_OPTIONS: ReadonlySet<string> = new Set(['local', 'consistent'])
/** How qs, axios and PHP write an item of an array. */
const ARRAY_INDEX = /\[\d*\]$/

export interface ListOptions {
  /** Whether the list can be filtered by metadata. */
  readonly hasMetadata?: boolean
  /** Further names that select no items. */
  readonly ignored?: readonly string[]
}

/**
 * Validates the query of a request that lists items, on any API. A filter is either applied or refused, because a
 * client that lists items in order to delete them would otherwise delete all (docs/reference/apis.md#filters).
 */
export class ListParameters {
  readonly #types: ReadonlyMap<string, Parameter['type']>
  readonly #names: Names
  readonly #hasMetadata: boolean
  readonly #ignored: ReadonlySet<string>

  constructor(parameters: readonly Pick<Parameter, 'name' | 'type'>[], options: ListOptions = {}) {
    this.#types = new Map(parameters.map(({ name, type }) => [name, type]))
    this.#names = namesOf([...this.#types.keys()])
    this.#hasMetadata = options.hasMetadata ?? false
    this.#ignored = new Set(options.ignored)
  }

  /**
   * Parses a query string. In the result, names are canonical, the values of a repeated list are joined by commas,
   * metadata is named `meta-KEY`, and boolean filters are `true` or `false`. Throws BAD_REQUEST.
   */
  read(search: string): Query {
    const query = new Map<string, string>()
    for (const [written, text, isBare] of this.#pairsOf(search)) {
      const name = this.#nameOf(written, isBare)
      if (name === undefined) continue
      const value = this.#valueOf(name, text)
      const other = query.get(name) ?? value
      if (other === value) query.set(name, value)
      else if (this.#types.get(name) === 'list') query.set(name, `${other},${value}`)
      else throw givenTwice(name)
    }
    return query
  }

  /** Throws BAD_REQUEST if a parameter is unknown or cannot be decoded, or if its name is not written exactly. */
  checkNames(search: string): void {
    for (const [written, , isBare] of this.#pairsOf(search)) {
      const name = this.#nameOf(written, isBare) ?? written
      if (name !== written) throw badRequest(`unknown parameter ${written}: did you mean ${name}?`)
    }
  }

  /** Throws BAD_REQUEST if a JSON or form body, as sent by `curl -X GET -d`, has a filter. */
  rejectInBody(body: string): void {
    for (const [written] of entriesOfBody(body))
      if (!this.#isNoFilter(written))
        throw badRequest(`parameter ${written} is in the body, which this route does not read: put it in the query`)
  }

  *#pairsOf(search: string): Generator<readonly [written: string, value: string, isBare: boolean]> {
    for (const pair of search.split('&').map(parseQuery)) {
      const dropped = droppedNames(pair).find((written) => !this.#isNoFilter(written))
      if (dropped !== undefined)
        throw badRequest(
          `parameter ${dropped} cannot be parsed: separate parameters with &, and write ; as %3B and % as %25`,
        )
      for (const [written, value] of pair) yield [written, value, bareNames(pair).length > 0]
    }
  }

  #isNoFilter(written: string): boolean {
    const letters = normalize(written)
    return !this.#names.has(letters) && (this.#ignored.has(written) || NO_FILTERS.some((names) => names.test(letters)))
  }

  /** Returns undefined for a parameter that is no filter. */
  #nameOf(written: string, isBare: boolean): string | undefined {
    if (this.#types.has(written)) return written
    const metadata = this.#hasMetadata ? metadataNameOf(written) : undefined
    if (metadata !== undefined) return metadata
    // A timestamp or a hash without a name is a cache buster too.
    if (this.#isNoFilter(written) || (isBare && /^(?=.*\d)[\da-f.-]{1,40}$/.test(written))) return undefined
    const name = nameOf(written.replace(ARRAY_INDEX, ''), 'false', this.#names)
    if (name !== undefined) return name
    const known = [...this.#types.keys(), ...(this.#hasMetadata ? ['meta-KEY', 'meta[KEY]'] : [])]
    throw badRequest(`unknown parameter ${written}: this request takes ${known.join(', ') || 'no parameters'}`)
  }

  #valueOf(name: string, text: string): string {
    const type = this.#types.get(name)
    // Metadata has no type, and its value may be empty.
    if (type === undefined || READ_OPTIONS.has(name) || MAY_BE_EMPTY.has(name)) return text
    if (text === '')
      throw badRequest(
        `parameter ${name} is empty: give it a value${type === 'boolean' ? ' such as true' : ''}, or omit it`,
      )
    return type === 'boolean' ? String(requireBoolean(name, text)) : text
  }
}
