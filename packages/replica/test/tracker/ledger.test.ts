import type { PinOwner } from '@cluster/interface'
import { completeFake } from '@cluster/peer-kit/harness'
import { cidOf } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { hadReplica, Ledger } from '../../src/tracker/ledger.ts'
import { ENTRIES, type LedgerMark, markOf } from '../../src/tracker/ledger-store.ts'
import { MemoryLedger } from '../../src/tracker/memory-ledger.ts'

const [a, b] = [cidOf('a'), cidOf('b')]

const withPin = (mark: LedgerMark | undefined) => {
  const ledger = new MemoryLedger()
  if (mark !== undefined) ledger.marks.set(a, mark)
  return { ledger, own: new Ledger(ledger) }
}

it('each entry is stored under the name that it was read from', () => {
  expect(Object.values(ENTRIES).map(markOf)).toEqual(Object.keys(ENTRIES))
})

describe('ownership of an IPFS pin', () => {
  it.each<[boolean, LedgerMark | undefined, PinOwner | undefined]>([
    [true, 'held', 'cluster'],
    [true, 'started', 'cluster'],
    [false, 'started', undefined],
    [false, 'held', 'unnamed'],
    [false, 'started', 'unnamed'],
    [false, 'held', 'user'],
    [false, undefined, 'cluster'],
    [false, undefined, 'unnamed'],
    // The following cases are pins created by an earlier release, or by the Go peer that this peer replaced.
    [true, 'adopted', 'unnamed'],
    [true, 'presumed', 'unnamed'],
    [true, 'adopted', 'cluster'],
    [false, 'adopted', 'user'],
  ])('is %s for the ledger mark %s and the pin owner %s', async (isOwn, mark, owner) => {
    expect(await withPin(mark).own.ownsPin({ ownerOf: async () => owner }, a, {})).toBe(isOwn)
  })

  it('depends only on the ledger if IPFS has no other users', async () => {
    expect(await withPin('held').own.ownsPin(completeFake(), a, {})).toBe(true)
  })
})

it('remembers that a pin is unnamed across another pin and an unpin', async () => {
  const { ledger, own } = withPin('adopted')
  await own.unpinning(a)
  expect(ledger.marks.get(a)).toBe('presumed')
  await own.pinned({ cid: a, maxDepth: -1 })
  expect(ledger.marks.get(a)).toBe('adopted')
})

it.each([
  [true, false],
  [false, true],
])('presumes to own unnamed pins (%s) depending on whether the ledger was lost (%s)', async (isOwn, hasLost) => {
  const ledger = Object.assign(new MemoryLedger(), { hasLost })
  const own = new Ledger(ledger)
  await own.presume(a)
  await own.presume(b)
  expect(await own.ownsPin({ ownerOf: async () => 'unnamed' }, a, {})).toBe(isOwn)
  expect(await own.ownsPin({ ownerOf: async () => 'cluster' }, b, {})).toBe(true)
})

it('keeps a presumption that is made while the pin request is running', async () => {
  const ledger = new MemoryLedger()
  const own = new Ledger(ledger)
  await own.whilePinning([a], () => own.presume(a))
  expect(await ledger.get(a)).toBe('adopted')
})

it.each<[LedgerMark, boolean]>([
  ['held', true],
  ['adopted', true],
  ['held-direct', false],
  ['presumed', false],
])('remembers across failed pin requests and a restart whether %s was a whole replica', async (mark, wasWhole) => {
  const { ledger, own } = withPin(mark)
  await expect(own.whilePinning([a], () => Promise.reject(new Error('not found')))).rejects.toThrow('not found')
  await own.requested(a)
  expect(hadReplica(await new Ledger(ledger).get(a))).toBe(wasWhole)
  await own.unpinning(a)
  expect(hadReplica(await own.get(a))).toBe(false)
})
