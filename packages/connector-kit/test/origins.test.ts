import type { SearchReport } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { type DialOrigin, dialOrigins } from '../src/index.ts'

const dial: DialOrigin = async (address) => {
  if (address.startsWith('/silent')) await new Promise(() => {})
  if (address.startsWith('/quic')) return { reason: 'transport' }
  if (address.startsWith('/relay')) return { reason: 'relay-only' }
  return address.startsWith('/closed') ? { reason: 'failed', detail: 'refused' } : undefined
}

it.each([
  [['/quic/p2p/A', '/silent/p2p/A', '/open/p2p/A'], []],
  [['/quic/p2p/A', '/open/p2p/B'], [{ node: '/quic/p2p/A', reason: 'transport' }]],
  [['/closed/p2p/A', '/quic/p2p/A'], [{ node: '/closed/p2p/A', reason: 'failed', detail: 'refused' }]],
  [['/closed/p2p/A', '/relay/p2p/A'], [{ node: '/relay/p2p/A', reason: 'relay-only' }]],
  [['/silent/p2p/A'], [{ node: '/silent/p2p/A', reason: 'failed', detail: 'no answer yet' }]],
])('reports within seconds the nodes among %j that no address reaches', async (origins, expected) => {
  const clock = new VirtualClock()
  const reports: SearchReport[] = []
  void dialOrigins({ origins }, dial, clock, { onSearch: (report) => reports.push(report) })
  await clock.advance(3_000)
  expect(reports.at(-1)).toEqual({ origins: expected })
})
