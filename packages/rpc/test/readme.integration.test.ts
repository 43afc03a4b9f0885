import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { run } from '../examples/calculator.ts'

const read = (file: string): string => readFileSync(new URL(`../${file}`, import.meta.url), 'utf8')

test('the example of the README runs as printed', async () => {
  expect(read('README.md')).toContain(read('examples/calculator.ts').trim())
  const lines: string[] = []
  await run((line) => lines.push(line))
  expect(lines).toEqual([
    'sum: 6',
    'square: 4',
    'square: 9',
    'client does not have permissions to call Calculator.Name',
  ])
})
