import type { SeededRandom } from '@cluster/testkit'

const DAYS = 30
/** The month spans a new year. Each step of 12 hours is hours away from midnight in UTC, where a day of retention ends. */
const startOf = (random: SeededRandom): number => Date.UTC(2035, 11, random.int(10, 20), 15)

/** The first of the three machines is never off, so that its process has weeks to leak. */
export type Spare = 1 | 2
const SPARES: readonly Spare[] = [1, 2]

export interface Day {
  readonly number: number
  /** The machine that is off from morning to morning. */
  readonly off: Spare | undefined
  readonly event: 'upgrade' | 'replacement' | 'flip' | 'unmounted disk' | 'changed image' | undefined
  /** The user also runs `save` by hand, so that the last versions are not the daily ones. */
  readonly savesByDay: boolean
  readonly publishes: boolean
  readonly pinsFromNetwork: boolean
  /** An undo follows half a day after its removal: as the night's collections start, or after them. */
  readonly removal: 'final' | 'undone at night' | 'undone in the morning' | undefined
}

export interface Plan {
  /** The first morning. Its date decides where weeks and months end. */
  readonly startMs: number
  /** The machine with the slow link. */
  readonly far: number
  readonly replaced: Spare
  readonly days: readonly Day[]
}

const REMOVALS = ['undone in the morning', 'undone at night', 'undone in the morning', 'final'] as const

/** Every seed has every kind of day. The upgrade comes early, so that most days test this release. */
export function planOf(random: SeededRandom): Plan {
  const upgrade = random.int(3, 4)
  const numbers = Array.from({ length: DAYS }, (_, index) => index + 1)
  const events = new Map<number, Day['event']>([[upgrade, 'upgrade']])
  for (const event of ['replacement', 'flip', 'unmounted disk', 'changed image'] as const)
    events.set(random.pick(numbers.filter((day) => day > upgrade + 1 && day < DAYS - 1 && !events.has(day))), event)
  const everyFewDays = (first: number) => {
    const days: number[] = []
    for (let day = first; day < DAYS; day += random.int(2, 4)) days.push(day)
    return days
  }
  const [publishing, pinning, removing] = [everyFewDays(1), everyFewDays(1), everyFewDays(2)]
  const saving = everyFewDays(upgrade + 1).filter((_, index) => index % 3 === 1)
  const days = numbers.map((number): Day => {
    const event = events.get(number)
    const needsAll = event === 'upgrade' || event === 'replacement'
    return {
      number,
      event,
      off: needsAll || random.chance(0.1) ? undefined : random.pick(SPARES),
      savesByDay: saving.includes(number),
      publishes: publishing.includes(number),
      pinsFromNetwork: pinning.includes(number),
      removal: removing.includes(number) ? REMOVALS[removing.indexOf(number) % REMOVALS.length] : undefined,
    }
  })
  return { startMs: startOf(random), far: random.int(0, 2), replaced: random.pick(SPARES), days }
}
