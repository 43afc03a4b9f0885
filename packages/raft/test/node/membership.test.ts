import { settle } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { recover } from '../../src/node/bootstrap.ts'
import { MemoryDisk, MemoryStorage } from '../../src/storage/memory-storage.ts'
import { voters } from '../../src/testing/entries.ts'
import { Recorder, sourceOf } from '../../src/testing/transport-recorder.ts'
import { Group, type Member } from './group.ts'
import { set } from './map-machine.ts'

const ids = ['a', 'b', 'c']
const serversOf = ({ node }: Member) => node.status().configuration.servers

describe('joining', () => {
  test('a new node gets the log as a non-voter and becomes a voter', async () => {
    const group = await Group.start({ ids: ['a'] })
    const leader = await group.untilLeader()
    await group.outcome(Promise.all(Array.from({ length: 500 }, (_, i) => leader.node.propose(set(`${i}`, 'x')))))
    const joiner = await group.add('d')
    const suffrages: string[] = []
    leader.node.onChange(({ configuration }) =>
      suffrages.push(configuration.servers.find(({ id }) => id === 'd')?.suffrage ?? ''),
    )
    await group.outcome(leader.node.addMember('d'))
    expect(suffrages).toContain('non-voter')
    expect(serversOf(leader)).toEqual([
      { id: 'a', suffrage: 'voter' },
      { id: 'd', suffrage: 'voter' },
    ])
    await group.until(() => joiner.machine.map.size === 500)
  })

  test('a node that never responds stays a non-voter, and the group remains available', async () => {
    const group = await Group.start({ ids: ['a'] })
    const leader = await group.untilLeader()
    const abort = new AbortController()
    const joining = leader.node.addMember('ghost', { signal: abort.signal })
    await group.clock.advance(5_000)
    expect(serversOf(leader)).toEqual([
      { id: 'a', suffrage: 'voter' },
      { id: 'ghost', suffrage: 'non-voter' },
    ])
    expect(await group.outcome(leader.node.propose(set('x', '1')))).toEqual([undefined])
    abort.abort(new Error('gave up'))
    await expect(group.outcome(joining)).rejects.toThrow('gave up')
    await group.outcome(leader.node.changeMembership({ type: 'remove', id: 'ghost' }))
    expect(serversOf(leader)).toHaveLength(1)
  })

  test('is a no-op for a voter, and resumes for a non-voter', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const { lastIndex } = leader.node.status()
    await group.outcome(leader.node.addMember('b'))
    expect(leader.node.status().lastIndex).toBe(lastIndex)
    await group.outcome(leader.node.changeMembership({ type: 'add-non-voter', id: 'd' }))
    await group.add('d')
    await group.outcome(leader.node.addMember('d'))
    expect(serversOf(leader).at(-1)).toEqual({ id: 'd', suffrage: 'voter' })
  })

  test('serializes concurrent joins', async () => {
    const group = await Group.start({ ids: ['a'] })
    const leader = await group.untilLeader()
    for (const id of ['b', 'c', 'd']) await group.add(id)
    await group.outcome(Promise.all(['b', 'c', 'd'].map((id) => leader.node.addMember(id))))
    expect(new Set(serversOf(leader).map(({ id }) => id))).toEqual(new Set(['a', 'b', 'c', 'd']))
    expect(serversOf(leader).every(({ suffrage }) => suffrage === 'voter')).toBe(true)
  })

  test('fails for a peer that is removed meanwhile, instead of re-adding it', async () => {
    const group = await Group.start({ ids: ['a'] })
    const leader = await group.untilLeader()
    const joining = leader.node.addMember('ghost')
    joining.catch(() => undefined)
    await group.until(() => serversOf(leader).length === 2)
    await group.outcome(leader.node.changeMembership({ type: 'remove', id: 'ghost' }))
    await expect(group.outcome(joining)).rejects.toMatchObject({ code: 'NOT_A_MEMBER', data: { peer: 'ghost' } })
    expect(serversOf(leader)).toEqual([{ id: 'a', suffrage: 'voter' }])
  })

  test('sends a fresh snapshot when that is faster than replaying the complete log', async () => {
    const group = await Group.start({ ids, config: { snapshotThreshold: 50, snapshotIntervalMs: 1_000_000 } })
    const leader = await group.untilLeader()
    for (let i = 0; i < 100; i++) await group.outcome(leader.node.propose(set(`key ${i}`, `${i}`)))
    expect(leader.node.status()).toMatchObject({ snapshotIndex: 0 })
    const joiner = await group.add('d')
    await group.outcome(leader.node.addMember('d'))
    expect(leader.node.status().snapshotIndex).toBeGreaterThanOrEqual(100)
    expect(joiner.node.status().snapshotIndex).toBeGreaterThanOrEqual(100)
    expect(joiner.machine.map.get('key 99')).toBe('99')
  })

  test('sends a snapshot when the log is compacted', async () => {
    const group = await Group.start({
      ids: ['a'],
      config: { snapshotThreshold: 50, snapshotIntervalMs: 100, trailingEntries: 10 },
    })
    const leader = await group.untilLeader()
    for (let round = 0; round < 5; round++) {
      await group.outcome(
        Promise.all(Array.from({ length: 60 }, (_, i) => leader.node.propose(set(`${round}/${i}`, 'x')))),
      )
      await group.clock.advance(200)
    }
    await group.until(() => leader.node.status().snapshotIndex > 200)
    const joiner = await group.add('d')
    await group.outcome(leader.node.addMember('d'))
    await group.until(() => joiner.machine.map.size === 300)
    expect(joiner.node.status().snapshotIndex).toBeGreaterThan(200)
    await group.outcome(joiner.node.stop())
    const again = await group.add('d')
    expect(again.machine.map.size).toBeGreaterThan(200)
    await group.until(() => again.machine.map.size === 300)
  })
})

describe('leaving', () => {
  test('an offline node can be removed', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const gone = ids.find((id) => id !== leader.id) ?? ''
    await group.outcome(group.member(gone).node.stop())
    await group.outcome(leader.node.changeMembership({ type: 'remove', id: gone }))
    expect(serversOf(leader).map(({ id }) => id)).not.toContain(gone)
  })

  test('a leader that removes itself is replaced', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    await group.outcome(leader.node.changeMembership({ type: 'remove', id: leader.id }))
    await group.until(() => group.leaders.some(({ id }) => id !== leader.id))
    expect(leader.node.isLeader).toBe(false)
  })

  test('rejects removing the last voter or a non-member, and concurrent changes', async () => {
    const group = await Group.start({ ids: ['a'] })
    const { node } = await group.untilLeader()
    const remove = (id: string) => node.changeMembership({ type: 'remove', id })
    await expect(group.outcome(remove('a'))).rejects.toMatchObject({ code: 'LAST_PEER' })
    await expect(group.outcome(remove('x'))).rejects.toMatchObject({ code: 'NOT_A_MEMBER', data: { peer: 'x' } })
    const add = (id: string) => node.changeMembership({ type: 'add-voter', id })
    const [first, second] = [add('b'), add('c')]
    await expect(group.outcome(second)).rejects.toMatchObject({ code: 'MEMBERSHIP_CHANGE_PENDING' })
    first.catch(() => undefined)
    await settle()
  })
})

describe('bootstrap', () => {
  test('writes one configuration, in term 1, and nothing the second time', async () => {
    const disk = new MemoryDisk()
    const group = new Group({ ids: ['a'], storage: () => new MemoryStorage(disk) })
    const { node } = group.create('a')
    expect(await node.bootstrap(voters('a', 'b'))).toBe(true)
    expect(await node.bootstrap(voters('x'))).toBe(false)
    await node.stop()
    const found = await new MemoryStorage(disk).open()
    expect(found.hardState).toEqual({ term: 1, vote: undefined, group: '' })
    expect(found.entries).toMatchObject([{ index: 1, term: 1, type: 5, configuration: voters('a', 'b') }])
    const again = group.create('a')
    expect(await again.node.bootstrap(voters('x'))).toBe(false)
  })

  test('rejects a peerset without a voter', async () => {
    const group = new Group({ ids: ['a'] })
    await expect(group.create('a').node.bootstrap({ servers: [] })).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  })
})

describe('forced recovery', () => {
  const disks = () => new Map(ids.map((id) => [id, new MemoryDisk()]))
  const storageOn = (of: Map<string, MemoryDisk>) => (id: string) => new MemoryStorage(of.get(id))

  test('lets a minority continue on its own, with its data', async () => {
    const of = disks()
    const group = await Group.start({ ids, storage: storageOn(of) })
    const leader = await group.untilLeader()
    await group.outcome(leader.node.propose(set('x', '1')))
    for (const id of ids) await group.outcome(group.member(id).node.stop())
    await recover(storageOn(of)(leader.id), voters(leader.id))
    const alone = new Group({ ids, storage: storageOn(of), seed: 9 })
    const member = await alone.add(leader.id)
    await alone.untilLeader()
    expect(await alone.outcome(member.node.propose(set('x', '2')))).toEqual(['1'])
  })

  test('works for several survivors, and rewrites the peerset in snapshots', async () => {
    const of = disks()
    const config = { snapshotThreshold: 20, snapshotIntervalMs: 50, trailingEntries: 0 }
    const group = await Group.start({ ids, storage: storageOn(of), config })
    const leader = await group.untilLeader()
    await group.outcome(Promise.all(Array.from({ length: 60 }, (_, i) => leader.node.propose(set(`${i}`, 'x')))))
    await group.clock.advance(100)
    await group.outcome(leader.node.propose(set('last', '1')))
    await group.until(() => leader.node.status().snapshotIndex > 0)
    for (const id of ids) await group.outcome(group.member(id).node.stop())
    for (const id of ['a', 'b']) await recover(storageOn(of)(id), voters('a', 'b'))
    const rest = new Group({ ids, storage: storageOn(of), seed: 9 })
    for (const id of ['a', 'b']) await rest.add(id)
    const next = await rest.untilLeader()
    expect(next.node.status().configuration).toEqual(voters('a', 'b'))
    expect(await rest.outcome(next.node.propose(set('last', '2')))).toEqual(['1'])
    expect(next.machine.map.size).toBe(61)
  })

  test('fails for a node that was never in a group', async () => {
    await expect(recover(new MemoryStorage(), voters('a'))).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  })
})

/** Creates a non-member that can pose as a leader, by sending messages with any term. */
async function strangerOf(group: Group): Promise<Recorder> {
  const stranger = new Recorder({ id: 'stranger', transport: group.network.transport('stranger') })
  await stranger.transport.start()
  return stranger
}

describe('a leader from outside the group', () => {
  test.each(['its own', 'a later one'])(
    'in a term that is %s is never followed while the members can elect their own leader',
    async (which) => {
      const group = await Group.start({ ids })
      const stranger = await strangerOf(group)
      let stops = 0
      let id = 0
      const attack = async (ms: number): Promise<void> => {
        for (let at = 0; at < ms; at += 20) {
          for (const { id: to, node } of group.members.values()) {
            const { term, lastIndex } = node.status()
            const header = { id: ++id, from: 'stranger', to, term: which === 'its own' ? term : term + 1 }
            const [prevIndex, prevTerm] = [lastIndex, term]
            stranger.transport.send({ ...header, type: 'append', prevIndex, prevTerm, entries: [], commit: 0 })
            stranger.transport.send({ ...header, type: 'heartbeat' })
          }
          await group.clock.advance(20)
          expect([...group.members.values()].map(({ node }) => node.leader)).not.toContain('stranger')
        }
      }
      for (; stops < 3; stops++) {
        await attack(3_000)
        const leader = await group.untilLeader()
        await group.outcome(leader.node.propose(set(`${stops}`, 'x')))
        await group.outcome(leader.node.stop())
        group.members.delete(leader.id)
        await attack(2_000)
        await group.add(leader.id)
      }
      for (const { machine } of group.members.values()) await group.until(() => machine.map.size === stops)
      await stranger.transport.stop()
    },
  )
})

describe('a snapshot from outside the group', () => {
  test('is not stored while there is a leader', async () => {
    const group = await Group.start({ ids })
    const leader = await group.untilLeader()
    const follower = [...group.members.values()].find((member) => member !== leader)
    if (!follower) throw new Error('a follower')
    await group.until(() => follower.node.leader === leader.id)
    const { term } = leader.node.status()
    const stranger = await strangerOf(group)
    const { source, state } = sourceOf([new Uint8Array(1_000)])
    for (const [id, to] of [follower.id, leader.id].entries()) {
      const header = { id, from: 'stranger', to, term: term + 5 }
      stranger.transport.sendSnapshot({ ...header, type: 'snapshot', meta: source.meta }, source)
    }
    await group.until(() => stranger.unreachable.length === 2)
    expect(state.read).toBe(0)
    expect(follower.node.status().term).toBe(term)
    await stranger.transport.stop()
  })
})
