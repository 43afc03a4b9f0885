import { escapeForTerminal } from '@cluster/interface'

export { escapeForTerminal }

/** Like `escapeForTerminal`, but keeps line breaks, since errors from Go peers can span several lines. */
export const escapeError = (text: string): string => text.split('\n').map(escapeForTerminal).join('\n')

/** Applies `escapeForTerminal` to every string in a value, recursively. */
export const escapeStrings = <T>(value: T): T => escapeDeep('', value) as T // the shape is unchanged

function escapeDeep(key: unknown, value: unknown): unknown {
  if (typeof value === 'string') return key === 'error' ? escapeError(value) : escapeForTerminal(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item) => escapeDeep('', item))
  if (value instanceof Map)
    return new Map([...value].map(([name, item]) => [escapeDeep('', name), escapeDeep('', item)]))
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, escapeDeep(name, item)]))
}
