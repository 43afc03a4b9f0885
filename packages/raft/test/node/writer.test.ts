import { settle } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import type { Message, RaftOutput } from '../../src/core/types.ts'
import { merge, Writer } from '../../src/node/writer.ts'
import { commands, snapshotMeta } from '../../src/testing/entries.ts'

const output = (seq: number, rest: Partial<RaftOutput> = {}): RaftOutput => ({
  seq,
  snapshot: undefined,
  truncateFrom: undefined,
  entries: [],
  hardState: undefined,
  messages: [],
  messagesAfterPersist: [],
  snapshotsToSend: [],
  committed: [],
  reads: [],
  proposed: [],
  refused: [],
  role: 'follower',
  leader: undefined,
  term: 1,
  trace: [],
  ...rest,
})

const message = (id: number): Message => ({ type: 'timeout-now-response', id, from: 'a', to: 'b', term: 1 })

function setUp() {
  const seen: string[] = []
  const gates: PromiseWithResolvers<void>[] = []
  const step = async (text: string) => {
    seen.push(text)
    const gate = Promise.withResolvers<void>()
    gates.push(gate)
    await gate.promise
  }
  const writer = new Writer({
    write: ({ entries }) => step(`write ${entries.map(({ index }) => index).join(' ')}`),
    install: ({ index }) => step(`install ${index}`),
    onDurable: (seq, messages) => seen.push(`durable ${seq}, sends ${messages.map(({ id }) => id).join(' ')}`),
    onFailed: (err) => seen.push(String(err)),
  })
  const finish = async () => {
    gates.shift()?.resolve()
    await settle()
  }
  const fail = async (err: Error) => {
    gates.shift()?.reject(err)
    await settle()
  }
  return { writer, seen, finish, fail }
}

describe('the writer', () => {
  test('merges all queued outputs into the next write', async () => {
    const { writer, seen, finish } = setUp()
    writer.add(output(1, { entries: commands(1, 1, 1), messagesAfterPersist: [message(1)] }))
    writer.add(output(2, { entries: commands(2, 3, 1), messagesAfterPersist: [message(2)] }))
    writer.add(output(3, { messagesAfterPersist: [message(3)] }))
    expect(writer.isWriting).toBe(true)
    expect(seen).toEqual(['write 1'])
    await finish()
    expect(seen.slice(1)).toEqual(['durable 1, sends 1', 'write 2 3'])
    await finish()
    expect(seen.slice(3)).toEqual(['durable 3, sends 2 3'])
    expect(writer.isWriting).toBe(false)
  })

  test('immediately releases an output that needs no write, if no write is in progress', () => {
    const { writer, seen } = setUp()
    writer.add(output(1, { messagesAfterPersist: [message(1)] }))
    expect(seen).toEqual(['durable 1, sends 1'])
  })

  test('installs a snapshot on its own, between the writes before and after it', async () => {
    const { writer, seen, finish } = setUp()
    writer.add(output(1, { entries: commands(1, 1, 1) }))
    writer.add(output(2, { entries: commands(2, 2, 1) }))
    writer.add(output(3, { snapshot: snapshotMeta(9, 2), hardState: { term: 2, vote: undefined } }))
    writer.add(output(4, { entries: commands(10, 10, 2) }))
    for (let i = 0; i < 4; i++) await finish()
    // The hard state is written first, so that a crash cannot leave a term older than the snapshot's.
    const steps = ['write 1', 'write 2', 'write ', 'install 9', 'write 10']
    expect(seen.filter((line) => !line.startsWith('durable'))).toEqual(steps)
  })

  test('does nothing more after a failure', async () => {
    const { writer, seen, fail } = setUp()
    writer.add(output(1, { entries: commands(1, 1, 1) }))
    writer.add(output(2, { entries: commands(2, 2, 1) }))
    await fail(new Error('no space'))
    writer.add(output(3, { entries: commands(3, 3, 1) }))
    expect(seen).toEqual(['write 1', 'Error: no space'])
    await writer.stop()
  })

  test('stops after the current write and discards the queue', async () => {
    const { writer, seen, finish } = setUp()
    writer.add(output(1, { entries: commands(1, 1, 1) }))
    writer.add(output(2, { entries: commands(2, 2, 1) }))
    const stopped = writer.stop()
    await finish()
    await stopped
    expect(seen).toEqual(['write 1'])
  })
})

test('merged outputs are equivalent to writing them in sequence', () => {
  const merged = merge([
    { truncateFrom: 8, entries: commands(8, 12, 1), hardState: { term: 1, vote: 'a' } },
    { truncateFrom: 11, entries: commands(11, 11, 2), hardState: undefined },
    { truncateFrom: 5, entries: commands(5, 6, 3), hardState: { term: 3, vote: undefined } },
    { truncateFrom: undefined, entries: commands(7, 7, 3), hardState: undefined },
  ])
  expect(merged.truncateFrom).toBe(5)
  expect(merged.entries.map(({ index, term }) => `${index}/${term}`)).toEqual(['5/3', '6/3', '7/3'])
  expect(merged.hardState).toEqual({ term: 3, vote: undefined })
})
