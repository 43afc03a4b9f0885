import { cidOf } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Outputs } from '../../../src/content/adder/outputs.ts'

it('holds a bounded number of results, keeps their order, and lets keep-alives pass', async () => {
  const outputs = new Outputs({ wrap: false, format: 'unixfs', metadata: {} }, true)
  const reading = Array.fromAsync(outputs, ({ name }) => name)
  const output = { cid: cidOf('a'), bytes: undefined, size: undefined }
  const names = Array.from({ length: 3_000 }, (_, i) => `${i}`)
  for (const name of names) await outputs.report({ ...output, name }, [])
  await outputs.report({ ...output, name: 'keep-alive', cid: undefined }, [])
  await outputs.finish()
  const sent = await reading
  expect(sent.length - sent.indexOf('keep-alive')).toBeCloseTo(1_000, -2)
  expect(sent.filter((name) => name !== 'keep-alive')).toEqual(names)
})
