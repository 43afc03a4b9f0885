import { VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { NewContent } from '../src/client/new-content.ts'

/** In `batches`, n is a new batch, and k one that the cluster has. Those that are sent without asking become capitals. */
async function questionsFor(batches: string, batchMs = 0): Promise<string> {
  const clock = new VirtualClock()
  const content = new NewContent(clock)
  let result = ''
  for (const batch of batches) {
    const isUnasked = content.continuesWith(8)
    if (!isUnasked) content.onAnswer({ isAllNew: batch === 'n' })
    result += isUnasked ? batch.toUpperCase() : batch
    await clock.advance(batchMs)
  }
  return result
}

test('questions become rarer while all content is new', async () => {
  expect(await questionsFor('nnnnnnnnnnnnnnnnn')).toBe('nnNnNNnNNNnNNNNNn')
})

test('at most half as much known content as new content is sent without asking', async () => {
  expect(await questionsFor('nnnnkkkkkknkkk')).toBe('nnNnKKkkkknkkk')
})

test('a slow link gets no batch without a question', async () => {
  expect(await questionsFor('nnnnnnnnkkkk', 1_000)).toBe('nnnnnnnnkkkk')
})

test('a question is due after a second, however much content was new', async () => {
  expect(await questionsFor('n'.repeat(20), 300)).toBe('nnNnNNnNNNnNNNnNNNnN')
})
