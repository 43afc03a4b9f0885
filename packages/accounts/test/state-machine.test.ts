import {
  ownPinOf,
  type Pin,
  PinType,
  pinOf,
  REQUEST_STATUSES,
  type RequestQuery,
  type Rows,
  requestersOf,
} from '@cluster/interface'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  accountLines,
  type Command,
  higher,
  isHolding,
  isListed,
  matchesQuery,
  parseBackupLine,
  parseCommand,
  queryRequests,
  restoreCommandOf,
  type StoredRequest,
} from '../src/index.ts'
import { indexKeysOf } from '../src/keys.ts'
import { State } from './state.ts'

const CIDS = ['bafkqaalb', 'bafkqaalc', 'bafkqaald'] as const
const PEER = '12D3KooWHHzSeKaY8xuZVzkLbKFfvNgPPeKhFBGrMbNzbm5akpqu'
const ACCOUNTS = ['alice', 'alice2'] as const
const QUOTA = { pins: 5, bytes: 20 }
const operation = '0123456789ab pin 1 0 '

const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 2 })
const account = fc.constantFrom(...ACCOUNTS)
const cid = fc.constantFrom(...CIDS)
const slot = fc.nat(8)
const idOf = (n: number) => `${n}`.repeat(12)
const id = slot.map(idOf)
const factor = fc.constantFrom(-1, 1, 2)
const name = fc.constantFrom('', 'site', 'SITE', 'other site')
const metadata = fc.constantFrom<Record<string, string>>(
  {},
  { k: 'v' },
  { k: 'w', l: 'v' },
  JSON.parse('{"__proto__":"v"}'),
)
const mode = fc.constantFrom('recursive', 'direct')
const time = fc.integer({ min: 1, max: 30 })

const put = fc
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

type Action = Command | { type: 'own'; cid: string; pin: Pin | undefined } | { type: 'reallocate'; cid: string }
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
const UPGRADE: Command = { type: 'version', version: 2 }
const recount = fc.record({ type: fc.constant('recount'), account, ids: fc.array(id) })
const ofVersion1 = fc.array<Action>(action, { maxLength: 60, size: 'max' })
const ofVersion2 = fc.array<Action>(fc.oneof({ arbitrary: action, weight: 20 }, recount), {
  maxLength: 60,
  size: 'max',
})
const actions = fc.tuple(ofVersion1, ofVersion2).map(([before, after]) => [...before, UPGRADE, ...after])

/** Each CID once, with its largest size. */
const bytesOf = (requests: readonly StoredRequest[]): number =>
  CIDS.map((cid) => requests.filter((request) => request.cid === cid && request.state !== 'retired'))
    .map((same) => Math.max(0, ...same.map(({ size = 0 }) => size)))
    .reduce((a, b) => a + b)

const requestsIn = ({ stored }: State): StoredRequest[] =>
  [...stored].flatMap(([key, value]) => (key.startsWith('r ') ? JSON.parse(value) : []))

/** Runs the actions, and calls `check` after each with the pins that the administrator has asked for. */
function run(all: readonly Action[], check: (state: State, own: ReadonlyMap<string, Pin>) => void = () => {}): State {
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

it('a CID is pinned exactly while something needs it, with the highest replication and depth', () => {
  const check = (state: State, own: ReadonlyMap<string, Pin>) => {
    for (const cid of CIDS) {
      const requests = requestsIn(state).filter((request) => request.cid === cid && isHolding(request))
      const needs = [...requests, ...(own.has(cid) ? [own.get(cid) as Pin] : [])]
      const pin = state.getSync(cid)
      expect(pin !== undefined).toBe(needs.length > 0)
      if (pin === undefined) continue
      expect(pin.replicationFactorMax).toBe(needs.map((need) => need.replicationFactorMax).reduce(higher))
      expect(pin.mode).toBe(needs.some((need) => need.mode === 'recursive') ? 'recursive' : 'direct')
      expect(pin.allocations).toEqual(pin.replicationFactorMax < 0 ? [] : [PEER])
      expect(new Set(requestersOf(pin))).toEqual(new Set(requests.map((request) => request.account)))
      const { allocations: _, timestamp: __, ...wanted } = own.get(cid) ?? pin
      if (own.has(cid)) expect(ownPinOf(pin)).toMatchObject(wanted)
      else expect(ownPinOf(pin)).toBeUndefined()
    }
  }
  fc.assert(fc.property(actions, (all) => void run(all, check)))
})

it('usage and indexes match the requests, and only replacements exceed a quota, within bounds', () => {
  const check = (state: State) => {
    const requests = requestsIn(state)
    const indexed = [...state.stored.keys()].filter((key) => /^[snmcwe] /.test(key))
    expect(indexed.sort()).toEqual(requests.flatMap(indexKeysOf).sort())
    for (const name of ACCOUNTS) {
      const own = requests.filter((request) => request.account === name)
      const usage = state.tables.usage(name)
      const { shared = [], single = [] } = Object.groupBy(own, ({ sharesCharge }) =>
        sharesCharge ? 'shared' : 'single',
      )
      expect([usage.pins, usage.bytes]).toEqual([
        own.length,
        single.reduce((sum, { size = 0 }) => sum + size, bytesOf(shared)),
      ])
      expect(usage.credit ?? 0).toBe(own.reduce((sum, { credit = 0 }) => sum + credit, 0))
      for (const status of REQUEST_STATUSES)
        expect(usage[status]).toBe(own.filter((request) => isListed(request) && request.status === status).length)
      const factor = state.tables.version > 1 ? 2 : 1
      expect(usage.pins <= factor * QUOTA.pins && usage.bytes <= factor * QUOTA.bytes).toBe(true)
    }
  }
  fc.assert(fc.property(actions, (all) => void run(all, check)))
})

it('after a recount, each CID is charged once, whichever version wrote its requests', () => {
  const ids = Array.from({ length: 9 }, (_, i) => idOf(i))
  fc.assert(
    fc.property(actions, (all) => {
      const state = run([...all, { type: 'recount', account: 'alice', ids }])
      expect(state.tables.usage('alice').bytes).toBe(
        bytesOf(requestsIn(state).filter(({ account }) => account === 'alice')),
      )
    }),
  )
})

it('applying a command twice, as a retry does, changes no request or pin', () => {
  fc.assert(
    fc.property(actions, (all) => {
      const [once, twice] = [
        run(all),
        run(all.flatMap((each): Action[] => (each.type === 'reallocate' ? [each] : [each, each]))),
      ]
      expect(new Set(requestsIn(twice))).toEqual(new Set(requestsIn(once)))
      expect([...twice.pins.keys()].sort()).toEqual([...once.pins.keys()].sort())
    }),
  )
})

const query: fc.Arbitrary<RequestQuery> = fc.record(
  {
    cids: fc.subarray([...CIDS]),
    name,
    match: fc.constantFrom('exact', 'iexact', 'partial', 'ipartial'),
    statuses: fc.subarray([...REQUEST_STATUSES]),
    metadata,
    before: time,
    after: time,
  },
  { requiredKeys: [] },
)

it('the pages of a query are the matching requests, in order, with their count', async () => {
  await fc.assert(
    fc.asyncProperty(
      actions,
      fc.array(query, { minLength: 8 }),
      fc.integer({ min: 1, max: 4 }),
      async (all, queries, limit) => {
        const state = run(all)
        for (const wanted of queries) {
          const expected = requestsIn(state)
            .filter((request) => matchesQuery(request, wanted))
            .sort((a, b) => (a.account === b.account ? b.createdAt - a.createdAt : a.account < b.account ? -1 : 1))
          const found: StoredRequest[] = []
          let cursor: string | undefined
          do {
            const page = await queryRequests(state.rows, ACCOUNTS, { ...wanted, limit, cursor, withCount: true })
            expect(page.count).toBe(expected.length - found.length)
            found.push(...page.requests)
            cursor = page.next
          } while (cursor !== undefined)
          expect(found).toEqual(expected)
        }
      },
    ),
  )
})

it.each<RequestQuery>([{}, { statuses: ['queued'] }, { name: 'none' }, { name: 'n7' }, { metadata: { k: 'none' } }])(
  'the query %j reads no more rows than it returns, plus one',
  async (wanted) => {
    const state = new State()
    const options = { cid: CIDS[0], metadata: {}, origins: [], replicationFactorMin: -1, replicationFactorMax: -1 }
    for (let i = 0; i < 200; i++) {
      const request = { ...options, account: 'admin', id: `${i}`.padStart(12, '0'), name: `n${i}`, createdAt: 1 }
      state.apply({ type: 'put', how: 'create', allocations: [], request: { ...request, mode: 'recursive' } })
    }
    const { requests } = await queryRequests(state.rows, ['admin'], { ...wanted, limit: 10, withCount: true })
    expect(state.scanned).toBeLessThanOrEqual(requests.length + 1)
  },
)

it('a backup restores every request that is still needed', async () => {
  await fc.assert(
    fc.asyncProperty(actions, async (all) => {
      const linesOf = async (state: State) =>
        (await Array.fromAsync(accountLines({ rows: state.rows, pin: (cid) => state.getSync(cid) })))
          .join('')
          .split('\n')
          .flatMap((line) => (line === '' ? [] : parseBackupLine(JSON.parse(line))))
      const lines = await linesOf(run(all))
      const restored = new State()
      restored.apply(UPGRADE)
      for (const line of lines) expect(restored.apply(restoreCommandOf(line)).refusal).toBeUndefined()
      const withoutPeers = (line: object) => ({ ...line, allocations: undefined })
      expect((await linesOf(restored)).map(withoutPeers)).toEqual(lines.map(withoutPeers))
    }),
  )
})

it('a command with any field replaced is either rejected when it is parsed, or applies without an error', () => {
  const fields = ['id', 'account', 'cid', 'name', 'metadata', 'origins', 'createdAt', 'expiresAt', 'keep', 'size']
  fc.assert(
    fc.property(put, fc.constantFrom(...fields), fc.jsonValue(), (command, field, value) => {
      const changed = { ...command, request: { ...('request' in command && command.request), [field]: value } }
      let parsed: Command
      try {
        parsed = parseCommand(changed)
      } catch (err) {
        return void expect(err).toBeInstanceOf(Error)
      }
      expect([...run([parsed]).stored.keys()].join('')).toMatch(/^[ -~]+$/)
    }),
  )
})

it('the wrapper of a request has a fixed encoding, and survives a restore without the sharded content', async () => {
  const [cid] = CIDS
  const state = run([{ type: 'own', cid, pin: { ...pinOf(cid), type: PinType.shard } }])
  const factors = { replicationFactorMin: 1, replicationFactorMax: 1 }
  const fields = { id: idOf(1), account: 'alice', name: '', metadata: {}, origins: [], createdAt: 1 }
  const request = { ...fields, ...factors, cid, mode: 'recursive' } as const
  state.apply({ type: 'put', how: 'create', request, allocations: [PEER] })
  // The bytes 01 71 00 0a (dag-cbor, identity), 81 d8 2a 46 00 (a list of one link) and the CID.
  const wrapper = 'bafyqacub3avemaabkuaacyi'
  const restored = new State()
  for await (const text of accountLines({ rows: state.rows, pin: (key) => state.getSync(key) }))
    for (const line of text.split('\n').filter(Boolean))
      restored.apply(restoreCommandOf(parseBackupLine(JSON.parse(line))))
  restored.apply({ type: 'put', how: 'update', request: { ...request, name: 'renamed' }, allocations: [] })
  expect([restored.getSync(wrapper)?.allocations, restored.getSync(cid)]).toEqual([[PEER], undefined])
  restored.apply({ type: 'remove', account: 'alice', id: request.id, operation })
  expect(restored.getSync(wrapper)).toBeUndefined()
})

it.each([
  [-1, -1, 'pinned'],
  [-1, 1, 'pinned'],
  [-1, 2, 'queued'],
  [2, 1, 'pinned'],
  [2, 3, 'queued'],
  [2, -1, 'queued'],
])('a pinned request whose minimum changes from %i to %i is %s', (from, to, status) => {
  const state = new State()
  const target = { account: 'admin', id: idOf(1) }
  const request = { ...target, cid: CIDS[0], name: '', metadata: {}, origins: [], createdAt: 1 }
  const put = (min: number) =>
    state.apply({
      type: 'put',
      how: 'update',
      allocations: [],
      request: { ...request, mode: 'recursive', replicationFactorMin: min, replicationFactorMax: min },
    })
  put(from)
  state.apply({ type: 'report', ...target, replicationFactorMin: from, status: 'pinned' })
  expect(put(to).request?.status).toBe(status)
})

it.each<RequestQuery>([{}, { statuses: ['queued', 'pinned'] }])(
  'the query %j finds a request that becomes pinned while it runs',
  async (wanted) => {
    const state = new State()
    const target = { account: 'admin', id: idOf(1), replicationFactorMin: -1 }
    const request = { ...target, cid: CIDS[0], name: '', metadata: {}, origins: [], createdAt: 1 }
    state.apply({
      type: 'put',
      how: 'create',
      allocations: [],
      request: { ...request, mode: 'recursive', replicationFactorMax: -1 },
    })
    const scan: Rows['scan'] = (range) => {
      state.apply({ type: 'report', ...target, status: 'pinned' })
      return state.rows.scan(range)
    }
    expect((await queryRequests({ ...state.rows, scan }, ['admin'], wanted)).requests).toMatchObject([target])
  },
)
