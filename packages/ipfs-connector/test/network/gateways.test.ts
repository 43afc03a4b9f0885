import { errorText } from '@cluster/interface'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { pause } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { Gateways } from '../../src/embedded/network/gateways.ts'

/** Starts to fetch blocks of 8 bytes from a gateway that sends one byte after each gap. */
function fetchWithGaps(gapMs: number, count: number) {
  const clock = new VirtualClock()
  const blocks = Array.from({ length: count }, (_, i) => rawBlock(`${i}`.padStart(8)))
  const wanted = new Set(blocks.map(({ cid }) => CID.parse(cid)))
  const seen = { failures: [] as string[], open: 0, mostOpen: 0 }
  async function* bodyOf(url: string, signal: AbortSignal) {
    for (const byte of blocks.find(({ cid }) => url.includes(cid))?.data ?? []) {
      await pause(clock, gapMs, signal)
      yield Uint8Array.of(byte)
    }
  }
  const get = async (url: string, _accept: string, signal: AbortSignal) => {
    seen.mostOpen = Math.max(seen.mostOpen, ++seen.open)
    return {
      status: 200,
      headers: {},
      origin: '',
      via: '',
      body: bodyOf(url, signal),
      [Symbol.dispose]: () => void seen.open--,
    }
  }
  const gateways = new Gateways(
    { blocks: wanted, signal: new AbortController().signal, onBytes() {}, deliver: (cid) => wanted.delete(cid) },
    { http: { get }, clock, recent: new Map() },
  )
  gateways.add('http://gateway.test', (err) => seen.failures.push(errorText(err)))
  const after = async (ms: number) => {
    await clock.advance(0)
    await clock.advance(ms)
    return { missing: wanted.size, failures: seen.failures, mostOpen: seen.mostOpen }
  }
  return { after }
}

it('finishes slow downloads, one at a time', async () => {
  expect(await fetchWithGaps(29_000, 3).after(3 * 8 * 29_000)).toEqual({ missing: 0, failures: [], mostOpen: 1 })
})

it('ends a download after 30 s of silence', async () => {
  expect(await fetchWithGaps(31_000, 3).after(30_000)).toMatchObject({ missing: 3, failures: ['no data for 30s'] })
})

it('sends a fast gateway eight requests at a time', async () => {
  expect(await fetchWithGaps(10, 40).after(1_000)).toEqual({ missing: 0, failures: [], mostOpen: 8 })
})
