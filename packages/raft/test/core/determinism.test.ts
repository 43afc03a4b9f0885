import { SeededRandom } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { RaftCore } from '../../src/core/raft-core.ts'
import type { RaftInput, RaftOutput } from '../../src/core/types.ts'
import { bootstrapped, Cluster, defaults, voters } from './cluster.ts'

/** Records all inputs and outputs of one core in a busy cluster. */
function recorded(): { inputs: (RaftInput | { persisted: number } | { applied: number })[]; outputs: RaftOutput[] } {
  const cluster = new Cluster(['a', 'b', 'c'])
  const server = cluster.at('a')
  const inputs: ReturnType<typeof recorded>['inputs'] = []
  const { core } = server
  const step = core.step.bind(core)
  const persisted = core.persisted.bind(core)
  const applied = core.applied.bind(core)
  core.step = (input) => {
    inputs.push(input)
    step(input)
  }
  core.persisted = (seq) => {
    inputs.push({ persisted: seq })
    persisted(seq)
  }
  core.applied = (index) => {
    inputs.push({ applied: index })
    applied(index)
  }
  cluster.run(30)
  for (let i = 0; i < 20; i++) {
    const leader = cluster.leader() ?? 'a'
    cluster.propose(leader, `x${i}`)
    if (i % 5 === 0) cluster.cut('a')
    if (i % 5 === 3) cluster.heal()
    if (i % 7 === 0) cluster.step(leader, { type: 'transfer', context: i, to: 'a' })
    cluster.step(leader, { type: 'read', context: i })
    cluster.run(8)
  }
  return { inputs, outputs: server.outputs }
}

test('the same inputs and random numbers produce the same outputs', () => {
  const { inputs, outputs } = recorded()
  expect(outputs.length).toBeGreaterThan(100)
  const random = new SeededRandom([...'a'].reduce((sum, char) => sum * 31 + char.charCodeAt(0), 7))
  const core = new RaftCore({ ...defaults, id: 'a', random: () => random.next() }, bootstrapped(voters('a', 'b', 'c')))
  const replayed: RaftOutput[] = []
  for (const input of inputs) {
    if ('persisted' in input) core.persisted(input.persisted)
    else if ('applied' in input) core.applied(input.applied)
    else core.step(input)
    for (let output = core.takeOutput(); output !== undefined; output = core.takeOutput()) replayed.push(output)
  }
  expect(replayed).toEqual(outputs)
})
