/** The value of a key, or undefined while it is absent. */
export type Value = string | undefined

/** One request of a client for one key. */
export interface Call {
  readonly label: string
  readonly startedAt: number
  /** Infinity if the outcome is unknown: the call may take effect at any later time, or never. */
  readonly endedAt: number
  /** Whether the reply is right if the key has this value. */
  readonly admits: (value: Value) => boolean
  /** What the call writes, if anything. */
  readonly writes?: { readonly value: Value } | undefined
}

/**
 * Whether the calls of a key that starts out absent can be put in one order, in which each takes effect once between its
 * start and its end. This is Wing and Gong's search, which skips the states that it has already left.
 */
export function isLinearizable(calls: readonly Call[]): boolean {
  const failed = new Set<string>()
  const canContinue = (left: readonly number[], value: Value): boolean => {
    const firstEnd = Math.min(...left.map((i) => calls[i]?.endedAt ?? Infinity))
    if (firstEnd === Infinity) return true
    const state = JSON.stringify([left, value])
    if (failed.has(state)) return false
    failed.add(state)
    return left.some((i) => {
      const call = calls[i]
      if (call === undefined || call.startedAt > firstEnd || !call.admits(value)) return false
      const others = left.filter((other) => other !== i)
      return canContinue(others, call.writes ? call.writes.value : value)
    })
  }
  return canContinue([...calls.keys()], undefined)
}
