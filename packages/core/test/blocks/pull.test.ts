import { linksOf, walkInOrder } from '@cluster/connector-kit'
import { type BlockRun, type PeerId, pinOf, type ReadAhead } from '@cluster/interface'
import type { WantedRun } from '@cluster/peer-kit/harness'
import { BlockReader, blocks, file, put } from '@cluster/replica/harness'
import { pause } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { dagAt } from '../../src/content/files.ts'
import { Downloads } from '../../src/holds/downloads.ts'
import { bytesOf } from '../support/dags.ts'

const CHUNK = 256 << 10
const chunks = Array.from({ length: 64 }, (_, i) => Buffer.alloc(CHUNK, i))
const root = `${file(CHUNK, ...chunks.map((chunk) => put(0x55, chunk)))}`
const pin = { ...pinOf(root), allocations: ['a', 'b'] }

type Holder = (wanted: WantedRun, clock: VirtualClock) => Promise<BlockRun>

function runOf({ cids, bytesMax }: WantedRun): Uint8Array[] {
  const all = cids.map((cid) => blocks.get(cid) ?? new Uint8Array())
  return all.slice(0, Math.max(1, Math.floor(bytesMax / CHUNK)))
}
const far: Holder = (wanted, clock) => pause(clock, 80).then(() => runOf(wanted))

/** The first holder that is asked answers twice, and then behaves like `then`. */
function setUp(then: Holder, other: Holder = far) {
  const clock = new VirtualClock()
  const calls: PeerId[] = []
  const sent = { bytes: 0 }
  const reader = new BlockReader({
    self: 'self',
    members: () => ['self', ...pin.allocations],
    isConnected: () => true,
    policy: { distrusts: () => false },
    ipfs: { blockGetRun: async () => [undefined], sourceCount: () => 0 },
    remote: {
      async pullBlocks(peer, wanted) {
        calls.push(peer)
        const run = await (peer !== calls[0] ? other : calls.length > 2 ? then : far)(wanted, clock)
        for (const data of run) sent.bytes += data?.length ?? 0
        return run
      },
    },
    fetchBlock: () => Promise.reject(new Error('IPFS is not needed')),
    clock,
  })
  const timed = async <T>(work: Promise<T>) => {
    const start = clock.monotonic()
    let ms: number | undefined
    const ended = work.finally(() => (ms = clock.monotonic() - start))
    await clock.advance(0)
    while (ms === undefined) await clock.advance(40)
    return { ms, value: await ended }
  }
  const download = async () => {
    const deps = {
      reader,
      clock,
      downloads: new Downloads(clock),
      pinset: { get: async () => pin },
      ipfs: { resolve: async () => root, blockGet: () => expect.unreachable() },
    }
    const { ms, value } = await timed(dagAt(deps, `/ipfs/${root}`).then(({ file }) => bytesOf(file?.read())))
    expect(value.equals(Buffer.concat(chunks))).toBe(true)
    return ms
  }
  const replicate = async () => {
    using members = reader.forPinning(pin, () => pin.allocations, new AbortController())
    const pull: ReadAhead<CID>['pull'] = (cids, request) => members.pull(cids.map(String), request)
    const get = async (cid: CID) => (await pull([cid], { bytesMax: 0, isNeeded: true }))[0] ?? expect.unreachable()
    const walk = walkInOrder(Object.assign(get, { readAhead: { pull, allow: members.allow } }), {
      root: { cid: CID.parse(root) },
      open: ({ cid }, value) => ({ value, links: linksOf(cid, value).map((link) => ({ cid: link })) }),
    })
    const { ms, value } = await timed(Array.fromAsync(walk))
    expect(Buffer.concat(value.slice(1)).equals(Buffer.concat(chunks))).toBe(true)
    return ms
  }
  return { reader, calls, sent, timed, download, replicate }
}

it('downloads 16 MiB from a distant peer in a few round trips, and each block once', async () => {
  const { download, sent } = setUp(far)
  expect(await download()).toBeLessThanOrEqual(10 * 80)
  expect(sent.bytes).toBeLessThan(65 * CHUNK)
})

describe.each<[string, Holder, number]>([
  ['stalls', () => new Promise(() => {}), 2_500],
  ['fails', () => Promise.reject(new Error('stream reset')), 1_200],
  ['sends wrong bytes', async (wanted) => runOf(wanted).map(() => new Uint8Array(CHUNK).fill(255)), 1_200],
  ['sends empty runs', async () => [], 1_200],
  ['sends only the first block right', async (wanted) => runOf(wanted).map((data, i) => data.subarray(i)), 4_000],
  ['trickles', (wanted, clock) => pause(clock, 14_000).then(() => runOf(wanted)), 2_500],
])('another holder takes over from one that %s', (_, holder, limitMs) => {
  it.each(['download', 'replicate'] as const)('to %s a file', async (action) => {
    expect(await setUp(holder)[action]()).toBeLessThan(limitMs)
  })
})

/** A holder whose line takes this long for each block. */
function withLine(blockMs: number): Holder {
  let freeAt = 0
  return async (wanted, clock) => {
    const run = runOf(wanted)
    freeAt = Math.max(freeAt, clock.monotonic()) + run.length * blockMs
    await pause(clock, freeAt - clock.monotonic())
    return run
  }
}

it('uses the lines of all holders for a pin, and pulls each block once', async () => {
  const { replicate, sent } = setUp(withLine(40), withLine(40))
  expect(await replicate()).toBeLessThan(0.7 * 64 * 40)
  expect(sent.bytes).toBeLessThan(65 * CHUNK)
})

it('leaves little of a pin to a holder with a much slower line', async () => {
  expect(await setUp(withLine(20), withLine(400)).replicate()).toBeLessThan(2 * 64 * 20)
})

it('stays with the only holder after one late reply', async () => {
  let delayMs = 1_500
  const late: Holder = async (wanted, clock) => {
    const ms = delayMs
    delayMs = 80
    return pause(clock, ms).then(() => runOf(wanted))
  }
  const { download, calls } = setUp(late, async () => [undefined])
  await download()
  expect(calls.slice(-5)).toEqual(Array(5).fill(calls[0]))
})

it('asks no second holder for every run on a slow line', async () => {
  const slow = withLine(1_300)
  expect(await setUp(slow, slow).download()).toBeLessThan(1.3 * 64 * 1_300)
})

it('leaves a pin to IPFS soon if no member has reported it, and then skips the silent ones', async () => {
  const { reader, timed, calls } = setUp(far, () => new Promise(() => {}))
  calls.push('nobody')
  using members = reader.forPinning(pin, () => [], new AbortController())
  const pull = () => timed(members.pull([root], { bytesMax: CHUNK, isNeeded: true }))
  expect(await pull()).toEqual({ ms: expect.toSatisfy((ms) => ms < 2_500), value: [] })
  expect(await pull()).toEqual({ ms: 0, value: [] })
})
