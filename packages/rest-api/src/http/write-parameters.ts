import { ClusterError, isObject } from '@cluster/interface'
import { DRY_RUN, LOCAL } from '../contract/parameters.ts'
import type { Parameter } from '../contract/route.ts'
import { requireBoolean } from './booleans.ts'
import { type Names, nameOf, namesOf, withPlainNames } from './parameter-names.ts'
import { bareNames, copyOf, droppedNames, parseQuery, type Query } from './query.ts'

/** An empty value means the default, as in Go, except where the default changes more: `dry-run=$UNSET`. */
const NEEDS_VALUE: ReadonlySet<Parameter> = new Set([DRY_RUN, LOCAL])
/** These only shape the answer or have no effect, so Go's reading of a name without a value does no harm. */
const HARMLESS: ReadonlySet<string> = new Set(['progress', 'stream-channels', 'hidden', 'recursive'])

const bad = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

/** The parameters of one route that changes data. No mistake in them is ignored. */
export class WriteParameters {
  readonly #names: Names
  readonly #booleans: ReadonlyMap<string, Parameter>

  constructor(parameters: readonly Parameter[]) {
    this.#names = namesOf(parameters.map(({ name }) => name))
    this.#booleans = new Map(parameters.filter(({ type }) => type === 'boolean').map((one) => [one.name, one]))
  }

  /**
   * Returns the query with the documented names, and with `true` or `false` for each boolean. Throws BAD_REQUEST for a
   * misspelled name, a value that is not a boolean, conflicting values, and a dry run that the route does not have.
   */
  read(query: Query): Query {
    for (const written of droppedNames(query)) {
      const name = nameOf(written, 'true', this.#names)
      if (name !== undefined && this.#booleans.has(name))
        throw bad(`parameter ${written} is next to a semicolon or a bad escape: separate parameters with &`)
    }
    const plain = withPlainNames(query, this.#names)
    if (this.#booleans.size === 0) return plain
    const checked = copyOf(plain)
    const bare = bareNames(query)
    for (const [written, text] of query) {
      const parameter = this.#booleans.get(nameOf(written, text, this.#names) ?? '')
      if (parameter === undefined) continue
      const { name } = parameter
      if (text !== '') checked.set(name, String(requireBoolean(name, text)))
      else if (NEEDS_VALUE.has(parameter) || (bare.includes(written) && !HARMLESS.has(name)))
        throw bad(`parameter ${name} invalid: it has no value: write ${name}=true or ${name}=false`)
    }
    return checked
  }

  /** For routes that take no body. Throws BAD_REQUEST if a JSON object or a form, as from `curl -d`, has a parameter. */
  refuseInBody(body: string): void {
    for (const [written, value] of entriesOf(body)) {
      const name = nameOf(written, typeof value === 'string' ? value : JSON.stringify(value), this.#names)
      if (this.#booleans.has(name ?? ''))
        throw bad(`parameter ${written} is in the body, which this route does not read: put it in the query`)
    }
  }
}

function entriesOf(body: string): Iterable<readonly [string, unknown]> {
  try {
    const json: unknown = JSON.parse(body)
    return isObject(json) ? Object.entries(json) : []
  } catch {
    // Not JSON, so it may be a form.
    return parseQuery(body.trim())
  }
}
