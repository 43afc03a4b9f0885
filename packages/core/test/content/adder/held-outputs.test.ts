import { expect, it } from 'vitest'
import { HeldOutputs } from '../../../src/content/adder/held-outputs.ts'
import { cidOf } from '../../support/cids.ts'

it('holds a bounded number of results, keeps their order, and lets keep-alives pass', async () => {
  const sent: string[] = []
  const held = new HeldOutputs(async ({ name }) => void sent.push(name))
  const output = { cid: cidOf('a'), bytes: undefined, size: undefined, allocations: undefined }
  const names = Array.from({ length: 3_000 }, (_, i) => `${i}`)
  for (const name of names) await held.push({ ...output, name }, name === '0')
  await held.push({ ...output, name: 'keep-alive', cid: undefined })
  expect(sent.pop()).toBe('keep-alive')
  expect(names.length - sent.length).toBeCloseTo(1_000, -2)
  await held.release()
  expect(sent).toEqual(names)
})
