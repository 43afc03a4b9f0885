import { LAST_RELEASE, skipFor } from '@cluster/testkit'
import { describe, expect, inject, it } from 'vitest'
import { monthObstacle, runMonth } from '../month/month.ts'
import { inHistory } from '../src/upgrades.ts'

const options = { ...inHistory(LAST_RELEASE), timeout: 3_600_000 }
const seed = inject('seed')

describe('a month of ordinary use', skipFor(await monthObstacle()), () => {
  it(`restores everything, leaks nothing, and has a truthful \`health\`, with TEST_SEED=${seed}`, options, async () => {
    expect(await runMonth({ seed, log: () => {} })).toBeUndefined()
  })
})
