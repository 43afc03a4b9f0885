import type { ProviderSearch } from '@cluster/interface'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { VirtualClock } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it, vi } from 'vitest'
import type { Provider } from '../../src/embedded/network/router.ts'
import { Search, type SearchDeps } from '../../src/embedded/network/search.ts'
import { SingleFlight } from '../../src/embedded/network/single-flight.ts'

const cid = CID.parse(rawBlock('wanted').cid)

/** Searches once per second, and returns the seconds at which the router was asked. */
async function searchFor(seconds: number, providers: Provider[], deps: Partial<SearchDeps>): Promise<number[]> {
  const clock = new VirtualClock(0)
  const lookups: number[] = []
  const search = new Search({
    routers: [{ name: 'router', findProviders: vi.fn(), findPeer: vi.fn(), ipnsRecords: vi.fn() }],
    gateways: { add() {}, askRecent() {}, dispatch() {} },
    clock,
    signal: new AbortController().signal,
    async findProviders(_router, _cid, onProvider) {
      lookups.push(clock.monotonic() / 1_000)
      for (const provider of providers) onProvider(provider)
    },
    findPeer: async () => [],
    connect: async () => {},
    report() {},
    ...deps,
  })
  for (let second = 0; second < seconds; second++) {
    search.find([cid])
    await clock.advance(0)
    await clock.advance(1_000)
  }
  return lookups
}

it('repeats its lookup less and less often', async () => {
  expect(await searchFor(200, [], {})).toEqual([0, 2, 6, 14, 30, 62, 122, 182])
})

it('dials every provider that one lookup names', async () => {
  const providers = Array.from({ length: 61 }, (_, i) => ({ id: `node${i}`, addresses: ['/ip4/11.0.0.1/tcp/1'] }))
  const dialed: Provider[] = []
  await searchFor(1, providers, { connect: async (provider) => void dialed.push(provider) })
  expect(dialed).toEqual(providers)
})

it.each([[['/old']], [[]]])('dials the current address of a provider whose record has %j', async (addresses) => {
  const reports: ProviderSearch[] = []
  await searchFor(1, [{ id: 'moved', addresses }], {
    findPeer: async () => ['/new'],
    connect: (provider) => (provider.addresses.includes('/new') ? Promise.resolve() : Promise.reject(new Error('no'))),
    report: (search) => reports.push(search),
  })
  expect(reports).toContainEqual(expect.objectContaining({ unreachable: [expect.objectContaining({ node: 'moved' })] }))
  expect(reports.at(-1)).toEqual({ outcome: 'answered', providers: 1, unreachable: [] })
})

it('asks for the address of a dead provider only once', async () => {
  const findPeer = vi.fn(async () => ['/new'])
  const connect = () => Promise.reject(new Error('no'))
  await searchFor(20, [{ id: 'dead', addresses: ['/old'] }], { findPeer, connect })
  expect(findPeer).toHaveBeenCalledOnce()
})

it('shares a call between pins, and repeats it if the pin that started it ends', async () => {
  const flight = new SingleFlight<string>()
  const [first, second, third] = [new AbortController(), new AbortController(), new AbortController()]
  const untilAborted = new Promise<string>((_, reject) => first.signal.addEventListener('abort', reject))
  const ended = flight.run('key', first.signal, () => untilAborted).catch(() => 'ended')
  const others = [
    flight.run('key', second.signal, async () => 'second'),
    flight.run('key', third.signal, async () => 'third'),
  ]
  first.abort()
  expect(await Promise.all([ended, ...others])).toEqual(['ended', 'second', 'second'])
})
