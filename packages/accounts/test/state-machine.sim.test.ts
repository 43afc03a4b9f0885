import { ownPinOf, type Pin, REQUEST_STATUSES, requestersOf } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { higher, isListed, isUnreleased } from '../src/index.ts'
import { indexKeysOf } from '../src/keys.ts'
import { ACCOUNTS, actions, bytesOf, CIDS, PEER, QUOTA, requestsIn, run } from './actions.ts'
import type { State } from './state.ts'

it('a CID is pinned exactly while something needs it, with the highest replication and depth', async () => {
  const check = (state: State, own: ReadonlyMap<string, Pin>) => {
    for (const cid of CIDS) {
      const requests = requestsIn(state).filter((request) => request.cid === cid && isUnreleased(request))
      const needs = [...requests, ...(own.has(cid) ? [own.get(cid) as Pin] : [])]
      const pin = state.getSync(cid)
      expect(pin !== undefined).toBe(needs.length > 0)
      if (pin === undefined) continue
      expect(pin.replicationFactorMax).toBe(needs.map((need) => need.replicationFactorMax).reduce(higher))
      expect(pin.mode).toBe(needs.some((need) => need.mode === 'recursive') ? 'recursive' : 'direct')
      expect(pin.allocations).toEqual(pin.replicationFactorMax < 0 ? [] : [PEER])
      expect(new Set(requestersOf(pin))).toEqual(new Set(requests.map((request) => request.account)))
      const { allocations: _, timestamp: __, ...wanted } = own.get(cid) ?? pin
      if (own.has(cid)) expect(ownPinOf(pin)).toMatchObject(wanted)
      else expect(ownPinOf(pin)).toBeUndefined()
    }
  }
  await fc.assert(fc.property(actions, (all) => void run(all, check)))
})

it('usage and indexes match the requests, and only replacements exceed a quota, within bounds', async () => {
  const check = (state: State) => {
    const requests = requestsIn(state)
    const indexed = [...state.stored.keys()].filter((key) => /^[snmcwe] /.test(key))
    expect(indexed.sort()).toEqual(requests.flatMap(indexKeysOf).sort())
    for (const name of ACCOUNTS) {
      const own = requests.filter((request) => request.account === name)
      const usage = state.tables.usage(name)
      const { shared = [], single = [] } = Object.groupBy(own, ({ sharesCharge }) =>
        sharesCharge ? 'shared' : 'single',
      )
      expect([usage.pins, usage.bytes]).toEqual([
        own.length,
        single.reduce((sum, { size = 0 }) => sum + size, bytesOf(shared)),
      ])
      expect(usage.credit ?? 0).toBe(own.reduce((sum, { credit = 0 }) => sum + credit, 0))
      for (const status of REQUEST_STATUSES)
        expect(usage[status]).toBe(own.filter((request) => isListed(request) && request.status === status).length)
      const factor = state.tables.version > 1 ? 2 : 1
      expect(usage.pins <= factor * QUOTA.pins && usage.bytes <= factor * QUOTA.bytes).toBe(true)
    }
  }
  await fc.assert(fc.property(actions, (all) => void run(all, check)))
})
