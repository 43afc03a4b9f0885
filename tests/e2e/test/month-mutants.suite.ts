import { rm } from 'node:fs/promises'
import { LAST_RELEASE, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { monthObstacle, runMonth } from '../month/month.ts'
import { inHistory } from '../src/upgrades.ts'

const options = { ...inHistory(LAST_RELEASE), timeout: 3_600_000 }

/** Runs a month for each mutant, until its first fault, which must match `why`. */
export async function monthMutantsSuite(cases: readonly { mutant: string; why: RegExp }[]): Promise<void> {
  describe('a month of ordinary use', skipFor(await monthObstacle()), () => {
    it.for(cases)('catches the mutant $mutant', options, async ({ mutant, why }) => {
      const fault = await runMonth({ seed: 1, mutant, log: () => {} })
      expect(fault?.why, `logs in ${fault?.logs}`).toMatch(why)
      if (fault !== undefined) await rm(fault.logs, { recursive: true })
    })
  })
}
