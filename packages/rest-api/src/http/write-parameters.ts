import { badRequest } from '@cluster/interface'
import type { Parameter } from '@cluster/interface/api'
import { DRY_RUN, LOCAL } from '@cluster/interface/api'
import { requireBoolean } from './booleans.ts'
import { entriesOfBody, type Names, nameOf, namesOf, withCanonicalNames } from './parameter-names.ts'
import { bareNames, copyOf, droppedNames, type Query } from './query.ts'

/**
 * Boolean parameters that must not be empty. An empty value normally selects the default, as in Go, but the default of
 * these parameters is the more destructive choice. For example, `dry-run=$VAR` would apply the change if the shell
 * variable were unset.
 */
const NEEDS_VALUE: ReadonlySet<Parameter> = new Set([DRY_RUN, LOCAL])
/**
 * Boolean parameters that are ignored if they lack a value, as in Go. That is safe, because they affect at most the
 * response format.
 */
const HARMLESS: ReadonlySet<string> = new Set(['progress', 'stream-channels', 'hidden', 'recursive'])

/** Strictly validates the parameters of one route that changes data. */
export class WriteParameters {
  readonly #names: Names
  readonly #booleans: ReadonlyMap<string, Parameter>

  constructor(parameters: readonly Parameter[]) {
    this.#names = namesOf(parameters.map(({ name }) => name))
    this.#booleans = new Map(
      parameters.filter(({ type }) => type === 'boolean').map((parameter) => [parameter.name, parameter]),
    )
  }

  /**
   * Returns the query with canonical names, and with `true` or `false` for each boolean. Throws BAD_REQUEST for a
   * misspelled name, an invalid boolean, conflicting values, or a dry run that the route does not support.
   */
  read(query: Query): Query {
    for (const written of droppedNames(query)) {
      const name = nameOf(written, 'true', this.#names)
      if (name !== undefined && this.#booleans.has(name))
        throw badRequest(
          `parameter ${written} cannot be parsed because of a semicolon or an invalid percent escape: separate parameters with &`,
        )
    }
    const canonical = withCanonicalNames(query, this.#names)
    if (this.#booleans.size === 0) return canonical
    const checked = copyOf(canonical)
    const bare = bareNames(query)
    for (const [written, text] of query) {
      const parameter = this.#booleans.get(nameOf(written, text, this.#names) ?? '')
      if (parameter === undefined) continue
      const { name } = parameter
      if (text !== '') checked.set(name, String(requireBoolean(name, text)))
      else if (NEEDS_VALUE.has(parameter) || (bare.includes(written) && !HARMLESS.has(name)))
        throw badRequest(`parameter ${name} invalid: it has no value: write ${name}=true or ${name}=false`)
    }
    return checked
  }

  /**
   * Throws BAD_REQUEST if a JSON or form body, as sent by `curl -d`, contains a parameter of the route. Used on routes
   * that do not read their body, where the parameter would be silently ignored.
   */
  rejectInBody(body: string): void {
    for (const [written, value] of entriesOfBody(body)) {
      const name = nameOf(written, typeof value === 'string' ? value : JSON.stringify(value), this.#names)
      if (this.#booleans.has(name ?? ''))
        throw badRequest(`parameter ${written} is in the body, which this route does not read: put it in the query`)
    }
  }
}
