import { expect, test } from 'vitest'
import type { Message, RaftInput } from '../../src/core/types.ts'
import { Inbox } from '../../src/node/inbox.ts'
import { snapshotMeta } from '../../src/testing/entries.ts'

const header = { id: 1, from: 'b', to: 'a', term: 1 }
const message = (one: Message): RaftInput => ({ type: 'message', message: one })

test('a full inbox drops further requests, but not inputs that this node is waiting for', () => {
  const inbox = new Inbox(10)
  const request = message({ ...header, type: 'heartbeat' })
  for (let i = 0; i < 10; i++) expect(inbox.put(request)).toBe(true)
  expect(inbox.put(request)).toBe(false)

  const own: readonly RaftInput[] = [
    { type: 'tick' },
    { type: 'compact', meta: snapshotMeta(1, 1), keepEntries: 0 },
    { type: 'unreachable', to: 'b', id: 1 },
    message({ ...header, type: 'snapshot-response', success: true, index: 1 }),
  ]
  for (const input of own) expect(inbox.put(input)).toBe(true)
  expect(inbox.put(request)).toBe(false)
  expect(inbox.take(100)).toEqual([...Array.from({ length: 10 }, () => request), ...own])
})
