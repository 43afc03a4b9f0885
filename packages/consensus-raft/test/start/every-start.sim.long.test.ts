import { SeededRandom } from '@cluster/testkit'
import { inject, it } from 'vitest'
import { ALL_CASES, checkCase, titleOf } from './start-cases.ts'

/** All cases take three minutes, so a run takes one of this many shares. The seed chooses which. */
const SHARES = Number(process.env.START_SHARES ?? 4)

// Taking every fourth case would give the last peer the same few disks and flags throughout a run.
const random = new SeededRandom(1)
const cases = ALL_CASES.filter(() => random.int(0, SHARES - 1) === inject('seed') % SHARES)

it.each(cases.map((peers) => [titleOf(peers), peers] as const))('three peers keep their pins: %s', (_, peers) =>
  checkCase(peers),
)
