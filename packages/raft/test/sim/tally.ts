/** Counters for the progress of a simulation. */
export const progressCounters = [
  'steps',
  'committed',
  'acknowledged',
  'reads',
  'terms',
  'configurations',
  'snapshots',
  'replacements',
  'spreadings',
  'resignations',
] as const

/** Counters for the injected faults. */
export const faults = [
  'crashes',
  'lostDisks',
  'oldDisks',
  'hungDisks',
  'tornSnapshots',
  'removals',
  'takenBack',
  'returns',
  'moves',
  'foreignMessages',
  'staleMessages',
] as const

export type Counted = (typeof progressCounters)[number] | (typeof faults)[number]
export type Counts = Record<Counted, number>

const all: readonly Counted[] = [...progressCounters, ...faults]

export function countsOf(count: (counted: Counted) => number): Counts {
  const counts: Partial<Counts> = {}
  for (const counted of all) counts[counted] = count(counted)
  return counts as Counts
}
