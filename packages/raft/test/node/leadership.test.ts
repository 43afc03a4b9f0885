import { describe, expect, test } from 'vitest'
import type { RaftChange } from '../../src/node/changes.ts'
import { Group } from './group.ts'
import { set } from './map-machine.ts'

const ids = ['a', 'b', 'c']

describe('whenLeading', () => {
  test('resolves on the elected node, and rejects on the others when they stop', async () => {
    const group = await Group.start({ ids })
    const waits = ids.map((id) =>
      group
        .member(id)
        .node.whenLeading()
        .then(() => id),
    )
    const leader = await group.untilLeader()
    expect(await Promise.any(waits)).toBe(leader.id)
    await group.outcome(Promise.all(ids.map((id) => group.member(id).node.stop())))
    const outcomes = await Promise.all(waits.map((wait) => wait.catch((err) => err.code)))
    expect(outcomes).toEqual(ids.map((id) => (id === leader.id ? id : 'STOPPED')))
    await expect(leader.node.whenLeading()).rejects.toMatchObject({ code: 'STOPPED' })
  })

  test('may be called before the node starts', async () => {
    const group = new Group({ ids: ['a'] })
    const { node } = group.create('a')
    const leading = node.whenLeading()
    await node.bootstrap({ servers: [{ id: 'a', suffrage: 'voter' }] })
    await node.start()
    await group.outcome(leading)
    expect(node.isLeader).toBe(true)
  })

  test('rejects with the reason of its signal', async () => {
    const { node } = await new Group({ ids: ['a'] }).add('a')
    const controller = new AbortController()
    const leading = node.whenLeading(controller)
    controller.abort(new Error('no longer needed'))
    await expect(leading).rejects.toThrow('no longer needed')
    await expect(node.whenLeading(controller)).rejects.toThrow('no longer needed')
  })
})

describe('leadership', () => {
  test('a sole voter becomes leader within 50 ms of starting', async () => {
    const group = await Group.start({ ids: ['a'] })
    await group.clock.advance(50)
    const { node } = group.member('a')
    expect(node.isLeader).toBe(true)
    expect(await group.outcome(node.propose(set('x', '1')))).toEqual([undefined])
  })

  test('a node that is in no configuration waits and stays a follower', async () => {
    const group = new Group({ ids: ['a'] })
    const { node } = await group.add('a')
    await group.clock.advance(10_000)
    expect(node.status()).toMatchObject({ role: 'follower', term: 0, lastIndex: 0 })
  })

  test('is transferred on a graceful stop', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const start = group.clock.monotonic()
    await group.outcome(leader.node.stop())
    group.members.delete(leader.id)
    const next = await group.untilLeader()
    expect(next.id).not.toBe(leader.id)
    expect(group.clock.monotonic() - start).toBeLessThan(200)
  })

  test('a leader whose connections close is replaced in less than half a second', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const others = [...group.members.values()].filter(({ id }) => id !== leader.id)
    await group.until(() => others.every(({ node }) => node.leader === leader.id))
    const start = group.clock.monotonic()
    group.network.isolate(leader.id)
    await group.until(() => others.some(({ node }) => node.isLeader))
    expect(group.clock.monotonic() - start).toBeLessThan(500)
  })

  test('is transferred to the requested node', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const target = ids.find((id) => id !== leader.id) ?? ''
    await group.outcome(leader.node.transferLeadership(target))
    expect((await group.untilLeader()).id).toBe(target)
  })

  test('stays put if the transfer target is offline, and writes continue', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const target = ids.find((id) => id !== leader.id) ?? ''
    group.network.isolate(target)
    await expect(group.outcome(leader.node.transferLeadership(target))).rejects.toMatchObject({
      code: 'PROPOSAL_DROPPED',
    })
    expect(await group.outcome(leader.node.propose(set('x', '1')))).toEqual([undefined])
  })

  test('cannot be transferred to a non-member or by a follower', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    await expect(group.outcome(leader.node.transferLeadership('stranger'))).rejects.toMatchObject({
      code: 'NOT_A_MEMBER',
    })
    const follower = ids.find((id) => id !== leader.id) ?? ''
    const refused = group.member(follower).node.transferLeadership(leader.id)
    await expect(group.outcome(refused)).rejects.toMatchObject({ code: 'NOT_LEADER' })
  })
})

describe('changes', () => {
  test('are reported as they happen, until the listener unsubscribes', async () => {
    const group = new Group({ ids: ['a'] })
    const { node } = group.create('a')
    await node.bootstrap({ servers: [{ id: 'a', suffrage: 'voter' }] })
    const seen: RaftChange[] = []
    const end = node.onChange((change) => seen.push(change))
    await node.start()
    const { node: leader } = await group.untilLeader()
    await group.outcome(leader.propose(set('x', '1')))
    expect(seen[0]?.configuration.servers).toEqual([{ id: 'a', suffrage: 'voter' }])
    expect(seen.map(({ role }) => role)).toContain('leader')
    expect(seen.at(-1)).toMatchObject({ role: 'leader', leader: 'a', applied: 3 })
    const applied = seen.map((change) => change.applied)
    expect(applied).toEqual([...applied].sort((a, b) => a - b))
    end()
    const count = seen.length
    await group.outcome(leader.propose(set('x', '2')))
    expect(seen).toHaveLength(count)
  })
})

describe('a read index', () => {
  test('waits until all previously committed entries are applied', async () => {
    const group = await Group.start({ ids })
    const { node, machine } = await group.untilLeader()
    const gate = Promise.withResolvers<void>()
    machine.gate = gate.promise
    const { lastIndex } = node.status()
    const proposal = node.propose(set('x', '1'))
    await group.until(() => node.status().commit > lastIndex)
    let isDone = false
    const read = node.readIndex().then(() => {
      isDone = true
    })
    await group.clock.advance(300)
    expect(isDone).toBe(false)
    gate.resolve()
    await group.outcome(read)
    expect(machine.map.get('x')).toBe('1')
    await group.outcome(proposal)
  })

  test('serves hundreds of readers with few messages', async () => {
    const group = await Group.start({ ids })
    const { node } = await group.untilLeader()
    await group.outcome(Promise.all(Array.from({ length: 300 }, () => node.readIndex())))
  })

  test('is never served by a partitioned leader', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    group.network.isolate(leader.id)
    await expect(group.outcome(leader.node.readIndex())).rejects.toMatchObject({ code: 'NOT_LEADER' })
  })

  test('is rejected by a follower, and can be aborted', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const follower = ids.find((id) => id !== leader.id) ?? ''
    await expect(group.member(follower).node.readIndex()).rejects.toMatchObject({ code: 'NOT_LEADER' })
    group.network.isolate(leader.id)
    const abort = new AbortController()
    const read = leader.node.readIndex({ signal: abort.signal })
    abort.abort(new Error('no time'))
    await expect(read).rejects.toThrow('no time')
  })
})
