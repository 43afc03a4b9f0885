import { PinType, pinOf, REQUEST_STATUSES, type RequestQuery, type Rows } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  accountLines,
  type Command,
  parseBackupLine,
  parseCommand,
  queryRequests,
  restoreCommandOf,
  type StoredRequest,
} from '../src/index.ts'
import { matchesQuery } from '../src/query.ts'
import {
  ACCOUNTS,
  type Action,
  actions,
  bytesOf,
  CIDS,
  idOf,
  metadata,
  name,
  operation,
  PEER,
  put,
  requestsIn,
  run,
  time,
  UPGRADE,
} from './actions.ts'
import { State } from './state.ts'

it('after a recount, each CID is charged once, whichever version wrote its requests', async () => {
  const ids = Array.from({ length: 9 }, (_, i) => idOf(i))
  await fc.assert(
    fc.property(actions, (all) => {
      const state = run([...all, { type: 'recount', account: 'alice', ids }])
      expect(state.tables.usage('alice').bytes).toBe(
        bytesOf(requestsIn(state).filter(({ account }) => account === 'alice')),
      )
    }),
  )
})

it('applying a command twice, as a retry does, changes no request or pin', async () => {
  await fc.assert(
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
    fc.property(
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
    fc.property(actions, async (all) => {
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

it('a command with any field replaced is either rejected when it is parsed, or applies without an error', async () => {
  const fields = ['id', 'account', 'cid', 'name', 'metadata', 'origins', 'createdAt', 'expiresAt', 'keep', 'size']
  await fc.assert(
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
