import { holdsOnlyObjects, pinOf, requestersOf } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  accountLines,
  type Command,
  hasContent,
  listBuckets,
  listObjects,
  listParts,
  listUploads,
  parseBackupLine,
  parseCommand,
  queryRequests,
  restoreCommandOf,
  scanHistory,
} from '../src/index.ts'
import { CIDS, PEER } from './actions.ts'
import {
  account,
  begin,
  bucket,
  createBucket,
  entriesIn,
  entryCommands,
  erase,
  idOf,
  pinned,
  putObject,
  putPart,
  remove,
  settle,
  stateWith,
  UPLOAD_END,
} from './entries.ts'
import type { State } from './state.ts'

const etagOf = (state: State, key: string) => state.tables.object(account, { bucket, key })?.entry.etag
const objectsIn = async ({ rows }: State) => (await listObjects(rows, account, bucket, {})).items
const linesOf = async (state: State) =>
  (await Array.fromAsync(accountLines({ rows: state.rows, pin: (cid) => state.getSync(cid) })))
    .flatMap((text) => text.split('\n'))
    .flatMap((line) => (line.startsWith('{"request"') ? JSON.parse(line) : []))
const formersIn = async ({ rows }: State) =>
  (await Array.fromAsync(scanHistory(rows, { isOldestFirst: true }, {}))).flat().map(({ former }) => former.request?.id)

it('each current entry has a slot of its own, and the counts and pins match the entries', async () => {
  await fc.assert(
    fc.property(entryCommands, async (commands) => {
      const state = stateWith([])
      for (const command of commands) {
        state.apply(command)
        const all = entriesIn(state)
        const current = all.filter((each) => each.state === undefined)
        const slots = [...state.stored].filter(([key]) => /^[gjy] /.test(key)).map(([, value]) => JSON.parse(value)[0])
        const slotted = current.filter(({ entry }) => entry.kind !== 'bucket')
        expect(slots.sort()).toEqual(slotted.map(({ createdAt }) => createdAt).sort())
        const sizes = current.flatMap(({ entry }) => (entry.kind === 'object' ? entry.size : []))
        const exists = sizes.length > 0 || slotted.length < current.length
        const counts = { name: bucket, objects: sizes.length, bytes: sizes.reduce((a, b) => a + b, 0) }
        expect(await listBuckets(state.rows, account)).toMatchObject(exists ? [counts] : [])
        const { pins, entries = 0, queued, pinned } = state.tables.usage(account)
        expect([pins, entries, queued, pinned]).toEqual([all.length, all.length, 0, 0])
        expect(new Set(state.pins.keys())).toEqual(new Set(all.filter(hasContent).map(({ cid }) => cid)))
      }
    }),
  )
})

it("once the leader's work is done, nothing is held that has left its slot", async () => {
  await fc.assert(
    fc.property(entryCommands, (commands) => {
      const state = stateWith(commands)
      settle(state)
      expect(entriesIn(state).filter((each) => each.state !== undefined)).toEqual([])
      for (const { id } of entriesIn(state)) state.apply(remove(id))
      expect([...state.stored.keys()].filter((key) => /^[qkgjyiwepb] /.test(key))).toEqual([])
      expect(state.tables.usage(account)).toMatchObject({ pins: 0, bytes: 0 })
    }),
  )
})

it('a command for an entry that is applied twice changes nothing more, and succeeds twice', async () => {
  await fc.assert(
    fc.property(entryCommands, (commands) => {
      const state = stateWith([])
      for (const command of commands) {
        const { refusal } = state.apply(command)
        const rows = new Map(state.stored)
        expect(state.apply(command).refusal).toEqual(refusal)
        expect(state.stored).toEqual(rows)
      }
    }),
  )
})

it('a backup restores the buckets and their objects in any order of lines, and nothing else', async () => {
  await fc.assert(
    fc.property(entryCommands, fc.boolean(), async (commands, isReversed) => {
      const state = stateWith(commands)
      const lines = await linesOf(state)
      for (const line of lines) expect(Object.keys(line.request)).toEqual(['v3'])
      const restores = lines.map((line) => restoreCommandOf(parseBackupLine(line)))
      const restored = stateWith(isReversed ? restores.reverse() : restores)
      expect(await linesOf(restored)).toEqual(lines)
      expect(await objectsIn(restored)).toEqual(await objectsIn(state))
      expect(entriesIn(restored).filter(({ entry }) => entry.kind === 'upload' || entry.kind === 'part')).toEqual([])
    }),
  )
})

it.each([
  [[1, 2], '2'],
  [[2, 1], '2'],
])('of the restored objects %j of one key, the newer gets it', (order, etag) => {
  const restore = (n: number): Command => {
    const put = putObject(n, 'a', n)
    return { ...put, how: 'restore', request: { ...put.request, createdAt: 10 * n } }
  }
  expect(etagOf(stateWith(order.map(restore)), 'a')).toBe(etag)
})

it('an overwritten object is held until the new one is pinned, and enters the history once', async () => {
  const state = stateWith([createBucket(), putObject(1, 'a', 0), putObject(2, 'a', 1)])
  state.apply({ ...remove(idOf(1)), ifRetired: true })
  expect([etagOf(state, 'a'), [...state.pins.keys()]]).toEqual(['1', CIDS.slice(0, 2)])
  settle(state)
  expect([[...state.pins.keys()], await formersIn(state)]).toEqual([[CIDS[1]], [idOf(1)]])
})

it.each([
  ['a', { ifNoneMatch: ['*'] }, 'CONDITION_FAILED'],
  ['a', { ifNoneMatch: ['0'] }, 'CONDITION_FAILED'],
  ['a', { ifNoneMatch: ['1'] }, undefined],
  ['a', { ifMatch: ['1'] }, 'CONDITION_FAILED'],
  ['a', { ifMatch: ['1', '0'] }, undefined],
  ['a', { mayOverwrite: false }, 'SCOPE_MISSING'],
  ['a', { mayOverwrite: false, ifMatch: ['1'] }, 'SCOPE_MISSING'],
  ['a', { mayOverwrite: false, ifNoneMatch: ['*'] }, 'CONDITION_FAILED'],
  ['b', { mayOverwrite: false, ifNoneMatch: ['*'] }, undefined],
  ['b', { ifMatch: ['*'] }, 'OBJECT_NOT_FOUND'],
  ['b', { source: { bucket, key: 'gone' } }, 'OBJECT_NOT_FOUND'],
  ['b', { upload: 7 }, 'UPLOAD_NOT_FOUND'],
])('a write of %s with %j has the refusal %s', (key, condition, code) => {
  const state = stateWith([createBucket(), putObject(1, 'a', 0)])
  expect(state.apply(putObject(2, key, 2, condition)).refusal?.code).toBe(code)
  expect(etagOf(state, key) === '2').toBe(code === undefined)
})

it('a copy onto itself does not revert a write that has come in between', () => {
  const state = stateWith([createBucket(), putObject(1, 'a', 0), putObject(2, 'same', 0)])
  const copy = (id: number) => state.apply(putObject(id, 'a', 0, { source: { bucket, key: 'a' } })).refusal?.code
  expect(copy(3)).toBeUndefined()
  state.apply(putObject(4, 'a', 1))
  expect([copy(5), etagOf(state, 'a')]).toEqual(['CONDITION_FAILED', '1'])
})

it('a bucket can be deleted only while it is empty, and takes no object afterwards', () => {
  const state = stateWith([createBucket(), putObject(1, 'a', 0)])
  const commands = [erase(), erase('a', ['1']), erase('a', ['0']), erase(), putObject(2, 'a', 0)]
  expect(commands.map((command) => state.apply(command).refusal?.code)).toEqual([
    'BUCKET_NOT_EMPTY',
    'CONDITION_FAILED',
    undefined,
    undefined,
    'BUCKET_NOT_FOUND',
  ])
})

it('an object needs room in the quota, but no later report releases it', () => {
  const state = stateWith([createBucket(), putObject(1, 'a', 2)], { bytes: 3 })
  expect(state.apply(putObject(2, 'b', 1)).refusal?.code).toBe('QUOTA_EXCEEDED')
  expect(state.apply(putObject(3, 'a', 1)).refusal).toBeUndefined()
  state.apply({ type: 'quota', name: account, change: { bytes: 0 } })
  state.apply({ ...pinned(idOf(3)), status: 'failed', error: 'no', releases: true })
  state.apply({ ...pinned(idOf(3)), size: 99 })
  expect(state.tables.object(account, { bucket, key: 'a' })).toMatchObject({ status: 'pinned', size: 2 })
})

it('a completion needs no further room, ends its upload, and neither that nor its parts leave a history', async () => {
  const parts = [putPart(2, 'a', 1, 2, 0), putPart(3, 'a', 1, 10, 1)]
  const state = stateWith([createBucket(), begin(1, 'a'), ...parts], { bytes: 3, pins: 4 })
  expect(await listParts(state.rows, account, idOf(1), { after: 2, limit: 9 })).toMatchObject([
    { expiresAt: UPLOAD_END, entry: { number: 10 } },
  ])
  expect(state.apply(putObject(4, 'a', 2, { upload: 1 })).refusal).toBeUndefined()
  expect(state.apply(putPart(5, 'a', 1, 3, 0)).refusal?.code).toBe('UPLOAD_NOT_FOUND')
  for (const { request } of parts) state.apply(remove(request.id))
  expect([state.tables.usage(account), await formersIn(state)]).toMatchObject([{ pins: 2, bytes: 3 }, []])
})

it('a query of requests neither finds nor reads entries', async () => {
  const plain = { ...putObject(1, 'a', 0).request, entry: undefined }
  const objects = Array.from({ length: 20 }, (_, i) => putObject(2 + i, `${i}`, 0))
  const state = stateWith([{ type: 'put', how: 'create', request: plain, allocations: [] }, createBucket(), ...objects])
  for (const query of [{}, { cids: [CIDS[0]] }, { statuses: ['queued' as const] }]) {
    state.scanned = 0
    const page = await queryRequests(state.rows, [account], { ...query, withCount: true })
    expect([page, state.scanned]).toMatchObject([{ count: 1, requests: [{ id: plain.id }] }, 1])
  }
})

it('a pin is marked exactly while only objects need it', () => {
  const [cid] = CIDS
  const state = stateWith([createBucket(), putObject(1, 'a', 0)])
  const isMarked = () => holdsOnlyObjects(state.getSync(cid) ?? pinOf(cid))
  expect([isMarked(), requestersOf(state.getSync(cid) ?? pinOf(cid))]).toEqual([true, [account]])
  const plain = { ...putObject(2, 'a', 0).request, entry: undefined }
  const marks = [
    () => state.apply({ type: 'put', how: 'create', request: plain, allocations: [] }),
    () => state.apply(remove(plain.id)),
    () => state.write(cid, { ...pinOf(cid), allocations: [PEER] }),
    () => state.write(cid, undefined),
  ].map((change) => {
    change()
    return isMarked()
  })
  expect(marks).toEqual([false, true, false, true])
})

it.each<[string, Command]>([
  ['an empty key', putObject(1, '', 0)],
  ['a key of 1,025 bytes', putObject(1, `${'é'.repeat(512)}a`, 0)],
  ['a key with a lone surrogate', putObject(1, '\ud800', 0)],
  ['a space in the name of a bucket', createBucket('a b c')],
  ['a bucket with another ID', { ...createBucket(), request: { ...createBucket().request, id: idOf(1) } }],
  ['an object that has failed', { type: 'failed', request: putObject(1, 'a', 0).request, error: '' }],
])('a command with %s is invalid', (_, command) => {
  expect(() => parseCommand(command)).toThrow()
})

const text = (minLength: number, maxLength: number) =>
  fc.string({ unit: fc.constantFrom('a', '/', '.', ' ', '\uffff', '😀'), minLength, maxLength })
const byBytes = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b))

it('the pages of a listing are the keys and common prefixes, in the order of their bytes', async () => {
  const query = fc.record({ prefix: text(0, 1), delimiter: text(0, 2), after: text(0, 2) })
  const count = fc.integer({ min: 1, max: 5 })
  const keys = fc.uniqueArray(text(1, 4), { maxLength: 40, size: 'max' })
  await fc.assert(
    fc.property(keys, query, count, count, async (keys, { prefix, delimiter, after }, limit, chunk) => {
      const state = stateWith([createBucket(), ...keys.map((key, i) => putObject(i, key, 0))])
      state.chunk = chunk
      const shown = (key: string) => {
        const at = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length)
        return at < 0 ? key : key.slice(0, at + delimiter.length)
      }
      const all = new Set(keys.filter((key) => key.startsWith(prefix)).map(shown))
      const expected = [...all].filter((each) => byBytes(each, after) > 0).sort(byBytes)
      const found: string[] = []
      for (let next: string | undefined = after; next !== undefined;) {
        const page = await listObjects(state.rows, account, bucket, { prefix, delimiter, after: next, limit })
        found.push(...[...page.items.map(({ key }) => key), ...page.prefixes].sort(byBytes))
        next = page.next
        expect(next === undefined).toBe(found.length === expected.length)
      }
      expect(found).toEqual(expected)
    }),
  )
})

it('a listing does not read the keys below a common prefix, nor those after its page', async () => {
  const keys = Array.from({ length: 300 }, (_, i) => `${'abc'[i % 3]}/${i}`)
  const state = stateWith([createBucket(), ...keys.map((key, i) => putObject(i, key, 0))])
  expect((await listObjects(state.rows, account, bucket, { delimiter: '/' })).prefixes).toEqual(['a/', 'b/', 'c/'])
  expect((await listObjects(state.rows, account, bucket, { after: 'b/', limit: 2 })).next).toBe('b/10')
  expect(state.scanned).toBeLessThanOrEqual(3 + 3)
})

it('uploads are listed by key and ID, and a page can start between two of one key', async () => {
  const state = stateWith([createBucket(), begin(4, 'a'), begin(1, 'a b'), begin(2, 'a'), begin(3, 'a')])
  const ids = async (after: string, afterId?: string) =>
    (await listUploads(state.rows, account, bucket, { after, afterId })).items.map(({ id }) => Number(id))
  expect([await ids(''), await ids('a'), await ids('a', idOf(2))]).toEqual([[2, 3, 4, 1], [1], [3, 4, 1]])
})
