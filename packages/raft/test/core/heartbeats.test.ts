import { expect, test } from 'vitest'
import { bootstrapped, Cluster, voters } from './cluster.ts'

/** An idle group with the daemon's default timing, in which 20 ticks are a second. */
function idleGroup(): Cluster {
  const c = new Cluster([], { electionTicks: 20, leaseTicks: 20, heartbeatTicks: 4, nonVoterSilenceTicks: 10 })
  for (const id of ['a', 'b', 'n']) c.start(id, bootstrapped([...voters('a', 'b'), { id: 'n', suffrage: 'non-voter' }]))
  c.elect('a')
  c.run(100)
  return c
}

test('an idle non-voter gets a third of the messages of a voter, and keeps its leader', () => {
  const c = idleGroup()
  const received: string[] = []
  for (let tick = 0; tick < 200; tick++) {
    for (const id of ['a', 'b', 'n']) c.tick(id)
    expect(c.at('n').status.leader).toBe('a')
    for (let message = c.deliver(); message !== undefined; message = c.deliver()) received.push(message.to)
  }
  expect(['b', 'n'].map((id) => received.filter((to) => to === id).length)).toEqual([60, 20])
})

test('a non-voter waits half an election timeout longer for the leader', () => {
  const c = idleGroup()
  c.propose('a', 'x')
  c.settle()
  c.tick('n', 29)
  expect(c.at('n').status.leader).toBe('a')
  c.tick('n', 21)
  expect(c.at('n').status.leader).toBeUndefined()
})
