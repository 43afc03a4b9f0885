import { emptyOverview } from '@cluster/interface/health'
import { expect, it } from 'vitest'
import { encodePeerOverview } from '../../src/common/rpc/peer-overview.ts'

it('a peer does not send other peers how its routers have answered', () => {
  const overview = emptyOverview('id', 'name')
  const routing = [{ kind: 'router', name: 'http://router.test', state: 'unasked' }] as const
  expect(encodePeerOverview({ ...overview, routing })).toBe(encodePeerOverview(overview))
})
