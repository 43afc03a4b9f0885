import { kuboMissing, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { labObstacle } from '../lab/namespace.ts'
import { runMonth } from '../month/month.ts'
import { LAST_RELEASE } from '../src/releases.ts'
import { inHistory } from '../src/upgrades.ts'

const options = { ...inHistory(LAST_RELEASE), timeout: 1_800_000 }

describe('a month of ordinary use', skipFor((await labObstacle()) ?? (await kuboMissing())), () => {
  it.for([1, 2, 3])(
    'loses nothing, leaks nothing, and has a truthful `health`, with seed %i',
    options,
    async (seed) => {
      expect(await runMonth({ seed, log: () => {} })).toBeUndefined()
    },
  )
})
