import { rm } from 'node:fs/promises'
import { kuboMissing, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { labObstacle } from '../lab/namespace.ts'
import { runMonth } from '../month/month.ts'
import { LAST_RELEASE } from '../src/releases.ts'
import { inHistory } from '../src/upgrades.ts'

const options = { ...inHistory(LAST_RELEASE), timeout: 1_800_000 }

describe('a month of ordinary use', skipFor((await labObstacle()) ?? (await kuboMissing())), () => {
  it.for([
    { mutant: 'collects-leaves', why: /is not whole on|lost blocks/ },
    { mutant: 'leaks', why: /the end: memory leak.*disk leak/s },
  ])('catches the mutant $mutant', options, async ({ mutant, why }) => {
    const fault = await runMonth({ seed: 1, mutant, log: () => {} })
    expect(fault?.why, `logs in ${fault?.logs}`).toMatch(why)
    if (fault !== undefined) await rm(fault.logs, { recursive: true })
  })
})
