import type { Entry, RaftNode } from '@cluster/raft'
import { yieldToEventLoop } from '@cluster/runtime'
import { expect, it, vi } from 'vitest'
import { CommandGate } from '../../src/session/command-gate.ts'

function setUp(unapplied: Entry[] = []) {
  const status = { role: 'leader', term: 1 }
  const applied = Promise.withResolvers<void>()
  const gate = new CommandGate({
    status: () => status as ReturnType<RaftNode['status']>,
    appliedIndex: 0,
    entriesAfter: () => unapplied,
    waitApplied: () => applied.promise,
  })
  return { gate, status, applied, propose: vi.fn(async () => 'done') }
}
const ENTRY: Entry = { index: 1, term: 1, type: 0, data: new Uint8Array() }

it.each(['a proposal', 'a log entry'])('tests the condition after %s that is not applied yet', async (what) => {
  const { gate, applied, propose } = setUp(what === 'a proposal' ? [] : [ENTRY])
  if (what === 'a proposal') void gate.pass(() => applied.promise)
  let holds = true
  const conditional = gate.passIf(() => holds, propose, {})
  const later = gate.pass(propose)
  await yieldToEventLoop()
  expect(propose).not.toHaveBeenCalled()
  holds = false
  applied.resolve()
  expect([await conditional, await later]).toEqual([undefined, 'done'])
})

it('proposes nothing after a loss of leadership, and lets later proposals pass', async () => {
  const { gate, status, applied, propose } = setUp([ENTRY])
  const conditional = gate.passIf(() => true, propose, {})
  await yieldToEventLoop()
  status.role = 'follower'
  applied.resolve()
  await expect(conditional).rejects.toMatchObject({ code: 'NOT_LEADER' })
  expect(await gate.pass(propose)).toBe('done')
})

it('holds later proposals back only until its deadline, even behind a slow proposal', async () => {
  const { gate, applied, propose } = setUp()
  const deadline = new AbortController()
  void gate.pass(() => applied.promise)
  const conditional = gate.passIf(() => true, propose, { signal: deadline.signal })
  const later = gate.pass(async () => 'passed')
  deadline.abort(new Error('too late'))
  await expect(conditional).rejects.toThrow('too late')
  expect(await later).toBe('passed')
})
