import { emptyOverview } from '@cluster/health'
import { expect, it } from 'vitest'
import { twoPeersFinding } from '../src/upgrade/two-peers.ts'

it.each([
  [2, 1, 'WARN'],
  [2, 0, undefined],
  [1, 1, undefined],
  [3, 1, undefined],
])(
  'upgrade-check warns only a cluster whose next removal would be refused: %i peers, %i pins',
  (count, pins, level) => {
    const peers = Array.from({ length: count }, (_, n) => emptyOverview(`peer ${n}`, ''))
    expect(twoPeersFinding({ peers, pins })?.level).toBe(level)
  },
)
