import { rawBlock } from '@cluster/ipfs-connector/testing'
import { systemClock, withMethods, yieldToEventLoop } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import { expect, it, vi } from 'vitest'
import { Search } from '../../src/embedded/network/search.ts'

it('backs off, and goes on with the providers that it has not tried', async () => {
  let seconds = 0
  const lookups: number[] = []
  const dialed: string[] = []
  const ids = Array.from({ length: 20 }, (_, i) => `node${i}`)
  const search = new Search({
    routers: [{ name: 'router', findProviders: vi.fn(), ipnsRecords: vi.fn() }],
    gateways: { add() {}, dispatch() {} },
    clock: withMethods(systemClock, { monotonic: () => seconds * 1_000 }),
    signal: new AbortController().signal,
    async lookUp(_router, _cid, onProvider) {
      lookups.push(seconds)
      for (const id of ids) onProvider({ id, addresses: [] })
    },
    connect: async ({ id }) => void dialed.push(id),
    report() {},
  })
  for (; seconds < 200; seconds++) {
    search.find([CID.parse(rawBlock('wanted').cid)])
    await yieldToEventLoop()
  }
  expect(lookups).toEqual([0, 2, 6, 14, 30, 62, 122, 182])
  expect(dialed).toEqual([...ids, ...ids, ...ids.slice(0, 16)])
})
