import { pause } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { GroupCommit } from '../../src/storage/blocks/store/group-commit.ts'

it.each([
  ['writes the batches of a lone uploader at once', [0, 11, 22], ['1 at 0', '1 at 11', '1 at 22']],
  ['gathers batches for a while once they overlap', [0, 5, 15, 35, 45], ['1 at 0', '2 at 20', '2 at 50']],
])('%s', async (_, arrivals, expected) => {
  const clock = new VirtualClock()
  const start = clock.monotonic()
  const writes: string[] = []
  const groups = new GroupCommit(async ({ length }) => {
    writes.push(`${length} at ${clock.monotonic() - start}`)
    await pause(clock, 10)
  }, clock)
  for (const ms of arrivals) clock.schedule(ms, () => void groups.write({ bytes: 1 }, {}))
  await clock.advance(100)
  expect(writes).toEqual(expected)
})
