import { rm } from 'node:fs/promises'
import { kuboMissing, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { runSoak } from '../soak/soak.ts'

describe('the soak', { ...skipFor(await kuboMissing()), timeout: 900_000 }, () => {
  it.for([
    { mutant: 'collects-trash', fault: /was deleted \d+ ms before its deadline/ },
    { mutant: 'empty-lease', fault: /is running, but block \w+ is missing/ },
    { mutant: 'keeps-interrupted', fault: /that no pin needs, including [1-9]\d* lease nodes/ },
  ])('catches the mutant $mutant', async ({ mutant, fault }) => {
    const { faults, logs } = await runSoak({ ms: 1_000, seed: 2, kind: 'mixed', mutant, log: () => {} })
    expect(faults.map(({ why }) => why).join('\n'), `logs in ${logs}`).toMatch(fault)
    if (logs !== undefined) await rm(logs, { recursive: true })
  })
})
