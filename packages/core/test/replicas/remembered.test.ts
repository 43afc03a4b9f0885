import { nanosOf, pinOf } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LastSeen } from '../../src/replication/replicas/last-seen.ts'
import { Report } from '../../src/replication/replicas/report.ts'
import { cidOf } from '../support/cids.ts'

const pinAt = (ms: number) => ({ ...pinOf(cidOf(`${ms}`)), timestamp: nanosOf(ms) })
const reportsOf = (...peers: string[]) =>
  new Map(peers.map((peer) => [peer, Object.assign(new Report(peer, 1), { error: '' })]))
const [old, restored, later] = [pinAt(1_000), pinAt(2_000), pinAt(6_000)]

it('remembers only the replicas that a peer has reported', () => {
  const lastSeen = new LastSeen(new VirtualClock(), () => undefined)
  expect(lastSeen.held('b', old)).toBe(false)
  lastSeen.recordReplicas(reportsOf('a', 'b'), 5_000, [])
  lastSeen.recordReplicas(reportsOf('a'), 9_000, ['b'])
  lastSeen.changed(restored.cid, restored)
  expect([old, restored, later].map((pin) => lastSeen.held('b', pin))).toEqual([true, false, false])
})

it('knows the pins from before a second peer joined, also when that one is offline', () => {
  const lastSeen = new LastSeen(new VirtualClock(), () => undefined)
  lastSeen.recordReplicas(reportsOf('a'), 5_000, [])
  lastSeen.recordReplicas(reportsOf('a'), 9_000, ['b'])
  expect([old, later].map((pin) => lastSeen.predatesOthers(pin))).toEqual([true, false])
})
