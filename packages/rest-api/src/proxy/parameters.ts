import { ClusterError, isClusterError } from '@cluster/interface'
import { parseKuboBoolean } from '../http/booleans.ts'
import type { ListParameters } from '../http/list-parameters.ts'
import { type Names, nameOf } from '../http/parameter-names.ts'
import { droppedNames, parseQuery, type Query } from '../http/query.ts'

/** The parameters of a Kubo command. Unknown ones are ignored, as in Kubo. */
export class Parameters {
  /** The values of `arg`. */
  readonly args: readonly string[]
  /** All other parameters, by their long names. */
  readonly query: Query
  readonly #search: string
  readonly #twice = new Set<string>()
  readonly #names: Names | undefined
  #rejection: ClusterError | undefined

  /** The error for a misspelled name or an unsupported dry run. Thrown by `check`. */
  readonly mistake: ClusterError | undefined

  /**
   * `shortNames` maps short parameter names to long ones. `names` lists the parameters of a command that writes. Known
   * aliases of those names are accepted, and likely typos are recorded in `mistake`.
   */
  constructor(search: string, shortNames: ReadonlyMap<string, string> = new Map(), names?: Names) {
    const args: string[] = []
    const query = new Map<string, string>()
    let mistake: ClusterError | undefined
    const longName = (written: string, value: string): string => {
      try {
        return shortNames.get(written) ?? (names && nameOf(written, value, names)) ?? written
      } catch (err) {
        if (!isClusterError(err, 'BAD_REQUEST')) throw err
        mistake ??= err
        return written
      }
    }
    for (const written of droppedNames(parseQuery(search))) longName(written, 'true')
    for (const [written, value] of search.split('&').flatMap((pair) => [...parseQuery(pair)])) {
      const name = longName(written, value)
      if (name === 'arg') args.push(value)
      else if ((query.get(name) ?? value) !== value) this.#twice.add(name)
      else query.set(name, value)
    }
    this.#search = search
    this.args = args
    this.query = query
    this.mistake = mistake
    this.#names = names
  }

  /** Throws if a name is misspelled, or if a parameter of a write command has conflicting values. */
  check(): void {
    this.#rejection = this.mistake
    if (this.#rejection !== undefined) throw this.#rejection
    for (const name of this.#names?.values() ?? []) this.text(name)
  }

  /** Throws if a parameter of a list may be a filter that would be ignored. */
  checkFilters(filters: ListParameters): void {
    try {
      // The JavaScript client sends its option `paths` too, even if it is an empty list.
      filters.checkNames(this.#search.replace(/(^|&)paths=(?=&|$)/, ''))
    } catch (err) {
      if (isClusterError(err)) this.#rejection = err
      throw err
    }
  }

  text(name: string): string | undefined {
    if (this.#twice.has(name)) this.reject(name, 'is given twice, with different values')
    return this.query.get(name)
  }

  is(name: string, fallback = false): boolean {
    const text = this.text(name)
    if (text === undefined) return fallback
    return parseKuboBoolean(text) ?? this.reject(name, `cannot be ${JSON.stringify(text)}: must be true or false`)
  }

  /** Throws if any of these unsupported parameters is set, rather than silently ignoring it. */
  rejectAll(names: readonly string[], why: string): void {
    for (const name of names) {
      const text = this.text(name)
      if (text !== undefined && parseKuboBoolean(text) !== false) this.reject(name, why)
    }
  }

  reject(name: string, why: string): never {
    this.#rejection = new ClusterError('BAD_REQUEST', { why: `${name} ${why}` })
    throw this.#rejection
  }

  /** Whether `err` is the error that this object threw for an invalid parameter. */
  hasRejected(err: unknown): boolean {
    return err !== undefined && err === this.#rejection
  }
}
