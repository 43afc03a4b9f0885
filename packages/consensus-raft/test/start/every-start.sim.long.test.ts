import { it } from 'vitest'
import { ALL_CASES, checkCase, titleOf } from './start-cases.ts'

it.each(ALL_CASES.map((peers) => [titleOf(peers), peers] as const))('three peers keep their pins: %s', (_, peers) =>
  checkCase(peers),
)
