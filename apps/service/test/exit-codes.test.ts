import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '@cluster/cli'
import { ClusterError } from '@cluster/interface'
import { expect, it } from 'vitest'
import { EXIT, exitCodeOf } from '../src/exit-codes.ts'
import { Failure, failureLine } from '../src/failure.ts'

it('the exit codes match docs/reference/exit-codes.md', () => {
  const file = join(import.meta.dirname, '..', '..', '..', 'docs', 'reference', 'exit-codes.md')
  const rows = [...readFileSync(file, 'utf8').matchAll(/^\| (\d+) \| (\w+) \|/gm)]
  expect(Object.fromEntries(rows.map(([, code, name]) => [name, Number(code)]))).toEqual(EXIT)
})

it('causes that need different responses have different codes', () => {
  const codes = [
    new ClusterError('CONFIG_INVALID', { file: 'f', problems: [] }),
    new UsageError('x'),
    new ClusterError('LOCKED', { folder: 'f' }),
    new ClusterError('JOIN_REFUSED', { address: 'a', why: 'w' }),
    new ClusterError('NO_LEADER', { waitedMs: 1, missing: [] }),
    new ClusterError('DISK_FAILED', { file: 'f', why: 'w' }),
    new ClusterError('DATA_DAMAGED', { file: 'f', offset: 0, why: 'w' }),
    new ClusterError('PORT_IN_USE', { address: 'a', what: 'w' }),
    new Error('a fault'),
  ].map(exitCodeOf)
  expect(new Set(codes).size).toBe(codes.length)
  expect(codes).not.toContain(0)
})

it('a failure is printed as one line with step, cause and fix', () => {
  const cause = new ClusterError('LOCKED', { folder: '/conf', pid: 7 })
  expect(failureLine(new Failure('obtaining execution lock', cause))).toBe(
    'error obtaining execution lock: another process (7) is already using /conf. Fix: stop that process, or give this peer its own directory with --config',
  )
  expect(failureLine(new Error('two\nlines\n    at file.ts:1:2\n'))).toBe('error: two lines')
})
