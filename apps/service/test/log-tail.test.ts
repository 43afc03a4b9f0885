import { expect, test } from 'vitest'
import { LogTail } from '../src/log-tail.ts'

test('keeps a bounded number of recent lines, without colors', () => {
  const tail = new LogTail()
  tail.add('\u001b[34mINFO\u001b[0m\ttext\n')
  expect(tail.lines).toEqual(['INFO\ttext'])
  for (let i = 0; i < 10_000; i++) tail.add(`line ${i}\n`)
  expect(tail.lines.length).toBeLessThan(600)
  expect(tail.lines.at(-1)).toBe('line 9999')
  tail.add('x'.repeat(1e6))
  expect(tail.lines.at(-1)).toHaveLength(2_000)
})
