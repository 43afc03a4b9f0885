import { ALL, account } from '@cluster/account-service/harness'
import { type AddOptions, type AddSource, type Clock, ClusterError, millisOf, pinOf } from '@cluster/interface'
import { addOptions, cidOf, flat, once } from '@cluster/testkit'
import { clockOffBy, pass, run } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const YEAR = 365 * 86_400_000
const KINDS = ['upload', 'sharded upload', 'version', 'pin by CID'] as const
type Kind = (typeof KINDS)[number]
const OPTIONS: Partial<Record<Kind, Partial<AddOptions>>> = { 'sharded upload': { shard: true }, version: { keep: 9 } }

async function start() {
  const off = { ms: 0 }
  const clock: Clock = clockOffBy(off)
  const { cluster } = await virtualPeer({ clock })
  let count = 0
  /** Gives new content the name "report", two seconds after the last. */
  async function add(kind: Kind): Promise<string> {
    await pass(2_000)
    const text = `${++count}`
    if (kind === 'pin by CID') return (await run(cluster.pin(pinOf(cidOf(text), { name: 'report' })))).cid
    const source: AddSource = { type: 'file', path: 'file', content: once(text) }
    const outputs = cluster.add(ReadableStream.from([source]), addOptions({ name: 'report', ...OPTIONS[kind] }))
    return (await run(Array.fromAsync(outputs))).findLast(({ name }) => name === 'file')?.cid ?? ''
  }
  async function expectNewest(kind: Kind): Promise<void> {
    const cid = await add(kind)
    expect(await cluster.resolveName('report'), kind).toMatchObject({ cid })
  }
  return { cluster, clock, off, add, expectNewest }
}

describe.each(KINDS)('after one %s with the clock a year ahead', (first) => {
  it.each(KINDS)('the name stands for each later %s, and for whatever follows', async (kind) => {
    const { off, add, expectNewest } = await start()
    off.ms = YEAR
    await add(first)
    off.ms = 0
    for (const next of [kind, kind, ...KINDS, ...KINDS.toReversed()]) await expectNewest(next)
  })
})

it.each(['upload', 'pin by CID'] as const)(
  'each %s is the newest once the pin from the future is gone',
  async (kind) => {
    const { cluster, off, add, expectNewest } = await start()
    off.ms = YEAR
    const future = await add('upload')
    off.ms = 0
    await add(kind)
    await run(cluster.unpin(future))
    for (const _ of [1, 2]) await expectNewest(kind)
  },
)

it.each(KINDS)('one %s with the clock a year behind is the newest until the next', async (kind) => {
  const { off, add, expectNewest } = await start()
  await add('upload')
  off.ms = -YEAR
  await expectNewest(kind)
  off.ms = 0
  await expectNewest(kind)
})

it.each(['upload', 'pin by CID'] as const)('the date of a later %s is that of the clock', async (kind) => {
  const { cluster, clock, off, add } = await start()
  off.ms = YEAR
  await add(kind)
  off.ms = 0
  await add(kind)
  expect((await cluster.resolveName('report')).addedAt).toBeCloseTo(clock.now(), -4)
})

it('a request that follows one from the future gets its whole timeout, and no more', async () => {
  const off = { ms: YEAR }
  const { cluster, ipfs } = await virtualPeer({ clock: clockOffBy(off) })
  const { requests } = await account(cluster, 'alice')
  await run(requests.create({ cid: cidOf('early') }))
  off.ms = 0
  ipfs.failingPins.set(cidOf('late'), new ClusterError('IPFS_NO_SPACE', { cid: '', why: 'full' }))
  const { id } = await run(requests.create({ cid: cidOf('late') }))
  await pass(20_000)
  expect(await requests.get(id)).toMatchObject({ status: 'pinning' })
  await pass(30_000)
  expect(await requests.get(id)).toMatchObject({ status: 'failed' })
})

it('a later version has the date of the clock in the pins, the status and the history of its account', async () => {
  const { cluster, clock, off, add } = await start()
  off.ms = YEAR
  await add('version')
  off.ms = 0
  const cid = await add('version')
  const view = cluster.viewOf('admin', ALL)
  const times = [(await view.pinGet(cid)).timestamp, (await run(view.status(cid))).created]
  await run(view.requests.remove((await view.requests.list({ cids: [cid] })).requests[0]?.id ?? ''))
  times.push((await run(flat(cluster.history({ cid }))))[0]?.pin.timestamp)
  for (const time of times) expect(millisOf(time ?? 0n)).toBeCloseTo(clock.now(), -4)
})
