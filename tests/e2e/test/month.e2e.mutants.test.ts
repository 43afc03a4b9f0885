import { rm } from 'node:fs/promises'
import { skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { monthObstacle, runMonth } from '../month/month.ts'
import { LAST_RELEASE } from '../src/releases.ts'
import { inHistory } from '../src/upgrades.ts'

const options = { ...inHistory(LAST_RELEASE), timeout: 3_600_000 }

describe('a month of ordinary use', skipFor(await monthObstacle()), () => {
  it.for([
    { mutant: 'malformed-root', why: /day \d: malformed root: disk.img/ },
    { mutant: 'serves-any-account', why: /day \d: privacy leak: another account has read/ },
    { mutant: 'collects-leaves', why: /is not whole on|lost blocks/ },
    { mutant: 'leaks', why: /the end: memory leak.*disk leak/s },
  ])('catches the mutant $mutant', options, async ({ mutant, why }) => {
    const fault = await runMonth({ seed: 1, mutant, log: () => {} })
    expect(fault?.why, `logs in ${fault?.logs}`).toMatch(why)
    if (fault !== undefined) await rm(fault.logs, { recursive: true })
  })
})
