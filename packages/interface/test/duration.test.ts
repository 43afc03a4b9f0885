import { formatGoDuration, goDuration, parseDuration, parseGoDuration } from '@cluster/interface'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

describe('Go durations', () => {
  it.each([
    ['0', 0],
    ['0s', 0],
    ['-0s', 0],
    ['200ms', 200],
    ['5m', 300_000],
    ['1h2m3.5s', 3_723_500],
    ['.5s', 500],
    ['1.s', 1_000],
    ['1us', 0.001],
    ['1µs', 0.001],
    ['1μs', 0.001],
    ['7ns', 0.000007],
    ['+1s', 1_000],
    ['-1.5s', -1_500],
    ['1s1h', 3_601_000],
  ])('%s is %d ms', (text, ms) => {
    expect(parseGoDuration(text)).toBe(ms)
  })

  it.each(['', '1', '+', '-', 's', '.s', '1 s', '1d', '1s ', ' 1s', '1e3s', '1.2.3s', '9999999h', '1S', '--1s'])(
    '%j is invalid',
    (text) => {
      expect(parseGoDuration(text)).toBeUndefined()
    },
  )

  it.each([
    [0, '0s'],
    [0.000001, '1ns'],
    [0.0015, '1.5µs'],
    [200, '200ms'],
    [1.5, '1.5ms'],
    [30_000, '30s'],
    [120_000, '2m0s'],
    [10_800_000, '3h0m0s'],
    [3_723_500, '1h2m3.5s'],
    [-1_500, '-1.5s'],
  ])('%d ms is written as %s, and read back', (ms, text) => {
    expect(formatGoDuration(ms)).toBe(text)
    expect(parseGoDuration(text)).toBe(ms)
  })

  it('may have days of 24 hours, in flags and in files', async () => {
    await fc.assert(
      fc.property(fc.nat(10_000), fc.nat(100), (days, hours) => {
        const ms = (days * 24 + hours) * 3_600_000
        expect([parseDuration(`${days}d${hours}h`), goDuration.parse(`${hours}h${days}d`)]).toEqual([ms, ms])
      }),
    )
    expect(parseDuration('1.5d')).toBe(parseDuration('36h'))
  })

  it('is a string in files and milliseconds in memory', () => {
    expect(goDuration.parse('2m')).toBe(120_000)
    expect(goDuration.encode(120_000)).toBe('2m0s')
    expect(goDuration.safeParse('-1s').success).toBe(false)
    expect(goDuration.safeParse('soon').error?.issues[0]?.message).toContain('invalid duration "soon"')
  })
})
