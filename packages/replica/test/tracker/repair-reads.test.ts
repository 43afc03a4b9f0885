import type { ReadPass } from '@cluster/interface'
import { TRUST_WINDOW_MS } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { RepairReads } from '../../src/tracker/repair-reads.ts'

/** Two versions whose first repair has failed. */
async function damaged() {
  const clock = new VirtualClock()
  const reads = new RepairReads(clock)
  const passes: ReadPass[] = []
  /** Returns the numbers of the passes with which an attempt has read. */
  async function attempt(cid: string, bad: number) {
    const used: number[] = []
    await reads.run(cid, async (pass) => {
      used.push(passes.includes(pass) ? passes.indexOf(pass) : passes.push(pass) - 1)
      return { blocks: 0, bytes: 0, repaired: 0, bad, why: '' }
    })
    return used
  }
  for (const cid of ['v1', 'v2']) reads.report(cid)
  expect([await attempt('v1', 1), await attempt('v2', 1)]).toEqual([[0], [0]])
  return { clock, reads, attempt }
}

it('keeps the pass for retries, as long as blocks are trusted', async () => {
  const { clock, attempt } = await damaged()
  expect(await attempt('v1', 1)).toEqual([0])
  await clock.advance(TRUST_WINDOW_MS)
  expect([await attempt('v1', 1), await attempt('v2', 1)]).toEqual([[1], [1]])
})

it('confirms a late repair with a new pass, which all versions share', async () => {
  const { attempt } = await damaged()
  expect([await attempt('v1', 0), await attempt('v2', 0)]).toEqual([[0, 1], [1]])
})

it('begins one new pass if the damage is reported again', async () => {
  const { reads, attempt } = await damaged()
  reads.report('v1')
  expect(await attempt('v1', 1)).toEqual([1])
  reads.report('v2')
  expect(await attempt('v2', 1)).toEqual([1])
})
