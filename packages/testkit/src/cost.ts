import { errorText } from '@cluster/interface'
import { varint } from 'multiformats'

/** For the inputs of the tests, a linear parser needs at most a tenth of this, and a quadratic one many times as much. */
const CPU_SECONDS_MAX = 5

/** Repeats `unit` to about `length` characters. */
export const filled = (length: number, unit: string): string => unit.repeat(Math.floor(length / unit.length))

/** Nests `open` and `close` around `inner`, to about `length` characters. */
export function nested(length: number, open: string, close: string, inner = ''): string {
  const depth = Math.floor(length / (open.length + close.length))
  return open.repeat(depth) + inner + close.repeat(depth)
}

/** Joins distinct items, such as keys, to at most `length` characters. */
export function distinct(length: number, item: (id: string) => string, separator = ''): string {
  const items: string[] = []
  for (let size = 0; ;) {
    const next = item(items.length.toString(36))
    size += next.length + separator.length
    if (size > length) return items.join(separator)
    items.push(next)
  }
}

/** Combining marks in the wrong order, which Unicode normalization has to sort. */
export const unsortedMarks = (length: number): string =>
  `a${filled(length / 2, '\u0301')}${filled(length / 2, '\u0323')}`

/** The bytes of a CIDv0 with a digest of `size` bytes. Its text would be in base58. */
export const longCidV0 = (size: number): Uint8Array<ArrayBuffer> =>
  Buffer.concat([
    Buffer.of(0x12),
    varint.encodeTo(size, new Uint8Array(varint.encodingLength(size))),
    Buffer.alloc(size, 7),
  ])

/** What a parser must do with an input: return, or throw an error whose message matches. */
export type Outcome = 'read' | RegExp

/** A row for `test.each(rows)('%s', checkCost)`. */
export type CostCase = readonly [name: string, parse: () => unknown, outcome: Outcome]

/**
 * Throws unless a parser has the outcome within the bound. That is in CPU time of this thread, which other work on the
 * machine does not add to. The outcome shows that the input has reached the code that it is meant for.
 */
export async function checkCost(...[name, parse, outcome]: CostCase): Promise<void> {
  const before = process.threadCpuUsage()
  let failure: { readonly cause: unknown } | undefined
  try {
    await parse()
  } catch (cause) {
    failure = { cause }
  }
  const { user, system } = process.threadCpuUsage(before)
  const seconds = (user + system) / 1e6
  if (seconds > CPU_SECONDS_MAX) throw new Error(`${name} took ${seconds.toFixed(1)} s of CPU time`)
  const message = failure && errorText(failure.cause)
  if (message === undefined ? outcome !== 'read' : outcome === 'read' || !outcome.test(message))
    throw new Error(`${name}: expected ${outcome}, but got ${message?.slice(0, 300) ?? 'a result'}`)
}
