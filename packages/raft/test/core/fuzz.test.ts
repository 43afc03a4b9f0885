import { SeededRandom } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { RaftInvariantError } from '../../src/core/invariants.ts'
import { type Entry, EntryType, type Message, type RaftInput } from '../../src/core/types.ts'
import { bootstrapped, defaults, TestServer, voters } from './cluster.ts'

const ids = ['a', 'b', 'c', 'x', '']
const numbers = [0, 1, 2, 3, 5, 8, 13, Number.MAX_SAFE_INTEGER, -1, 0.5, Number.NaN, Number.POSITIVE_INFINITY]
const messageTypes: Message['type'][] = [
  'append',
  'append-response',
  'heartbeat',
  'heartbeat-response',
  'vote',
  'pre-vote',
  'vote-response',
  'pre-vote-response',
  'snapshot',
  'snapshot-response',
  'timeout-now',
  'timeout-now-response',
]

/**
 * Draws a number that is usually plausible and sometimes absurd. Messages with only absurd values would never get past
 * validation.
 */
function draw(random: SeededRandom, near: number): number {
  return random.chance(0.9) ? Math.max(0, near + random.int(-2, 3)) : random.pick(numbers)
}

function drawMessage(random: SeededRandom, server: TestServer): Message {
  const { term, lastIndex } = server.status
  const servers = ids.filter(() => random.chance(0.5)).flatMap((id) => voters(id))
  const prevIndex = draw(random, lastIndex)
  const prevTerm = draw(random, term)
  const entries: Entry[] = Array.from({ length: random.int(0, 3) }, (_, i) => {
    const type = random.pick([EntryType.command, EntryType.noop, EntryType.configuration])
    const plain = {
      index: random.chance(0.9) ? prevIndex + 1 + i : draw(random, lastIndex),
      term: draw(random, prevTerm),
      type,
    }
    const entry = { ...plain, data: random.bytes(random.int(0, 8)) }
    return random.chance(0.8) && type === EntryType.configuration ? { ...entry, configuration: { servers } } : entry
  })
  const meta = {
    index: draw(random, lastIndex),
    term: draw(random, term),
    configuration: { servers },
    configurationIndex: draw(random, 1),
  }
  const fields = {
    type: random.pick(messageTypes),
    id: draw(random, 20),
    from: random.pick(ids),
    to: 'a',
    term: draw(random, term),

    prevIndex,
    prevTerm,
    entries,
    commit: draw(random, lastIndex),
    lastIndex: draw(random, lastIndex),
    lastTerm: draw(random, term),

    success: random.chance(0.5),
    granted: random.chance(0.7),
    noRetryBackoff: random.chance(0.5),
    leadershipTransfer: random.chance(0.2),
    index: draw(random, lastIndex),
    meta,
  }
  // The object has the fields of every message type at once. The surplus fields are intentional: the core must tolerate
  // them.
  return fields as unknown as Message
}

function drawInput(random: SeededRandom, server: TestServer): RaftInput {
  const context = random.int(1, 100)
  const id = random.pick(ids)
  switch (random.int(0, 9)) {
    case 0:
      return { type: 'propose', context, data: [random.bytes(4)] }
    case 1:
      return {
        type: 'conf-change',
        context,
        change: { type: random.pick(['add-voter', 'remove', 'demote', 'add-non-voter']), id },
      }
    case 2:
      return { type: 'read', context }
    case 3:
      return { type: 'transfer', context, to: random.chance(0.5) ? id : undefined }
    case 4:
      return { type: 'unreachable', to: id, id: random.int(0, 30) }
    case 5:
      return { type: 'disconnected', peer: id }
    case 6:
      return { type: 'tick' }
    default:
      return { type: 'message', message: drawMessage(random, server) }
  }
}

test('on arbitrary messages, a server either continues or stops with an invariant error', () => {
  let stopped = 0
  for (let seed = 1; seed <= 60; seed++) {
    const random = new SeededRandom(seed)
    const server = new TestServer('a', bootstrapped(voters('a', 'b', 'c')), {})
    for (let i = 0; i < 300; i++) {
      const input = drawInput(random, server)
      try {
        server.core.step(input)
        server.drain()
      } catch (error) {
        // The only acceptable error is a conflict with a committed entry. Random messages can imitate two leaders that
        // disagree about a committed entry, which cannot happen in a correct Raft group.
        expect(error, `seed ${seed}, input ${i}: ${JSON.stringify(input)}`).toBeInstanceOf(RaftInvariantError)
        expect(String(error)).toContain('a committed entry conflicts with the leader')
        stopped++
        break
      }
      const { term, lastIndex, commit, applied, tailEntries } = server.status
      expect([term, lastIndex, commit, applied].every(Number.isSafeInteger)).toBe(true)
      expect(applied <= commit && commit <= lastIndex).toBe(true)
      expect(tailEntries).toBeLessThanOrEqual(2 * defaults.tailEntriesMax)
    }
  }
  expect(stopped).toBeLessThan(60)
})
