import { describe, expect, test } from 'vitest'
import { RaftLog } from '../../src/core/log.ts'
import { Outbox } from '../../src/core/outbox.ts'
import { type Entry, EntryType } from '../../src/core/types.ts'

const softState = { role: 'follower', leader: undefined, term: 1 } as const
const entry = (index: number, term: number): Entry => ({
  index,
  term,
  type: EntryType.command,
  data: new Uint8Array(1),
})

function fixture() {
  const log = new RaftLog()
  const outbox = new Outbox(0, softState)
  const append = (...entries: Entry[]) => {
    for (const one of entries) {
      log.append(one)
      outbox.saveEntry(one)
    }
  }
  const truncate = (from: number) => {
    log.truncateFrom(from)
    outbox.truncateFrom(from)
  }
  return { log, outbox, append, truncate }
}

describe('the outbox', () => {
  test('emits each output only once', () => {
    const { log, outbox } = fixture()
    expect(outbox.take(log, softState, 0)).toBeUndefined()
    outbox.saveHardState({ term: 2, vote: 'a' })
    expect(outbox.take(log, { ...softState, term: 2 }, 0)).toMatchObject({ seq: 1, hardState: { term: 2, vote: 'a' } })
    expect(outbox.take(log, { ...softState, term: 2 }, 0)).toBeUndefined()
  })

  test('emits an output for a role change alone', () => {
    const { log, outbox } = fixture()
    expect(outbox.take(log, { ...softState, leader: 'b' }, 0)).toMatchObject({ leader: 'b', entries: [] })
  })

  test('never writes entries truncated before they were emitted', () => {
    const { log, outbox, append, truncate } = fixture()
    append(entry(1, 1), entry(2, 1))
    truncate(2)
    append(entry(2, 2))
    expect(outbox.take(log, softState, 0)).toMatchObject({
      truncateFrom: undefined,
      entries: [entry(1, 1), entry(2, 2)],
    })
  })

  test('truncates emitted entries on disk', () => {
    const { log, outbox, append, truncate } = fixture()
    append(entry(1, 1), entry(2, 1), entry(3, 1))
    outbox.take(log, softState, 0)
    truncate(3)
    append(entry(3, 2))
    truncate(2)
    append(entry(2, 3))
    expect(outbox.take(log, softState, 0)).toMatchObject({ truncateFrom: 2, entries: [entry(2, 3)] })
  })

  test('does not mark entries durable that were replaced during the write', () => {
    const { log, outbox, append, truncate } = fixture()
    append(entry(1, 1), entry(2, 1))
    outbox.take(log, softState, 0)
    truncate(2)
    append(entry(2, 2))
    outbox.take(log, softState, 0)
    expect(outbox.persisted(1)).toMatchObject({ lastIndex: 1, term: 1 })
    expect(outbox.persisted(2)).toMatchObject({ lastIndex: 2, term: 1 })
    expect(outbox.persisted(2)).toBeUndefined()
  })

  test('treats a completed write as covering all earlier ones', () => {
    const { log, outbox, append } = fixture()
    append(entry(1, 1))
    outbox.take(log, softState, 0)
    append(entry(2, 1))
    outbox.take(log, softState, 0)
    expect(outbox.persisted(2)).toMatchObject({ lastIndex: 2, term: 1 })
  })

  test('discards queued entries when a snapshot replaces them', () => {
    const { log, outbox, append } = fixture()
    append(entry(1, 1))
    outbox.take(log, softState, 0)
    append(entry(2, 1))
    const meta = { index: 9, term: 3, configuration: { servers: [] }, configurationIndex: 0 }
    log.reset(meta)
    outbox.saveSnapshot(meta)
    append(entry(10, 3))
    expect(outbox.take(log, softState, 0)).toMatchObject({
      snapshot: meta,
      entries: [entry(10, 3)],
      truncateFrom: undefined,
    })
    expect(outbox.persisted(1)).toMatchObject({ lastIndex: 0, term: 1 })
    expect(outbox.persisted(2)).toMatchObject({ lastIndex: 10, term: 1 })
  })
})
