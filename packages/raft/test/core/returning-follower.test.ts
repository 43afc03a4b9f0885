import { expect, test } from 'vitest'
import { blank, Cluster, texts } from './cluster.ts'

test('a follower that rejoins an idle group learns the commit index immediately', () => {
  const c = new Cluster(['a', 'b', 'c'])
  c.elect('a')
  c.propose('a', 'x')
  c.run(5)
  const { disk } = c.at('b')
  c.step('a', { type: 'disconnected', peer: 'b' })
  const back = c.start('b', { ...blank, hardState: disk.hardState, entries: disk.log })
  expect(back.core.status().commit).toBe(0)
  c.run(4)
  expect(back.core.status().commit).toBe(c.at('a').core.status().commit)
  expect(texts(back.applied)).toEqual(['x'])
})

test('a follower that rejected a snapshot from a leader it did not know yet receives it later', () => {
  const c = new Cluster(['a', 'b', 'c'])
  c.cut('c')
  c.elect('a')
  c.propose('a', 'x', 'y')
  c.run(5)
  c.at('a').compact(c.at('a').status.applied, 0)
  c.heal()
  const offer = () => c.network.find(({ type, to }) => type === 'snapshot' && to === 'c')
  for (let i = 0; i < 500 && offer() === undefined; i++) if (c.deliver() === undefined) c.tick('a')
  const { id, from = '', to = '' } = offer() ?? {}
  expect(from).toBe('a')
  c.network = c.network.filter((message) => message.id !== id || message.type !== 'snapshot')
  c.at('a').receive(to, 'snapshot-response', { ...(id && { id }), term: 1, success: false })
  c.run(10)
  expect(c.at('c').status.commit).toBe(c.at('a').status.commit)
})
