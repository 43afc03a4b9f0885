import type { SeededRandom } from '@cluster/testkit'

const DAYS = 30

/** The first of the three machines is never off, so that its process has weeks to leak. */
export type Spare = 1 | 2
const SPARES: readonly Spare[] = [1, 2]

export interface Day {
  readonly number: number
  /** The machine that is off from morning to morning. */
  readonly off: Spare | undefined
  readonly event: 'upgrade' | 'replacement' | 'flip' | undefined
  readonly publishes: boolean
  readonly pinsFromNetwork: boolean
  /** An undo follows half a day after its removal: as the night's collections start, or after them. */
  readonly removal: 'final' | 'undone at night' | 'undone in the morning' | undefined
}

export interface Plan {
  /** The machine with the slow link. */
  readonly far: number
  readonly replaced: Spare
  readonly days: readonly Day[]
}

const REMOVALS = ['undone in the morning', 'undone at night', 'undone in the morning', 'final'] as const

/** Every seed has every kind of day. The upgrade comes early, so that most days test this release. */
export function planOf(random: SeededRandom): Plan {
  const upgrade = random.int(4, 7)
  const replacement = random.int(upgrade + 2, DAYS - 2)
  const numbers = Array.from({ length: DAYS }, (_, index) => index + 1)
  const flip = random.pick(numbers.filter((day) => day > upgrade && day < DAYS - 1 && day !== replacement))
  const events = new Map<number, Day['event']>([
    [upgrade, 'upgrade'],
    [replacement, 'replacement'],
    [flip, 'flip'],
  ])
  const everyFewDays = (first: number) => {
    const days: number[] = []
    for (let day = first; day < DAYS; day += random.int(2, 4)) days.push(day)
    return days
  }
  const [publishing, pinning, removing] = [everyFewDays(1), everyFewDays(1), everyFewDays(2)]
  const days = numbers.map((number): Day => {
    const event = events.get(number)
    const needsAll = event === 'upgrade' || event === 'replacement'
    return {
      number,
      event,
      off: needsAll || random.chance(0.1) ? undefined : random.pick(SPARES),
      publishes: publishing.includes(number),
      pinsFromNetwork: pinning.includes(number),
      removal: removing.includes(number) ? REMOVALS[removing.indexOf(number) % REMOVALS.length] : undefined,
    }
  })
  return { far: random.int(0, 2), replaced: random.pick(SPARES), days }
}
