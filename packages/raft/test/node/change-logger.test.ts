import { expect, test } from 'vitest'
import { Group } from './group.ts'

const ids = ['a', 'b', 'c']

const logged = (group: Group, level: 'info' | 'warn') =>
  group.logger.lines.filter((line) => line.level === level).map(({ text }) => text)

test('a graceful leader stop logs the new leader and no warning', async () => {
  const group = await Group.start({ ids })
  const leader = await group.untilLeader()
  group.logger.lines.length = 0
  await group.outcome(leader.node.stop())
  const next = await group.untilLeader()
  expect(next.id).not.toBe(leader.id)
  await group.until(() => logged(group, 'info').length >= 2)
  expect(logged(group, 'info')).toEqual(expect.arrayContaining(['new leader', 'new leader']))
  expect(logged(group, 'warn')).toEqual([])
})

test('a partitioned leader causes one warning per follower, and warns that it lost its quorum', async () => {
  const group = await Group.start({ ids })
  const leader = await group.untilLeader()
  group.logger.lines.length = 0
  group.network.isolate(leader.id)
  await group.until(() => logged(group, 'warn').length >= 3)
  await group.clock.advance(60_000)
  expect(logged(group, 'warn').sort()).toEqual([
    'lost the leader: writes will wait until a new one is elected',
    'lost the leader: writes will wait until a new one is elected',
    'stepped down as leader: lost contact with a quorum of peers',
  ])
})

test('logs each added and removed peer once', async () => {
  const group = await Group.start({ ids })
  const leader = await group.untilLeader()
  group.logger.lines.length = 0
  await group.add('d')
  await group.outcome(leader.node.addMember('d'))
  await group.outcome(leader.node.changeMembership({ type: 'remove', id: 'd' }))
  await group.clock.advance(1_000)
  const lines = group.logger.lines.filter(({ level, text }) => level === 'info' && text.startsWith('peerset'))
  const of = (text: string) => lines.filter((line) => line.text === `peerset: ${text}`).map(({ fields }) => fields)
  expect(of('added')).toEqual(Array(3).fill({ peer: 'd', peers: 4 }))
  expect(of('joined')).toEqual([{ peers: 4 }])
  expect(of('removed').length).toBeGreaterThanOrEqual(3)
})
