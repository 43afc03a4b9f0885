import { settle } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { raftConfig } from '../../src/config.ts'
import { Proposals } from '../../src/node/proposals.ts'
import { refusalErrors } from '../../src/node/refusals.ts'
import { command, commands } from '../../src/testing/entries.ts'
import { Group } from './group.ts'
import { set } from './map-machine.ts'

const ids = ['a', 'b', 'c']

describe('a proposal', () => {
  test("returns the state machine's result for each item, and keeps the items contiguous", async () => {
    const group = await Group.start({ ids })
    const { node, machine } = await group.untilLeader()
    await group.outcome(node.propose(set('x', '1')))
    expect(await group.outcome(node.propose([set('x', '2'), set('x', '3'), set('y', '1')]))).toEqual([
      '1',
      '2',
      undefined,
    ])
    expect([...machine.map]).toEqual([
      ['x', '3'],
      ['y', '1'],
    ])
  })

  test('is applied on all nodes within 20 ms even if no other follows, well before the next tick', async () => {
    const config = { tickMs: 1_000, heartbeatIntervalMs: 1_000, leaderLeaseMs: 3_000, electionTimeoutMs: 3_000 }
    const group = await Group.start({ ids, config })
    const { node } = await group.untilLeader()
    await group.outcome(node.propose(set('x', '1')))
    await group.clock.advance(20)
    expect([...group.members.values()].map(({ machine }) => machine.map.get('x'))).toEqual(['1', '1', '1'])
  })

  test('without items is a no-op', async () => {
    const group = await Group.start({ ids })
    const { node } = await group.untilLeader()
    const before = node.status().lastIndex
    expect(await node.propose([])).toEqual([])
    expect(node.status().lastIndex).toBe(before)
  })

  test("on a follower is rejected with the leader's ID", async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const follower = [...group.members.values()].find(({ id }) => id !== leader.id)
    await group.until(() => follower?.node.leader === leader.id)
    await expect(follower?.node.propose(set('x', '1'))).rejects.toMatchObject({
      code: 'NOT_LEADER',
      data: { leader: leader.id },
    })
  })

  test('is rejected before start and after stop', async () => {
    const group = new Group({ ids: ['a'] })
    const { node } = group.create('a')
    await expect(node.propose(set('x', '1'))).rejects.toMatchObject({ code: 'STOPPED' })
    await node.start()
    await node.stop()
    await expect(node.propose(set('x', '1'))).rejects.toMatchObject({ code: 'STOPPED' })
  })

  test('beyond the limit is rejected immediately', async () => {
    const group = await Group.start({ ids, config: { proposalsMax: 10 } })
    const { node } = await group.untilLeader()
    const results = Array.from({ length: 12 }, (_, i) => node.propose(set('x', `${i}`)))
    await expect(results[10]).rejects.toMatchObject({ code: 'BUSY', data: { queue: 'proposal', limit: 10 } })
    await expect(results[11]).rejects.toMatchObject({ code: 'BUSY' })
    expect(await group.outcome(Promise.all(results.slice(0, 10)))).toHaveLength(10)
    expect(await group.outcome(node.propose(set('x', 'later')))).toEqual(['9'])
  })

  test('is rejected while the in-memory log is full', async () => {
    const group = await Group.start({ ids, config: { tailEntriesMax: 20, snapshotThreshold: 1_000 } })
    const { node, machine } = await group.untilLeader()
    const gate = Promise.withResolvers<void>()
    machine.gate = gate.promise
    const abort = new AbortController()
    const proposals = Array.from({ length: 30 }, (_, i) => node.propose(set('x', `${i}`), { signal: abort.signal }))
    const settled = Promise.allSettled(proposals)
    await group.clock.advance(300)
    abort.abort()
    const outcomes = await group.outcome(settled)
    gate.resolve()
    const codes = outcomes.map((outcome) => (outcome.status === 'rejected' ? outcome.reason.code : 'done'))
    expect(codes).toContain('UNKNOWN_OUTCOME')
    expect(codes.at(-1)).toBe('BUSY')
  })

  test('is written without waiting for a slow state machine to apply earlier ones', async () => {
    const group = await Group.start({ ids })
    const { node, machine } = await group.untilLeader()
    const gate = Promise.withResolvers<void>()
    machine.gate = gate.promise
    const { lastIndex } = node.status()
    const first = node.propose(set('x', '1'))
    await group.until(() => node.status().commit > lastIndex)
    const second = node.propose(set('x', '2'))
    const target = node.status().lastIndex + 1
    await group.until(() => node.status().commit === target)
    expect(node.status().applied).toBeLessThan(target)
    gate.resolve()
    expect(await group.outcome(Promise.all([first, second]))).toEqual([[undefined], ['1']])
  })

  test('is batched with others until earlier ones commit, for at most 20 ms', async () => {
    const group = await Group.start({ ids })
    const { id, node } = await group.untilLeader()
    const { lastIndex } = node.status()
    const entries = () => node.status().lastIndex - lastIndex
    const first = [node.propose(set('x', '1')), node.propose(set('x', '2'))]
    await group.clock.advance(1)
    first.push(node.propose(set('x', '3')))
    await settle()
    expect([entries(), node.status().commit - lastIndex]).toEqual([3, 3])
    group.network.isolate(id)
    const cutOff = [node.propose(set('x', '4'))]
    await settle()
    cutOff.push(node.propose(set('x', '5')), node.propose(set('x', '6')))
    const outcomes = Promise.allSettled(cutOff)
    await group.clock.advance(19)
    expect(entries()).toBe(4)
    await group.clock.advance(1)
    expect(entries()).toBe(6)
    expect(await Promise.all(first)).toEqual([[undefined], ['1'], ['2']])
    const codes = (await group.outcome(outcomes)).map((each) => each.status === 'rejected' && each.reason.code)
    expect(codes).toEqual(['UNKNOWN_OUTCOME', 'UNKNOWN_OUTCOME', 'UNKNOWN_OUTCOME'])
  })
})

describe('an aborted proposal', () => {
  test('is reported as dropped if it was still queued', async () => {
    const group = await Group.start({ ids })
    const { node } = await group.untilLeader()
    const lastIndex = node.status().lastIndex
    const abort = new AbortController()
    const proposal = node.propose(set('x', '1'), { signal: abort.signal })
    abort.abort(new Error('no time'))
    await expect(proposal).rejects.toMatchObject({ code: 'PROPOSAL_DROPPED', cause: { message: 'no time' } })
    await settle()
    expect(node.status().lastIndex).toBe(lastIndex)
    await expect(node.propose(set('x', '1'), { signal: abort.signal })).rejects.toMatchObject({
      code: 'PROPOSAL_DROPPED',
    })
  })

  test('has an unknown outcome once it is in the log', async () => {
    const group = await Group.start({ ids })
    const { id, node, machine } = await group.untilLeader()
    group.network.isolate(id)
    const abort = new AbortController()
    const proposal = node.propose(set('x', '1'), { signal: abort.signal })
    await settle()
    abort.abort()
    await expect(proposal).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' })
    group.network.heal()
    await group.untilLeader()
    expect([undefined, '1']).toContain(machine.map.get('x'))
  })
})

describe('a deposed leader', () => {
  test('reports an unknown outcome for uncommitted proposals', async () => {
    const group = await Group.start({ ids })
    const { id, node } = await group.untilLeader()
    group.network.isolate(id)
    const proposal = node.propose(set('x', '1'))
    await expect(group.outcome(proposal)).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' })
    expect(node.isLeader).toBe(false)
  })

  test('still returns the results of committed proposals', async () => {
    const group = await Group.start({ ids })
    const { id, node, machine } = await group.untilLeader()
    const gate = Promise.withResolvers<void>()
    machine.gate = gate.promise
    const { lastIndex } = node.status()
    const proposal = node.propose(set('x', '1'))
    await group.until(() => node.status().commit > lastIndex)
    group.network.isolate(id)
    await group.until(() => !node.isLeader)
    gate.resolve()
    expect(await group.outcome(proposal)).toEqual([undefined])
  })
})

describe('stopping', () => {
  test('reports the correct outcome to each caller', async () => {
    const group = await Group.start({ ids })
    const { id, node } = await group.untilLeader()
    group.network.isolate(id)
    const begun = node.propose(set('x', '1'))
    const read = node.readIndex()
    const wait = node.waitApplied(1_000)
    await settle()
    const outcomes = Promise.allSettled([begun, read, wait])
    await group.outcome(node.stop())
    const codes = (await outcomes).map((outcome) => outcome.status === 'rejected' && outcome.reason.code)
    expect(codes[0]).toBe('UNKNOWN_OUTCOME')
    expect(['STOPPED', 'NOT_LEADER']).toContain(codes[1])
    expect(codes[2]).toBe('STOPPED')
  })
})

describe('the proposal queue', () => {
  const create = () => {
    const refusalError = refusalErrors(raftConfig.parse({ id: 'a' }))
    return new Proposals({ proposalsMax: 10, bytesMax: 100, entryBytesMax: 1_000, refusalError })
  }
  const log = (proposals: Proposals, first: number, last: number) => {
    const [input] = proposals.take(10, 100)
    if (input) proposals.onProposed({ context: input.context, term: 1, first, last })
  }
  const item = (text: string) => ({ type: 'propose' as const, data: [Buffer.from(text)] })

  test('matches results to its own entries among others, across batches', async () => {
    const proposals = create()
    const first = proposals.add({ type: 'propose', data: ['a', 'b', 'c'].map((text) => Buffer.from(text)) }, {})
    log(proposals, 5, 7)
    proposals.onApplied(commands(3, 5, 1), ['x', 'x', 'A'])
    proposals.onApplied(commands(6, 9, 1), ['B', 'C', 'x', 'x'])
    expect(await first).toEqual(['A', 'B', 'C'])
    const second = proposals.add(item('d'), {})
    log(proposals, 10, 10)
    proposals.onApplied([command(10, 1, 'd')], ['D'])
    expect(await second).toEqual(['D'])
  })

  test('reports a proposal as dropped if its entry was overwritten', async () => {
    const proposals = create()
    const proposal = proposals.add(item('a'), {})
    log(proposals, 5, 5)
    proposals.onApplied(commands(5, 5, 2), ['x'])
    await expect(proposal).rejects.toMatchObject({ code: 'PROPOSAL_DROPPED' })
  })

  test('rejects an item too large for a message', async () => {
    await expect(create().add(item('x'.repeat(1_001)), {})).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  })

  test('limits the queued bytes, but accepts a single proposal of any size', async () => {
    const proposals = create()
    const large = proposals.add(item('x'.repeat(500)), {})
    await expect(proposals.add(item('y'), {})).rejects.toMatchObject({ code: 'BUSY', data: { queue: 'proposal byte' } })
    log(proposals, 1, 1)
    proposals.onReplaced(4)
    await expect(large).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' })
  })
})
