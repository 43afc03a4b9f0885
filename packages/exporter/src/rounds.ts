/** As many small blocks as a peer reads from another in one round trip. */
export const READS_PER_ROUND = 32
/** A round looks this far for steps, past the results that wait for their turn. */
const LOOKAHEAD = 1_024
/** With more than this on the stack, only the step whose turn it is may add further steps. */
const AHEAD_BYTES_MAX = 16 << 20
const STACK_BYTES_MAX = 128 << 20

/** `read` fetches `reads` blocks, and returns a function that decodes them into the items that replace the step. */
interface Step<T> {
  readonly reads: number
  read(): Promise<() => Promise<readonly Item<T>[]>>
}

/** `bytes` approximates the memory of the item. */
export type Item<T> = { readonly bytes: number } & (Step<T> | { readonly result: T })

const bytesOf = <T>(items: readonly Item<T>[]): number => items.reduce((sum, { bytes }) => sum + bytes, 0)

function nextRound<T>(stack: Item<T>[]): Item<T>[] {
  const round: Item<T>[] = []
  for (let reads = 0; reads < READS_PER_ROUND && round.length < LOOKAHEAD;) {
    const item = stack.pop()
    if (item === undefined) break
    round.push(item)
    if ('read' in item) reads += item.reads
  }
  return round
}

/**
 * Yields the results of a tree of steps in depth-first order. Each round takes the next steps at whatever depth, so
 * unlike in a `DepthFirstWalk`, many small directories do not cost a round trip each.
 */
export async function* inRounds<T>(root: Item<T>): AsyncGenerator<readonly T[]> {
  const stack = [root]
  let bytes = root.bytes
  while (stack.length > 0) {
    const round = nextRound(stack)
    const decoders = await Promise.all(round.map((item) => ('read' in item ? item.read() : undefined)))
    const replaced: (readonly Item<T>[])[] = []
    for (const [i, item] of round.entries()) {
      const items = (await decoders[i]?.()) ?? [item]
      const growth = bytesOf(items) - item.bytes
      const mustWait = i > 0 && growth > 0 && bytes > AHEAD_BYTES_MAX
      replaced.push(mustWait ? [item] : items)
      if (!mustWait) bytes += growth
    }
    if (bytes > STACK_BYTES_MAX) throw new Error('too many entries wait to be listed: list a subdirectory')
    for (const item of replaced.flat().reverse()) stack.push(item)
    const done = stack.splice(stack.findLastIndex((item) => 'read' in item) + 1).reverse()
    bytes -= bytesOf(done)
    if (done.length > 0) yield done.flatMap((item) => ('result' in item ? [item.result] : []))
  }
}
