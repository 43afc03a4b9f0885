import { execFileSync, spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { createServer } from 'node:http'
import { Socket } from 'node:net'
import { describe, expect, it, vi } from 'vitest'
import { rethrow } from './refusals.ts'

// The arguments are harmless, in case the guard lets a call through.
const ATTEMPTS: [string, () => unknown, string][] = [
  ['a server', () => createServer().listen(0, '127.0.0.1').unref(), 'open a socket'],
  ['a connection', () => new Socket().connect({ port: -1 }), 'open a socket'],
  ['a UDP socket', () => createSocket('udp4').bind(0, '127.0.0.1').unref(), 'open a socket'],
  ['a process', () => spawn(process.execPath, ['--version']), 'start a process'],
  ['a synchronous process', () => execFileSync(process.execPath, ['--version']), 'start a process'],
  ['a module mock', () => vi.doMock('./no-such-module.ts', () => ({})), 'mock or reload modules'],
]

describe('a unit test', () => {
  it.each(ATTEMPTS)('is refused %s', (_, attempt, action) => {
    expect(attempt).toThrow(`a unit test may not ${action}`)
    expect(rethrow).toThrow(`a unit test may not ${action}`)
  })

  it.fails.each(ATTEMPTS)('fails even if it swallows the refusal of %s', (_, attempt) => {
    try {
      attempt()
    } catch {
      // Only the guard can fail this test now.
    }
  })

  it('does not fail for the refusals of an earlier one', () => {
    expect(rethrow).not.toThrow()
  })
})
