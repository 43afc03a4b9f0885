import { expect, it } from 'vitest'
import { faultText } from '../soak/explain.ts'
import { PossibleStates } from '../soak/possible-states.ts'
import { runSoak } from '../soak/soak.ts'

const LIMIT_MS = 180_000

it(
  'keeps all accepted content under a mixed workload; `npx pnpm soak` runs for longer',
  async () => {
    const options = { ms: 10_000, seed: 2, kind: 'embedded', slower: 1, sparesFirst: false, log: () => {} } as const
    const { faults, logs } = await runSoak(options)
    expect(faults.map(faultText), `logs in ${logs}`).toEqual([])
  },
  LIMIT_MS,
)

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
