import type { RaftTransport, Request } from '@cluster/raft'
import { expect, it } from 'vitest'
import { CommitWatch } from '../../src/session/commit-watch.ts'

const append = (from: string, commit: number): Request => ({
  type: 'append',
  id: 1,
  from,
  to: 'a',
  term: 2,
  prevIndex: commit,
  prevTerm: 2,
  entries: [],
  commit,
})

it('a rejected request does not reach raft and is not tracked', async () => {
  let receive: Parameters<RaftTransport['onRequest']>[0] = async () => undefined
  const nothing = () => {}
  const transport: RaftTransport = {
    onRequest: (handler) => {
      receive = handler
    },
    onResponse: nothing,
    onUnreachable: nothing,
    onDisconnected: nothing,
    send: nothing,
    start: async () => {},
    stop: async () => {},
    sendSnapshot: async () => {},
  }
  const watch = new CommitWatch(transport, ({ from }) => from === 'b')
  const received: string[] = []
  watch.transport.onRequest(async ({ from }) => {
    received.push(from)
    return undefined
  })
  await receive(append('stranger', 90), undefined)
  await receive(append('b', 7), undefined)
  expect(received).toEqual(['b'])
  expect(watch.highest).toBe(7)
})
