import { skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { monthObstacle, runMonth } from '../month/month.ts'
import { LAST_RELEASE } from '../src/releases.ts'
import { inHistory } from '../src/upgrades.ts'

const options = { ...inHistory(LAST_RELEASE), timeout: 3_600_000 }

describe('a month of ordinary use', skipFor(await monthObstacle()), () => {
  it.for([1, 2, 3])(
    'restores everything, leaks nothing, and has a truthful `health`, with seed %i',
    options,
    async (seed) => {
      expect(await runMonth({ seed, log: () => {} })).toBeUndefined()
    },
  )
})
