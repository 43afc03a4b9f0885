import { type Pin, pinOf, REQUEST_STATUSES } from '@cluster/interface'
import * as fc from 'fast-check'
import type { Command, StoredRequest } from '../src/index.ts'
import { State } from './state.ts'

export const CIDS = ['bafkqaalb', 'bafkqaalc', 'bafkqaald'] as const
export const PEER = '12D3KooWHHzSeKaY8xuZVzkLbKFfvNgPPeKhFBGrMbNzbm5akpqu'
export const ACCOUNTS = ['alice', 'alice2'] as const
export const QUOTA = { pins: 5, bytes: 20 }
export const operation = '0123456789ab pin 1 0 '

const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 2 })
const account = fc.constantFrom(...ACCOUNTS)
const cid = fc.constantFrom(...CIDS)
const slot = fc.nat(8)
export const idOf = (n: number) => `${n}`.repeat(12)
const id = slot.map(idOf)
const factor = fc.constantFrom(-1, 1, 2)
export const name = fc.constantFrom('', 'site', 'SITE', 'other site')
export const metadata = fc.constantFrom<Record<string, string>>(
  {},
  { k: 'v' },
  { k: 'w', l: 'v' },
  JSON.parse('{"__proto__":"v"}'),
)
const mode = fc.constantFrom('recursive', 'direct')
export const time = fc.integer({ min: 1, max: 30 })

export const put = fc
  .record({
    account,
    slot,
    name,
    metadata,
    factor,
    createdAt: time,
    expiresAt: maybe(time),
    keep: fc.constantFrom(1, 2),
    size: maybe(fc.nat(12)),
    how: fc.constantFrom('create', 'update', 'extend', 'restore'),
    replaces: maybe(id),
  })
  .map(({ slot, factor, how, replaces, keep, ...rest }): Command => {
    const factors = { replicationFactorMin: factor, replicationFactorMax: factor }
    const version = slot < 3 ? { name: 'versions', keep } : {}
    const request = {
      ...rest,
      ...factors,
      ...version,
      id: idOf(slot),
      cid: CIDS[slot % 3] ?? '',
      mode: slot % 4 === 3 ? ('direct' as const) : ('recursive' as const),
      origins: [],
    }
    return {
      type: 'put',
      how,
      request,
      allocations: [PEER],
      operation,
      replaces: how === 'create' ? replaces : undefined,
    }
  })

export type Action = Command | { type: 'own'; cid: string; pin: Pin | undefined } | { type: 'reallocate'; cid: string }
const action = fc.oneof(
  { arbitrary: put, weight: 3 },
  fc.record({ type: fc.constant('remove'), account, id, operation: fc.constant(operation) }),
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('report'),
      account,
      id,
      replicationFactorMin: factor,
      status: fc.constantFrom(...REQUEST_STATUSES),
      size: maybe(fc.nat(12)),
    }),
  },
  fc.tuple(cid, maybe(fc.record({ factor, mode }))).map(([cid, own]): Action => {
    const options = own && {
      name: 'own',
      mode: own.mode,
      replicationFactorMin: own.factor,
      replicationFactorMax: own.factor,
    }
    return { type: 'own', cid, pin: own && { ...pinOf(cid, options), allocations: own.factor < 0 ? [] : [PEER] } }
  }),
  fc.record({ type: fc.constant('reallocate'), cid }),
)
export const UPGRADE: Command = { type: 'version', version: 2 }
const recount = fc.record({ type: fc.constant('recount'), account, ids: fc.array(id) })
const ofVersion1 = fc.array<Action>(action, { maxLength: 60, size: 'max' })
const ofVersion2 = fc.array<Action>(fc.oneof({ arbitrary: action, weight: 20 }, recount), {
  maxLength: 60,
  size: 'max',
})
export const actions = fc.tuple(ofVersion1, ofVersion2).map(([before, after]) => [...before, UPGRADE, ...after])

/** Each CID once, with its largest size. */
export const bytesOf = (requests: readonly StoredRequest[]): number =>
  CIDS.map((cid) => requests.filter((request) => request.cid === cid && request.state !== 'retired'))
    .map((same) => Math.max(0, ...same.map(({ size = 0 }) => size)))
    .reduce((a, b) => a + b)

export const requestsIn = ({ stored }: State): StoredRequest[] =>
  [...stored].flatMap(([key, value]) => (key.startsWith('r ') ? JSON.parse(value) : []))

/** Runs the actions, and calls `check` after each with the pins that the administrator has asked for. */
export function run(
  all: readonly Action[],
  check: (state: State, own: ReadonlyMap<string, Pin>) => void = () => {},
): State {
  const state = new State()
  const own = new Map<string, Pin>()
  /** Combined pins as the reconciler has read them. Only a write of the own pin makes the leader refuse them. */
  const read = new Map<string, Pin>()
  state.apply({ type: 'members', members: [PEER] })
  for (const name of ACCOUNTS) state.apply({ type: 'account', account: { name, createdAt: 1, quota: QUOTA } })
  for (const next of all) {
    if (next.type === 'own') {
      state.write(next.cid, next.pin)
      read.delete(next.cid)
      next.pin === undefined ? own.delete(next.cid) : own.set(next.cid, next.pin)
    } else if (next.type === 'reallocate') {
      const [stale, current] = [read.get(next.cid), state.getSync(next.cid)]
      if (stale !== undefined) state.write(next.cid, stale)
      else if (current !== undefined) read.set(next.cid, current)
    } else state.apply(next)
    check(state, own)
  }
  return state
}
