import { closestMatch } from '@cluster/cli'
import { PinType, pinNamesOf } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'

const PINS_MAX = 1_000
const TIMEOUT_MS = 2_000
/** Comparing two names takes time in proportion to the product of their lengths. */
const LENGTH_MAX = 100

/**
 * Returns the name of a pin, or one of `formerNames`, that one of `typed` misspells, if a short search finds one. In a
 * large pinset it searches for both halves of the last candidate, since a single typo leaves one of them intact.
 */
export async function similarName(
  client: Pick<RestClient, 'allocations'>,
  typed: readonly string[],
  formerNames: readonly string[] = [],
): Promise<string | undefined> {
  const words = typed.filter(({ length }) => length <= LENGTH_MAX)
  const letters = [...(words.at(-1) ?? '')]
  if (letters.length === 0) return undefined
  const halves = [letters.slice(0, letters.length >> 1), letters.slice(letters.length >> 1)].map((half) =>
    half.join(''),
  )
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const names = new Set(formerNames.filter((name) => name !== '' && !typed.includes(name)))
  const read = async (search?: string): Promise<number> => {
    let count = 0
    for await (const pin of client.allocations(PinType.data | PinType.meta, { search, limit: PINS_MAX, signal })) {
      for (const name of pinNamesOf(pin)) if (name !== '' && !typed.includes(name)) names.add(name)
      if (++count === PINS_MAX) break
    }
    return count
  }
  try {
    if ((await read()) === PINS_MAX) for (const half of halves) if (half !== '') await read(half)
  } catch (err) {
    // The names so far will do: a suggestion must not replace the error that it belongs to.
    if (!(err instanceof RestError)) throw err
  }
  const editsMax = ({ length }: string) => (length < 4 ? 1 : Math.min(Math.max(2, Math.floor(length / 3)), 4))
  return words.map((word) => closestMatch(word, names, editsMax(word))).find((name) => name !== undefined)
}
