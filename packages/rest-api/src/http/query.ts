/** A decoded query. If a name is repeated, the first value counts. */
export type Query = ReadonlyMap<string, string>

const EMPTY: Query = new Map()

/** Decodes percent escapes. Bytes that are no UTF-8 become U+FFFD. Undefined if an escape is not complete. */
export const decodePercent = (text: string): string | undefined => {
  if (!text.includes('%')) return text
  try {
    return decodeURIComponent(text)
  } catch {
    if (/%(?![0-9a-fA-F]{2})/.test(text)) return undefined
    const bytes = [...new TextEncoder().encode(text)]
    const out: number[] = []
    for (let i = 0; i < bytes.length; i++) {
      const byte = bytes[i] ?? 0
      if (byte !== 0x25) out.push(byte)
      else {
        out.push(Number.parseInt(String.fromCharCode(bytes[i + 1] ?? 0, bytes[i + 2] ?? 0), 16))
        i += 2
      }
    }
    return new TextDecoder().decode(Uint8Array.from(out))
  }
}

/** What the map of a query does not show. */
const oddities = new WeakMap<Query, Record<'repeated' | 'bare' | 'dropped', Set<string>>>()

const odditiesOf = (query: Query) => {
  const known = oddities.get(query) ?? { repeated: new Set(), bare: new Set(), dropped: new Set() }
  oddities.set(query, known)
  return known
}

/** The names that have several values, of which only the first one is in the query. */
export const repeatedNames = (query: Query): readonly string[] => [...(oddities.get(query)?.repeated ?? [])]

/** The names without `=`. Their value is empty. */
export const bareNames = (query: Query): readonly string[] => [...(oddities.get(query)?.bare ?? [])]

/** The names in the pairs that are ignored. */
export const droppedNames = (query: Query): readonly string[] => [...(oddities.get(query)?.dropped ?? [])]

/** A copy to change. It has the repeated, bare and dropped names of the original. */
export function copyOf(query: Query): Map<string, string> {
  const copy = new Map(query)
  const known = oddities.get(query)
  if (known !== undefined) oddities.set(copy, known)
  return copy
}

/** Ignores pairs that cannot be decoded, and pairs with a semicolon, as Go does. */
export const parseQuery = (text: string): Query => {
  if (text === '') return EMPTY
  const query = new Map<string, string>()
  for (const pair of text.split('&')) {
    if (pair === '') continue
    const end = pair.indexOf('=')
    const decode = (part: string) => decodePercent(part.replaceAll('+', ' '))
    const name = decode(end < 0 ? pair : pair.slice(0, end))
    const value = end < 0 ? '' : decode(pair.slice(end + 1))
    if (name === undefined || value === undefined || pair.includes(';')) {
      for (const part of pair.split(';')) odditiesOf(query).dropped.add(part.split('=', 1)[0] ?? '')
      continue
    }
    if (end < 0) odditiesOf(query).bare.add(name)
    if (!query.has(name)) query.set(name, value)
    else if (query.get(name) !== value) odditiesOf(query).repeated.add(name)
  }
  return query
}
