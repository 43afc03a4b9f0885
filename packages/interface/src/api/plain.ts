/**
 * The plain form of a value, in which peers send it to each other: JSON with the names and types of its properties, and
 * a BigInt as a string. Unlike a response, it is read strictly, except that unknown properties are ignored.
 */
export interface Plain<T, Decoded = T> {
  write(value: T): unknown
  /** Throws TypeError. */
  read(json: unknown): Decoded
}

/** The form of a value that JSON holds as it is. */
export const checked = <T>(expected: string, test: (json: unknown) => boolean): Plain<T> => ({
  write: (value) => value,
  read(json) {
    if (!test(json)) throw new TypeError(`expected ${expected}, not ${JSON.stringify(json)?.slice(0, 100)}`)
    // The test has established the type.
    return json as T
  },
})

export const BOOLEAN = checked<boolean>('true or false', (json) => typeof json === 'boolean')
export const NUMBER = checked<number>('a number', Number.isFinite)
export const STRING = checked<string>('a string', (json) => typeof json === 'string')
export const LIST = checked<readonly unknown[]>('a list', Array.isArray)
/** Unix milliseconds that a `Date` can hold. */
export const MILLIS = checked<number>('a time', (json) => typeof json === 'number' && Math.abs(json) <= 8e15)

const DIGITS = checked<string>(
  'an integer in a string',
  (json) => typeof json === 'string' && /^-?\d{1,20}$/.test(json),
)
export const BIGINT: Plain<bigint> = { write: String, read: (json) => BigInt(DIGITS.read(json)) }

const lacking = (): never => {
  throw new TypeError('this schema has no plain form: give it one with `withPlain`')
}
export const NONE: Plain<unknown, never> = { write: lacking, read: lacking }
