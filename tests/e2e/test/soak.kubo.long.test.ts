import { kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { faultText } from '../soak/explain.ts'
import { PossibleStates } from '../soak/possible-states.ts'
import { runSoak } from '../soak/soak.ts'

it('keeps all acknowledged content and frees the rest, under uploads, collections and kills; `pnpm soak` runs for longer', {
  ...skipFor(await kuboMissing()),
  timeout: 900_000,
}, async () => {
  const { faults, logs } = await runSoak({ ms: 15_000, seed: 2, kind: 'mixed', log: () => {} })
  expect(faults.map(faultText), `logs in ${logs}`).toEqual([])
})

it('the soak model treats the outcome of concurrent or unanswered requests as uncertain', () => {
  const states = new PossibleStates('unpinned')
  const pin = states.begin('pinned')
  const unpin = states.begin('unpinned')
  pin.end('done')
  expect(states.possible).toEqual(['pinned', 'unpinned'])
  unpin.end('done')
  expect(states.possible).toEqual(['unpinned', 'pinned'])
  states.begin('unpinned').end('done')
  expect(states.possible).toEqual(['unpinned'])
  states.begin('pinned').end('lost')
  states.begin('unpinned').end('done')
  expect(states.possible).toEqual(['unpinned', 'pinned'])
  states.know('pinned')
  states.begin('unpinned').end('refused')
  expect(states.possible).toEqual(['pinned'])
})
