import { pinOf, type StateChange } from '@cluster/interface'
import { SeededRandom, settle } from '@cluster/testkit'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ChangeFeed, type ChangeFeedDeps } from '../src/change-feed.ts'
import { MemoryState } from './memory-state.ts'
import { cidOf } from './samples.ts'

const enter = (deps: Omit<ChangeFeedDeps, 'state'> = {}, before = 0) => {
  const state = new MemoryState()
  for (let n = 0; n < before; n++) state.pin(pinOf(cidOf(n)))
  const feed = new ChangeFeed({ state, ...deps })
  return { state, feed }
}

/** Keeps reading the feed in the background. */
const follow = (feed: ChangeFeed, since?: number) => {
  const seen: StateChange[] = []
  const control = new AbortController()
  const { signal } = control
  const reading = (async () => {
    for await (const some of feed.read({ since, signal })) seen.push(...some)
  })()
  const ended = reading.then(
    () => 'ended',
    (err: unknown) => err,
  )
  onTestFinished(() => control.abort())
  return { seen, control, ended }
}
const indexes = (changes: readonly StateChange[]): string => changes.map(({ type, index }) => `${type} ${index}`).join()

describe('a reader', () => {
  test('gets the changes from now on', async () => {
    const { state, feed } = enter()
    state.pin(pinOf(cidOf(1)))
    const { seen } = follow(feed)
    await settle()
    state.pin(pinOf(cidOf(2), { name: 'two' }))
    state.unpin(cidOf(1))
    await settle()
    state.replace([])
    await settle()
    expect(indexes(seen)).toBe('pin 2,unpin 3,replaced 4')
    expect(seen[0]).toMatchObject({ pin: { name: 'two' } })
  })

  test('gets exactly the changes after its index', async () => {
    const { state, feed } = enter()
    for (let n = 1; n <= 5; n++) state.pin(pinOf(cidOf(n)))
    expect(indexes((await feed.read({ since: 2 }).next()).value ?? [])).toBe('pin 3,pin 4,pin 5')
    expect(indexes((await feed.read({ since: 0 }).next()).value ?? [])).toBe('pin 1,pin 2,pin 3,pin 4,pin 5')
  })

  test('that switches over from a peer that is ahead gets no change twice', async () => {
    const caughtUp = Promise.withResolvers<void>()
    const { state, feed } = enter({ catchUp: () => caughtUp.promise })
    const { seen } = follow(feed, 3)
    await settle()
    for (let n = 1; n <= 4; n++) state.pin(pinOf(cidOf(n)))
    caughtUp.resolve()
    await settle()
    state.pin(pinOf(cidOf(5)))
    await settle()
    expect(indexes(seen)).toBe('pin 4,pin 5')
  })

  test.each([
    ['that is committed', async () => undefined],
    ['that is known without a leader', () => Promise.reject(new Error('no leader'))],
  ])('whose index is ahead of everything %s is told to reread the pinset', async (_, catchUp) => {
    const { state, feed } = enter({ catchUp }, 2)
    const { seen } = follow(feed, 1_500)
    await settle()
    state.pin(pinOf(cidOf(3)))
    await settle()
    expect(indexes(seen)).toBe('replaced 2,pin 3')
  })

  test('is told to reread the pinset if it missed changes from before the start', async () => {
    const { state, feed } = enter({}, 7)
    const { seen } = follow(feed, 6)
    const { seen: known } = follow(feed, 7)
    await settle()
    state.unpin(cidOf(1))
    await settle()
    expect(indexes(seen)).toBe('replaced 7,unpin 8')
    expect(indexes(known)).toBe('unpin 8')
  })

  test.each([
    ['changes', { changesMax: 16 }],
    ['text', { sizeMax: 16 * 256 }],
  ])('is told to reread the pinset if it falls behind the retained changes: %s', async (_, limits) => {
    const { state, feed } = enter(limits)
    const reader = feed.read({ since: 0 })
    state.pin(pinOf(cidOf(1)))
    expect(indexes((await reader.next()).value ?? [])).toBe('pin 1')
    for (let n = 2; n <= 100; n++) state.pin(pinOf(cidOf(n)))
    expect(indexes((await reader.next()).value ?? [])).toBe('replaced 100')
    state.unpin(cidOf(1))
    expect(indexes((await reader.next()).value ?? [])).toBe('unpin 101')
    expect(indexes((await feed.read({ since: 99 }).next()).value ?? [])).toBe('pin 100,unpin 101')
    expect(indexes((await feed.read({ since: 50 }).next()).value ?? [])).toBe('replaced 101')
  })

  test('cannot resume far back in a first sync, but can in what follows', async () => {
    let isFilling = true
    const { state, feed } = enter({ isFilling: () => isFilling })
    const first = async (since: number) => indexes((await feed.read({ since }).next()).value?.slice(0, 1) ?? [])
    for (let n = 1; n <= 2_000; n++) state.pin(pinOf(cidOf(n)))
    isFilling = false
    for (let n = 1; n <= 2_000; n++) state.unpin(cidOf(n))
    expect([await first(0), await first(1_500), await first(2_000)]).toEqual([
      'replaced 4000',
      'pin 1501',
      'unpin 2001',
    ])
  })

  test('stops when it is aborted or the peer stops', async () => {
    const { feed } = enter()
    const [first, second] = [follow(feed), follow(feed)]
    await settle()
    first.control.abort(new Error('enough'))
    expect(await first.ended).toEqual(new Error('enough'))
    feed.stop()
    expect(await second.ended).toMatchObject({ code: 'STOPPED' })
  })
})

test.each(Array.from({ length: 20 }, (_, seed) => seed + 1))(
  'readers that disconnect and resume end up with the same pins: seed %i',
  async (seed) => {
    const random = new SeededRandom(seed)
    const { state, feed } = enter({ changesMax: 24 })
    let known = new Set<string>()
    let since = 0
    for (let turn = 0; turn < 60; turn++) {
      for (let n = random.int(0, 8); n > 0; n--) {
        const cid = cidOf(random.int(1, 12))
        if (random.chance(0.6)) state.pin(pinOf(cid))
        else state.unpin(cid)
      }
      if (random.chance(0.05)) state.replace([pinOf(cidOf(random.int(1, 12)))])
      if (random.chance(0.5)) continue
      const { seen, control } = follow(feed, since)
      await settle()
      control.abort()
      for (const change of seen) {
        since = change.index
        if (change.type === 'pin') known.add(change.pin.cid)
        else if (change.type === 'unpin') known.delete(change.cid)
        // Reread the whole pinset as of now.
        else known = new Set(state.pins.keys())
      }
      expect([...known].sort()).toEqual([...state.pins.keys()].sort())
    }
  },
)
