import type { Quota } from '@cluster/interface'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  type CommandOf,
  isUnreleased,
  likelyBases,
  openComparisons,
  possibleBases,
  type RequestRecord,
  versionsOf,
} from '../src/index.ts'
import { operation, requestsIn } from './actions.ts'
import { State } from './state.ts'

/** The sizes of a DAG's blocks, by their names. */
type Blocks = Readonly<Record<string, number>>
type Put = CommandOf<'put'>

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567'
const sum = (blocks: Blocks) => Object.values(blocks).reduce((a, b) => a + b, 0)
const without = (blocks: Blocks, base: Blocks) => sum({ ...base, ...blocks }) - sum(base)

/** An account, and the peers and the leader that compare its versions. */
function accountWith(quota: Quota, version = 3) {
  const state = new State()
  const { tables } = state
  const account = 'alice'
  state.apply({ type: 'version', version })
  state.apply({ type: 'account', account: { name: account, createdAt: 1, quota } })
  const [numbers, dags] = [new Map<string, number>(), new Map<string, Blocks>()]
  const blocksOf = ({ cid }: { cid: string }) => dags.get(cid) ?? {}
  const requestOf = (blocks: Blocks, name: string) => {
    const text = JSON.stringify(Object.entries(blocks).sort())
    const n = numbers.get(text) ?? numbers.size
    numbers.set(text, n)
    const cid = `bafkqaaq${BASE32[n >> 5]}${BASE32[n & 31]}a`
    dags.set(cid, blocks)
    const id = `${Buffer.from(name).toString('hex')}${`${n}`.padStart(12, '0')}`
    const options = { metadata: {}, origins: [], replicationFactorMin: -1, replicationFactorMax: -1 }
    return { account, id, cid, name, ...options, mode: 'recursive', createdAt: 1 } as const
  }
  const put = (blocks: Blocks, { name = 'docs', ...fields }: Partial<RequestRecord> = {}, more: Partial<Put> = {}) => {
    const bases = version > 2 ? possibleBases(tables, account, name) : versionsOf(tables, account, name)
    const [difference] = likelyBases(bases, sum(blocks))
      .map((base) => ({ base: base.id, bytes: without(blocks, blocksOf(base)) }))
      .sort((a, b) => a.bytes - b.bytes)
    const sized = { size: sum(blocks), isSizeFinal: true, difference } as const
    const request = { ...requestOf(blocks, name), keep: 100, ...sized, ...fields }
    return state.apply({ type: 'put', how: 'update', allocations: [], request, ...more }).refusal?.code ?? 'ok'
  }
  const report = (blocks: Blocks, name = 'docs', more: Partial<CommandOf<'report'>> = {}) => {
    const { id } = requestOf(blocks, name)
    const pinned = { status: 'pinned', size: sum(blocks), replicationFactorMin: -1 } as const
    return state.apply({ type: 'report', account, id, ...pinned, ...more }).request?.status
  }
  const compareNext = (name: string): boolean => {
    const [open] = openComparisons(tables, account, name)
    if (open === undefined) return false
    const difference = { base: open.base.id, bytes: without(blocksOf(open.version), blocksOf(open.base)) }
    state.apply({ type: 'compared', account, id: open.version.id, difference })
    return true
  }
  const charged = () => requestsIn(state).filter((request) => isUnreleased(request) && request.state !== 'retired')
  return {
    state,
    put,
    report,
    compareNext,
    blocksOf,
    requestOf,
    charged,
    save: (blocks: Blocks, fields: Partial<RequestRecord> = {}) =>
      put(blocks, fields) === 'ok' ? (report(blocks, fields.name) ?? 'pinned') : 'refused',
    remove: (blocks: Blocks, name = 'docs') =>
      state.apply({ type: 'remove', account, id: requestOf(blocks, name).id, operation }),
    settle(name = 'docs') {
      for (let rounds = 0; compareNext(name); rounds++) expect(rounds).toBeLessThan(500)
    },
    bytes: () => tables.usage(account).bytes,
    held: (requests = charged()) => sum(Object.assign({}, ...requests.map(blocksOf))),
  }
}

/** The log changes every night. */
const night = (n: number, more: Blocks = {}): Blocks => ({ photos: 600, [`log ${n}`]: 10, ...more })

it.each([1, 7, 100])('a folder of over half the quota needs room only for its changes, with keep %i', (keep) => {
  const { save, bytes, held } = accountWith({ bytes: 900 })
  for (let n = 0; n < 30; n++) expect([save(night(n), { keep }), bytes()]).toEqual(['pinned', held()])
  expect(save(night(30, { video: 400 }), { keep })).toBe('refused')
})

it('a pending version is charged its changes', () => {
  const { save, put, bytes } = accountWith({ bytes: 1_000 })
  save(night(0))
  expect([put(night(1)), put(night(2)), bytes()]).toEqual(['ok', 'ok', 630])
})

it('a file that changes daily piles up no charges in the versions that stay', () => {
  const { save, remove, settle, bytes } = accountWith({ bytes: 1_000 })
  for (let n = 0; n < 8; n++) save(night(n))
  for (let n = 1; n < 7; n++) remove(night(n))
  expect(bytes()).toBe(680)
  settle()
  expect(bytes()).toBe(620)
})

it('a version that comes back between two others is not paid for twice', () => {
  const { state, save, put, remove, settle, bytes } = accountWith({ bytes: 1_000 })
  const nights = [night(0), night(1, { video: 300 }), night(2, { video: 300 })] as const
  for (const blocks of nights) save(blocks)
  const { createdAt = 0 } = versionsOf(state.tables, 'alice', 'docs')[1] ?? {}
  remove(nights[1])
  put(nights[1], { createdAt, ...{ difference: undefined } }, { how: 'restore', ignoresQuota: true })
  settle()
  expect(bytes()).toBe(930)
})

it.each([2, 3])('content that returns after a night without it counts once, if saved at version %i', (version) => {
  const { state, save, remove, settle, bytes } = accountWith({ bytes: version === 2 ? 3_000 : 1_000 }, version)
  for (const blocks of [night(0), night(1), night(2), { empty: 1 }, night(4)]) expect(save(blocks)).toBe('pinned')
  state.apply({ type: 'version', version: 3 })
  settle()
  expect(bytes()).toBe(641)
  for (const n of [1, 2]) remove(night(n))
  settle()
  expect(bytes()).toBe(621)
})

it('a rollback costs nothing', () => {
  const { save, bytes } = accountWith({ bytes: 630 })
  expect([0, 1, 2, 0, 1].map((n) => save(night(n)))).toEqual(Array(5).fill('pinned'))
  expect(bytes()).toBe(630)
})

it('version 2 charges each version in full, and the switch lowers that without an upload', () => {
  const { state, save, compareNext, settle, bytes } = accountWith({ bytes: 2_000 }, 2)
  expect([0, 1, 2, 3].map((n) => save(night(n)))).toEqual(['pinned', 'pinned', 'pinned', 'refused'])
  expect([compareNext('docs'), bytes()]).toEqual([false, 1_830])
  expect([...state.stored.values()].join()).not.toMatch(/"share"|difference/)
  state.apply({ type: 'version', version: 3 })
  settle()
  expect(bytes()).toBe(630)
})

it('a version that was admitted for what it displaces cannot stay next to that', () => {
  const { save, put, report } = accountWith({ bytes: 1_000 })
  save({ a: 100, b: 600 }, { keep: 1 })
  const next = { a: 100, c: 600 }
  expect([put(next, { keep: 1 }), put(next, { keep: 2 }), report(next)]).toEqual(['ok', 'ok', 'failed'])
})

it('no comparison changes the verdict on a pending version', () => {
  const { state, save, put, report, settle } = accountWith({}, 2)
  for (const n of [0, 1]) save(night(n), { keep: 2 })
  state.apply({ type: 'quota', name: 'alice', change: { bytes: 610 } })
  state.apply({ type: 'version', version: 3 })
  expect(put({ other: 600 }, { keep: 2 })).toBe('QUOTA_EXCEEDED')
  state.apply({ type: 'quota', name: 'alice', change: { bytes: 1_000 } })
  expect(put({ other: 600 }, { keep: 2 })).toBe('ok')
  settle()
  expect(report({ other: 600 })).toBe('pinned')
})

describe('whatever happens to the versions', () => {
  const POOL = Object.entries({ a: 1, b: 2, c: 4, d: 8, e: 16 })
  const content = fc.subarray(POOL, { minLength: 1 }).map((entries): Blocks => Object.fromEntries(entries))
  const name = fc.constantFrom('docs', 'docs', 'docs', 'other')
  const step = fc.record({
    kind: fc.constantFrom(
      ...(['save', 'save', 'save', 'put', 'unsized', 'plain', 'replace', 'restore'] as const),
      ...(['pinned', 'released', 'remove', 'remove', 'compare', 'compare', 'compareAny'] as const),
    ),
    content,
    name,
    keep: fc.constantFrom(1, 3, 100, 100, 100),
    picks: fc.tuple(fc.nat(), fc.nat()),
    createdAt: fc.integer({ min: 1, max: 40 }),
  })
  type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

  function apply(alice: ReturnType<typeof accountWith>, { kind, content, name, keep, picks, createdAt }: Step): void {
    const all = alice.charged()
    const [one, other] = picks.map((pick) => all[pick % all.length])
    const unsized = { size: undefined, isSizeFinal: undefined }
    if (kind === 'save') alice.save(content, { name, keep })
    if (kind === 'put') alice.put(content, { name, keep })
    if (kind === 'unsized') alice.put(content, { name, keep, ...unsized })
    if (kind === 'plain') alice.put(content, { name, keep: undefined })
    if (kind === 'restore') alice.put(content, { name, keep, createdAt }, { how: 'restore', ignoresQuota: true })
    if (kind === 'compare') alice.compareNext(name)
    if (one === undefined || other === undefined) return
    const blocks = alice.blocksOf(one)
    if (kind === 'replace' && alice.requestOf(content, name).id !== one.id)
      alice.put(content, { name, keep }, { replaces: one.id })
    if (kind === 'pinned') alice.report(blocks, one.name)
    if (kind === 'released') alice.report(blocks, one.name, { status: 'failed', error: 'no', releases: true })
    if (kind === 'remove') alice.remove(blocks, one.name)
    // A result can arrive after any other change.
    const difference = { base: other.id, bytes: without(blocks, alice.blocksOf(other)) }
    if (kind === 'compareAny') alice.state.apply({ type: 'compared', account: 'alice', id: one.id, difference })
  }

  const steps = fc.array(step, { maxLength: 50, size: 'max' })
  const quota = fc.constantFrom<Quota>({}, { bytes: 40 }, { bytes: 70 })

  it('the usage covers their blocks, and a comparison only lowers it', async () => {
    const property = fc.property(quota, steps, (quota, steps) => {
      const alice = accountWith(quota)
      for (const next of steps) {
        const [before, ids] = [alice.bytes(), alice.charged().map(({ id }) => id)]
        apply(alice, next)
        expect(alice.bytes()).toBeGreaterThanOrEqual(alice.held(alice.charged().filter((each) => each.isSizeFinal)))
        if (!next.kind.startsWith('compare')) continue
        expect(alice.bytes()).toBeLessThanOrEqual(before)
        expect(alice.charged().map(({ id }) => id)).toEqual(ids)
      }
      alice.settle('docs')
      alice.settle('other')
      for (const { id } of requestsIn(alice.state))
        alice.state.apply({ type: 'remove', account: 'alice', id, operation })
      expect(alice.bytes()).toBe(0)
    })
    await fc.assert(property, { numRuns: 150 })
  })

  it('the usage comes down to their blocks, if no content leaves and returns', async () => {
    const nights = fc.array(
      fc.record({ drops: fc.nat(), adds: fc.nat(50), removes: fc.option(fc.nat(), { freq: 2 }) }),
      {
        minLength: 1,
        maxLength: 25,
        size: 'max',
      },
    )
    const property = fc.property(nights, (nights) => {
      const alice = accountWith({})
      let blocks: Blocks = { first: 100, second: 50, third: 20 }
      for (const [n, { drops, adds, removes }] of nights.entries()) {
        const kept = Object.entries(blocks).toSpliced(drops % 8, 1)
        blocks = { ...Object.fromEntries(kept), [`file ${n}`]: adds + 1 }
        alice.save(blocks)
        const removed = removes === null ? undefined : alice.charged()[removes % alice.charged().length]
        if (removed !== undefined) alice.remove(alice.blocksOf(removed))
      }
      alice.settle()
      expect(alice.bytes()).toBe(alice.held())
    })
    await fc.assert(property)
  })
})
