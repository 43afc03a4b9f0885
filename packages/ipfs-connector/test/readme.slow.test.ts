import { readFileSync } from 'node:fs'
import { Kubo, kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { run } from '../examples/pin.ts'
import { tempFolder } from './nodes.ts'

const read = (file: string): string => readFileSync(new URL(`../${file}`, import.meta.url), 'utf8')
const missing = await kuboMissing()

it('the README shows the example that is tested', () => {
  expect(read('README.md')).toContain(read('examples/pin.ts').trim())
})

it('the example pins a block from Kubo', skipFor(missing), async () => {
  await using kubo = await Kubo.start()
  const lines: string[] = []
  await run(kubo.api, await tempFolder(), (line) => lines.push(line))
  expect(lines).toEqual(['1 block', 'bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq is pinned'])
})
