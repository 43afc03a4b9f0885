import { describe, expect, test } from 'vitest'
import { blank, Cluster, defaults } from './cluster.ts'

function leading(...ids: string[]): Cluster {
  const cluster = new Cluster(ids)
  cluster.elect('a')
  cluster.run(4)
  return cluster
}
const outputsOf = (cluster: Cluster, id: string) => cluster.at(id).outputs
const refusals = (cluster: Cluster, id: string) =>
  outputsOf(cluster, id).flatMap((output) => output.refused.map((refusal) => refusal.code))
const reads = (cluster: Cluster, id: string) => outputsOf(cluster, id).flatMap((output) => output.reads)
const transfer = (cluster: Cluster, to: string | undefined) => cluster.step('a', { type: 'transfer', context: 7, to })

describe('dissertation 3.10: leadership transfer', () => {
  test('elects the target immediately, although followers still hear from the old leader', () => {
    const cluster = leading('a', 'b', 'c')
    transfer(cluster, 'c')
    cluster.settle()
    expect(cluster.leader()).toBe('c')
    expect(cluster.at('c').status.term).toBe(3)
  })

  test('picks the voter with the longest log if no target is given', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('b')
    cluster.propose('a', 'x')
    cluster.run(3)
    cluster.heal()
    transfer(cluster, undefined)
    cluster.settle()
    expect(cluster.leader()).toBe('c')
  })

  test.each(['a', 'x', 'n'])('rejects a transfer to %s', (to) => {
    const cluster = leading('a', 'b')
    cluster.start('n', blank)
    cluster.step('a', { type: 'conf-change', context: 1, change: { type: 'add-non-voter', id: 'n' } })
    cluster.run(2)
    transfer(cluster, to)
    expect(refusals(cluster, 'a')).toEqual(['UNKNOWN_SERVER'])
  })

  test('rejects a transfer when no other voter is available', () => {
    const cluster = leading('a')
    transfer(cluster, undefined)
    expect(refusals(cluster, 'a')).toEqual(['UNKNOWN_SERVER'])
  })

  test('aborts after an election timeout and accepts proposals again', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('c')
    cluster.propose('a', 'x')
    transfer(cluster, 'c')
    cluster.propose('a', 'refused')
    cluster.step('a', { type: 'conf-change', context: 1, change: { type: 'remove', id: 'c' } })
    transfer(cluster, 'b')
    expect(refusals(cluster, 'a')).toEqual(['TRANSFER_IN_PROGRESS', 'TRANSFER_IN_PROGRESS', 'TRANSFER_IN_PROGRESS'])
    cluster.run(defaults.electionTicks)
    expect(
      outputsOf(cluster, 'a')
        .flatMap((output) => output.refused)
        .at(-1),
    ).toMatchObject({
      context: 7,
      code: 'PROPOSAL_DROPPED',
    })
    cluster.propose('a', 'y')
    cluster.settle()
    expect(cluster.leader()).toBe('a')
    expect(cluster.at('a').status.commit).toBe(4)
  })

  test('aborts immediately if the target is unreachable', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('c')
    transfer(cluster, 'c')
    cluster.settle()
    expect(refusals(cluster, 'a')).toEqual(['PROPOSAL_DROPPED'])
  })

  test('accepts TimeoutNow only from the leader', () => {
    const cluster = leading('a', 'b', 'c')
    for (const from of ['b', 'x']) cluster.at('c').receive(from, 'timeout-now', { term: 0 })
    expect(cluster.at('c').status).toMatchObject({ role: 'follower', leader: 'a', term: 2 })
    cluster.at('c').receive('a', 'timeout-now', { term: 0 })
    expect(cluster.at('c').status).toMatchObject({ role: 'candidate', term: 3 })
  })
})

describe('dissertation 6.4: linearizable reads', () => {
  const read = (cluster: Cluster, context: number) => cluster.step('a', { type: 'read', context })

  test('serves a read at the commit index once a quorum acknowledges a later request', () => {
    const cluster = leading('a', 'b', 'c')
    read(cluster, 1)
    expect(reads(cluster, 'a')).toEqual([])
    cluster.settle()
    expect(reads(cluster, 'a')).toEqual([{ context: 1, index: 2 }])
  })

  test('ignores acknowledgements of requests sent before the read', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.tick('a', 2)
    const early = cluster.network.splice(0)
    read(cluster, 1)
    cluster.network = early
    cluster.settle()
    expect(reads(cluster, 'a')).toEqual([])
    cluster.tick('a', 2)
    cluster.settle()
    expect(reads(cluster, 'a')).toHaveLength(1)
  })

  test('batches reads into shared heartbeat rounds', () => {
    const cluster = leading('a', 'b', 'c')
    for (let context = 0; context < 100; context++) read(cluster, context)
    const asked = cluster.network.filter((message) => message.type === 'heartbeat').length
    cluster.settle()
    expect(asked).toBe(2)
    expect(reads(cluster, 'a').map((state) => state.context)).toEqual(Array.from({ length: 100 }, (_, i) => i))
  })

  test('a partitioned leader serves no reads, and rejects them when it steps down', () => {
    const cluster = leading('a', 'b', 'c')
    cluster.cut('a')
    read(cluster, 1)
    for (let i = 0; i < defaults.leaseTicks; i++) cluster.tick('a')
    expect(reads(cluster, 'a')).toEqual([])
    expect(refusals(cluster, 'a')).toEqual(['NOT_LEADER'])
  })

  test('a new leader waits until it has committed an entry in its term', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.at('a').syncs = false
    for (let i = 0; i < 60 && cluster.at('a').status.role !== 'leader'; i++) {
      cluster.tick('a')
      cluster.sync('a')
      while (cluster.network.length > 0 && cluster.at('a').status.role !== 'leader') {
        cluster.deliver()
        cluster.sync('a')
      }
    }
    expect(cluster.at('a').status).toMatchObject({ role: 'leader', commit: 0 })
    read(cluster, 1)
    expect(reads(cluster, 'a')).toEqual([])
    cluster.at('a').syncs = true
    cluster.sync('a')
    cluster.run(3)
    expect(reads(cluster, 'a')).toEqual([{ context: 1, index: 2 }])
  })

  test('a sole voter serves reads immediately', () => {
    const cluster = leading('a')
    read(cluster, 1)
    expect(reads(cluster, 'a')).toEqual([{ context: 1, index: 2 }])
  })

  test('a follower rejects reads and names the leader', () => {
    const cluster = leading('a', 'b')
    cluster.step('b', { type: 'read', context: 1 })
    expect(outputsOf(cluster, 'b').at(-1)?.refused).toEqual([{ context: 1, code: 'NOT_LEADER', leader: 'a' }])
  })
})
