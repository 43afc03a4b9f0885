import { PinKey, type Quota, type RequestStatus } from '@cluster/interface'
import { expect, it } from 'vitest'
import type { CommandOf, RequestRecord } from '../src/index.ts'
import { State } from './state.ts'

const idOf = (n: number) => `${n}`.padStart(12, '0')
const cidOf = (n: number) => `bafkqaal${'abcdefghijklmnopqrstuvwxyz'[n]}`
const SITE = { name: 'site', keep: 1 }

/** Request `n` is for CID `n` by default. `put` returns the quota that refuses it, and `report` the new status. */
function accountWith(quota: Quota) {
  const state = new State()
  const account = 'alice'
  state.apply({ type: 'version', version: 2 })
  state.apply({ type: 'account', account: { name: account, createdAt: 1, quota } })
  const targetOf = (n: number) => ({ account, id: idOf(n), replicationFactorMin: -1 })
  const put = (n: number, fields: Partial<RequestRecord> = {}, more: Partial<CommandOf<'put'>> = {}) => {
    const defaults = { cid: cidOf(n), name: '', metadata: {}, origins: [], createdAt: n, replicationFactorMax: -1 }
    const request: RequestRecord = { ...targetOf(n), ...defaults, mode: 'recursive', ...fields }
    const { refusal } = state.apply({ type: 'put', how: 'update', allocations: [], request, ...more })
    return refusal?.code === 'QUOTA_EXCEEDED' ? refusal.data.quota : (refusal?.code ?? 'ok')
  }
  const report = (n: number, size: number, status: RequestStatus = 'pinned') =>
    state.apply({ type: 'report', ...targetOf(n), status, size }).request?.status
  return {
    state,
    put,
    report,
    pin: (n: number, size: number, fields: Partial<RequestRecord> = {}) =>
      put(n, fields) === 'ok' ? report(n, size) : 'refused',
    replace: (old: number, n: number) => put(n, {}, { how: 'create', replaces: idOf(old) }),
    remove: (n: number) => state.apply({ type: 'remove', ...targetOf(n), operation: '0123456789ab unpin' }),
    bytes: () => state.tables.usage(account).bytes,
  }
}

it('a CID is charged once, until its last request is removed', () => {
  const { pin, remove, bytes } = accountWith({ bytes: 600 })
  expect([pin(1, 600), pin(2, 600, { cid: cidOf(1) }), bytes()]).toEqual(['pinned', 'pinned', 600])
  remove(1)
  expect(bytes()).toBe(600)
  remove(2)
  expect(bytes()).toBe(0)
})

it.each([
  [1_000, 'pinned', 1_000],
  [1_001, 'failed', 600],
])('at the pin limit, replacing 600 of 1,000 bytes by %i ends as %s', (size, status, usage) => {
  const { pin, replace, report, bytes } = accountWith({ pins: 1, bytes: 1_000 })
  pin(1, 600)
  expect([replace(1, 2), report(2, size), bytes()]).toEqual(['ok', status, usage])
})

it('several replacements can be pending at once', () => {
  const { pin, replace, report, bytes } = accountWith({ pins: 2, bytes: 1_000 })
  for (const n of [1, 2]) pin(n, 450)
  for (const n of [1, 2]) expect([replace(n, n + 2), report(n + 2, 500, 'pinning')]).toEqual(['ok', 'pinning'])
  expect([report(3, 500), report(4, 500), bytes()]).toEqual(['pinned', 'pinned', 1_000])
})

it('a chain of replacements that never finish ends at twice the bytes, or ten more pins', () => {
  const { pin, replace, report, bytes } = accountWith({ bytes: 1_000 })
  pin(1, 600)
  const statuses = [2, 3, 4].map((n) => replace(n - 1, n) === 'ok' && report(n, 600, 'pinning'))
  expect([statuses, bytes()]).toEqual([['pinning', 'pinning', 'failed'], 1_800])
  const few = accountWith({ pins: 1 })
  few.put(0)
  expect(Array.from({ length: 11 }, (_, n) => few.replace(n, n + 1)).indexOf('pins')).toBe(10)
})

it('a replacement that is never fetched makes no room for other content', () => {
  const { pin, replace } = accountWith({ bytes: 1_000 })
  pin(1, 600)
  expect([replace(1, 2), pin(3, 600)]).toEqual(['ok', 'failed'])
})

it('the old content cannot be kept next to its replacement by a second request', () => {
  const { pin, replace, report, bytes } = accountWith({ bytes: 1_000 })
  pin(1, 600)
  replace(1, 2)
  expect([report(2, 600, 'pinning'), pin(3, 600, { cid: cidOf(1) })]).toEqual(['pinning', 'refused'])
  expect([report(2, 600), bytes()]).toEqual(['pinned', 600])
})

it('the content of a pending replacement cannot be kept next to the old by a second request', () => {
  const { pin, replace, report, remove, bytes } = accountWith({ bytes: 1_000 })
  pin(1, 600, SITE)
  replace(1, 2)
  expect(report(2, 600, 'pinning')).toBe('pinning')
  expect(pin(3, 600, { cid: cidOf(2) })).not.toBe('pinned')
  remove(2)
  expect(bytes()).toBe(0)
})

it('the rules of version 2 keep a stale credit, so that existing logs replay alike', () => {
  const { pin, replace, report, bytes } = accountWith({ bytes: 1_000 })
  pin(1, 300)
  replace(1, 2)
  report(2, 500, 'pinning')
  expect([pin(3, 500, { cid: cidOf(2) }), pin(4, 501), pin(5, 500)]).toEqual(['pinned', 'failed', 'pinned'])
  expect(bytes()).toBe(1_300)
})

it('an account over a lowered quota can replace content by less', () => {
  const { state, pin, replace, report } = accountWith({})
  pin(1, 600)
  pin(2, 600)
  state.apply({ type: 'quota', name: 'alice', change: { bytes: 1_000 } })
  expect([replace(1, 3), report(3, 500)]).toEqual(['ok', 'pinned'])
})

it.each([
  [1, 'pinned'],
  [2, 'failed'],
])('with keep %i, a second version of over half the quota ends as %s', (keep, status) => {
  const { pin } = accountWith({ pins: keep, bytes: 1_000 })
  pin(1, 600, { ...SITE, keep })
  expect(pin(2, 600, { ...SITE, keep })).toBe(status)
})

it('a temporary upload is judged like the version that it becomes, and cannot be made permanent', () => {
  const { put, report, remove, bytes } = accountWith({ pins: 1, bytes: 1_000 })
  const upload = { size: 600, metadata: { [PinKey.uploadFor]: 'site' }, expiresAt: 1_000 }
  for (const n of [1, 3]) {
    expect(put(n, upload)).toBe('ok')
    if (n > 1) expect(put(n, { size: 600 })).toBe('bytes')
    expect(put(n + 1, { ...SITE, cid: cidOf(n) }, { upload: idOf(n) })).toBe('ok')
    remove(n)
    expect([report(n + 1, 600), bytes()]).toEqual(['pinned', 600])
  }
})

it.each([
  ['1', 'ok'],
  ['2', 'bytes'],
  ['0', 'bytes'],
  ['many', 'bytes'],
])('an upload that lowers keep from 3 to %s is judged by that if it is valid: %s', (keep, verdict) => {
  const { pin, put } = accountWith({ bytes: 1_000 })
  pin(1, 600, { ...SITE, keep: 3 })
  const metadata = { [PinKey.uploadFor]: 'site', [PinKey.uploadKeep]: keep }
  expect(put(2, { size: 600, metadata, expiresAt: 1_000 })).toBe(verdict)
})

it('bytes that were only accepted for a while do not justify a replacement beyond the quota', () => {
  const chain = accountWith({ bytes: 1_000 })
  chain.pin(1, 750)
  chain.pin(2, 250)
  expect([chain.replace(2, 3), chain.report(3, 250, 'pinning')]).toEqual(['ok', 'pinning'])
  expect([chain.replace(3, 4), chain.report(4, 500)]).toEqual(['ok', 'failed'])
  const site = accountWith({ bytes: 1_000 })
  site.pin(1, 600, SITE)
  expect(site.put(2, { size: 600, metadata: { [PinKey.uploadFor]: 'site' }, expiresAt: 1_000 })).toBe('ok')
  expect([site.replace(2, 3), site.report(3, 600)]).toEqual(['ok', 'failed'])
})
