import { pinOf } from '@cluster/interface'
import { MemoryState } from '@cluster/pinset/harness'
import { cidOf, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { recordCid } from '../src/records.ts'
import { LiveDenylist } from '../src/takedowns/live-denylist.ts'
import { SiteRoots, siteKeysOf } from '../src/takedowns/site-roots.ts'

const [a, b, c] = ['a', 'b', 'c'].map(cidOf) as [string, string, string]
const [A, B, C] = [`/ipfs/${a}`, `/ipfs/${b}`, `/ipfs/${c}`]

it('the CID of a record never changes', () =>
  expect(recordCid('site', 'host example.org')).toMatchInlineSnapshot(
    `"bafkqamddnr2xg5dfoiqhezldn5zgioragb4ho3sjon2e432sobjwmusoomwugvbtlbzgq4kypbewmwkxhfba"`,
  ))

it('a host is also a subdomain of the longest domain', () =>
  expect(siteKeysOf('blog.eu.example.net', ['example.net', 'eu.example.net'])).toEqual([
    'host blog.eu.example.net',
    'subdomain blog',
  ]))

describe('a gateway', () => {
  /** Each list is one raw block, which can be read once it is in `texts`. */
  function setUp() {
    const [state, clock, texts] = [new MemoryState(), new VirtualClock(), new Map<string, string | Promise<string>>()]
    const read = vi.fn(async (cid: string) =>
      Buffer.from(await (texts.get(cid) ?? Promise.reject(new Error('no replica')))),
    )
    const synced = Promise.withResolvers<void>()
    const sync = { isSynced: true, whenSynced: () => synced.promise }
    const sites = new SiteRoots({ domains: () => [], versionsOf: () => [] })
    const live = new LiveDenylist(
      { openRecord: async () => read, clock, logger: new MemoryLogger() },
      state,
      sync,
      sites,
    )
    onTestFinished(() => live.stop())
    const record = (cid: string, kind: string, fields: Record<string, string>) =>
      pinOf(cid, { metadata: { 'pin-record': cid, 'pin-record-kind': kind, 'pin-record-key': 'abuse', ...fields } })
    const list = (cid: string, time: number) => record(cid, 'list', { 'created-at': `${time}` })
    const block = (path: string) => record(recordCid('block', path), 'block', { path })
    const current = () => live.whenComplete({}).then(() => [A, B, C].filter((path) => live.blocks(path)))
    return { state, clock, texts, read, list, block, current, sync, synced }
  }

  it('serves nothing until a list can be read or is removed', async () => {
    const { state, clock, texts, list, current } = setUp()
    state.pin(list(a, 1))
    await expect(current()).rejects.toMatchObject({
      code: 'CONTENT_UNAVAILABLE',
      message: expect.stringMatching(/"abuse".*no replica/),
    })
    state.unpin(a)
    expect(await current()).toEqual([])
    state.pin(list(a, 1))
    await expect(current()).rejects.toThrow('no replica')
    texts.set(a, A)
    await clock.advance(1_000)
    expect(await current()).toEqual([A])
  })

  it('waits only so long for a list', async () => {
    const { state, clock, texts, list, current } = setUp()
    texts.set(a, new Promise(() => {}))
    state.pin(list(a, 1))
    const refused = expect(current()).rejects.toThrow('"abuse" is still being read')
    await settle()
    await clock.advance(10_000)
    await refused
  })

  it('keeps a version in force until it has read the next, and reads each once', async () => {
    const { state, clock, texts, read, list, current } = setUp()
    texts.set(a, A)
    state.pin(list(a, 1))
    expect(await current()).toEqual([A])
    state.pin(list(b, 2))
    state.unpin(a)
    await clock.advance(1_000)
    expect(await current()).toEqual([A])
    texts.set(b, B)
    await clock.advance(10_000)
    expect(await current()).toEqual([B])
    read.mockClear()
    state.replace([list(a, 1), list(b, 2)])
    expect([await current(), read.mock.calls]).toEqual([[B], []])
  })

  it('keeps a removed list in force until the pinset is synced, since its next version may be on its way', async () => {
    const { state, texts, list, current, sync, synced } = setUp()
    texts.set(a, A)
    state.pin(list(a, 1))
    await current()
    sync.isSynced = false
    state.unpin(a)
    expect(await current()).toEqual([A])
    sync.isSynced = true
    synced.resolve()
    await settle()
    expect(await current()).toEqual([])
  })

  it('follows a snapshot, and the changes that arrive while it lists the records', async () => {
    const { state, block, current } = setUp()
    state.pin(block(A))
    expect(await current()).toEqual([A])
    state.replace([block(B)])
    const listing = current()
    state.unpin(block(B).cid)
    state.pin(block(C))
    expect(await listing).toEqual([C])
    state.replace([block(A)])
    const again = current()
    state.replace([block(B)])
    expect(await again).toEqual([B])
  })
})
