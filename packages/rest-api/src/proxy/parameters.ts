import { ClusterError, isClusterError } from '@cluster/interface'
import { parseKuboBoolean } from '../http/booleans.ts'
import { type Names, nameOf } from '../http/parameter-names.ts'
import { droppedNames, parseQuery, type Query } from '../http/query.ts'

/** The parameters of a command, as in Kubo's reference. Unknown ones are ignored, as in Kubo. */
export class Parameters {
  /** The values of `arg`. */
  readonly args: readonly string[]
  /** All other parameters, by their long names. */
  readonly query: Query
  readonly #twice = new Set<string>()
  readonly #names: Names | undefined
  #refusal: ClusterError | undefined

  /** A misspelled name, or a dry run. `check` throws it. */
  readonly mistake: ClusterError | undefined

  /**
   * `shortNames` has the long names of parameters by their short forms. `names` are those of a command that changes
   * data: other spellings of them are understood, or are a `mistake`.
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
    this.args = args
    this.query = query
    this.mistake = mistake
    this.#names = names
  }

  /** Throws if a name is misspelled, or if a parameter of a command that changes data has several values. */
  check(): void {
    this.#refusal = this.mistake
    if (this.#refusal !== undefined) throw this.#refusal
    for (const name of this.#names?.values() ?? []) this.text(name)
  }

  text(name: string): string | undefined {
    if (this.#twice.has(name)) this.refuse(name, 'is given twice, with different values')
    return this.query.get(name)
  }

  is(name: string, fallback = false): boolean {
    const text = this.text(name)
    if (text === undefined) return fallback
    return parseKuboBoolean(text) ?? this.refuse(name, `cannot be ${JSON.stringify(text)}: it is true or false`)
  }

  /** Throws if one of these parameters is set. The cluster does not support them, and the client must know that. */
  refuseAll(names: readonly string[], why: string): void {
    for (const name of names) {
      const text = this.text(name)
      if (text !== undefined && parseKuboBoolean(text) !== false) this.refuse(name, why)
    }
  }

  refuse(name: string, why: string): never {
    this.#refusal = new ClusterError('BAD_REQUEST', { why: `${name} ${why}` })
    throw this.#refusal
  }

  /** Whether an error is about a wrong parameter. */
  hasRefused(err: unknown): boolean {
    return err !== undefined && err === this.#refusal
  }
}
