import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Bursts } from '../src/bursts.ts'
import { Levels, LineLogger, parseLevels } from '../src/logging.ts'

function logged(levels = '') {
  const lines: string[] = []
  const clock = new VirtualClock()
  const bursts = new Bursts(clock)
  const write = (line: string) => lines.push(line.split('\t').slice(1).join(' ').trimEnd())
  const logger = new LineLogger({ levels: new Levels(parseLevels(levels)), format: 'plain', clock, bursts, write })
  return { logger, lines, clock, bursts }
}

it('writes the first of many similar lines and summarizes the rest', async () => {
  const { logger, lines, clock } = logged()
  for (let i = 0; i < 332; i++) logger.info('pin', { i })
  logger.info('unpin')
  expect(lines).toHaveLength(21)
  await clock.advance(10_000)
  expect(lines.slice(19)).toEqual([
    'INFO service pin {"i":19}',
    'INFO service unpin',
    'INFO service pin: similar lines suppressed {"more":312}',
  ])
  await clock.advance(60_000)
  expect(lines).toHaveLength(22)
})

it('writes few lines for a flood that lasts hours, and all lines that are only occasional', async () => {
  const { logger, lines, clock } = logged()
  let sent = 0
  for (; sent < 60 * 600; sent++) {
    logger.info('pin')
    await clock.advance(100)
  }
  expect(lines.length).toBeLessThan(60 * 22 + 50)
  await clock.advance(120_000)
  const summed = lines.flatMap((line) => Number(/"more":(\d+)/.exec(line)?.[1] ?? 1))
  expect(summed.reduce((sum, count) => sum + count, 0)).toBe(sent)
  lines.length = 0
  for (let i = 0; i < 100; i++) {
    logger.info('pin')
    await clock.advance(1_000)
  }
  expect(lines).toHaveLength(100)
})

it('writes every line of a component at debug level', () => {
  const { logger, lines } = logged('cluster:debug')
  for (let i = 0; i < 100; i++) logger.child('cluster').info('pin')
  expect(lines).toHaveLength(100)
})

it('writes the remaining summary once when the process exits', async () => {
  const { logger, lines, clock, bursts } = logged()
  for (let i = 0; i < 25; i++) logger.warn('x')
  bursts.end()
  expect(lines.at(-1)).toBe('WARN service x: similar lines suppressed {"more":5}')
  await clock.advance(60_000)
  expect(lines).toHaveLength(21)
})

it('tracks a limited number of kinds, and keeps those with suppressed lines', async () => {
  const { logger, lines, clock } = logged()
  for (let i = 0; i < 25; i++) logger.info('x')
  for (let i = 0; i < 3_000; i++) logger.info(`peer ${i}`)
  await clock.advance(10_000)
  expect(lines.at(-1)).toBe('INFO service x: similar lines suppressed {"more":5}')
})
