import { encodeBroadcast } from '@cluster/crdt'
import { ClusterError } from '@cluster/interface'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { HeadExchange } from '../src/head-exchange.ts'

const replyOf = (changes: object) => async () => JSON.stringify({ topic: 't', heads: '', isWaiting: false, ...changes })
const LONE = {
  self: 'self',
  topic: 't',
  replica: { announcement: new Uint8Array(), receive: () => {}, isSynced: true },
  hasFormerData: false,
  expected: [],
  connectedTrusted: () => [],
  handshake: replyOf({}),
  wasSyncedBefore: false,
  rebroadcastIntervalMs: 1_000,
  clock: new VirtualClock(),
  logger: new MemoryLogger(),
}
const PEERS = {
  empty: replyOf({}),
  blank: replyOf({ isWaiting: true }),
  full: replyOf({ heads: Buffer.from(encodeBroadcast(['a'.repeat(64)])).toString('base64') }),
  syncing: async () =>
    new HeadExchange({ ...LONE, sync: { isWaiting: false, hasBeenSynced: false, expectNoHeads() {} } }).answer(
      '{"crdt":"heads"}',
    ),
  foreign: replyOf({ topic: 'other' }),
  go: () => Promise.reject(new ClusterError('RPC_FAILED', { why: "rpc: can't find method Standing" })),
  failing: () => Promise.reject(new ClusterError('RPC_FAILED', { why: 'unexpected' })),
}
type Name = keyof typeof PEERS

/** The seconds after which a peer that gets no heads stops waiting for them. */
async function secondsOfWaiting(connected: readonly Name[], absent: readonly string[], wasSyncedBefore: boolean) {
  const clock = new VirtualClock()
  let seconds = Number.POSITIVE_INFINITY
  const started = clock.monotonic()
  const sync = {
    isWaiting: true,
    hasBeenSynced: false,
    expectNoHeads() {
      if (sync.isWaiting) seconds = (clock.monotonic() - started) / 1_000
      sync.isWaiting = false
    },
  }
  const { loop } = new HeadExchange({
    ...LONE,
    sync,
    expected: [...connected, ...absent],
    connectedTrusted: () => connected,
    handshake: (peer) => PEERS[peer as Name](),
    wasSyncedBefore,
    clock,
  })
  loop.trigger()
  for (let second = 0; second < 400; second++) {
    await settle()
    await clock.advance(1_000)
  }
  await loop.stop()
  return seconds
}

const NEVER = Number.POSITIVE_INFINITY

test.each<[string, readonly Name[], readonly string[], boolean, number]>([
  ['it knows no trusted peer', [], [], false, 0],
  ['a synced peer has an empty DAG', ['empty'], ['x'], false, 0],
  ['all its peers are new too', ['blank'], [], false, 0],
  ['one peer is new, and another is down', ['blank'], ['x'], false, NEVER],
  ['its only peer is in the middle of its first sync', ['syncing'], [], false, NEVER],
  ['it is new, and its peers are down', [], ['x'], false, NEVER],
  ['it was synced before, and its peers are down', [], ['x'], true, 30],
  ['a Go peer is silent', ['go'], [], true, 180],
  ['its only peer fails to list its heads', ['failing'], [], false, NEVER],
  ['it cannot fetch the heads of a peer', ['full', 'go'], [], true, NEVER],
  ['the only peer has another cluster_name', ['foreign'], [], false, NEVER],
])('the wait for heads if %s', async (_, connected, absent, wasSyncedBefore, seconds) => {
  expect(await secondsOfWaiting(connected, absent, wasSyncedBefore)).toBe(seconds)
})
