/** Only nodes whose priority is a multiple of this can be the target of a skip link. */
export const STRIDE_MIN = 4
const FAN_OUT = 8
const LINKS_PER_LEVEL_MAX = 256

/**
 * The priorities of the older nodes that a new node links besides the heads, so that a first sync can fetch many parts
 * of the history at once (docs/internals/crdt.md#skip-links). `previous` is the priority of this replica's previous node: what
 * others have written since may have no such links.
 */
export function skipTargets(previous: number, priority: number): readonly number[] {
  const targets = new Set<number>()
  for (let stride = STRIDE_MIN; stride * FAN_OUT <= priority; stride *= FAN_OUT) {
    const span = stride * FAN_OUT
    const from = previous - (previous % span)
    if (priority - from < span || (priority - from) / stride > LINKS_PER_LEVEL_MAX) continue
    for (let target = from || stride; target < priority; target += stride) targets.add(target)
  }
  return [...targets]
}
