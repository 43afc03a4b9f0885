import * as fc from 'fast-check'
import {
  bucketId,
  type Command,
  type CommandOf,
  contentlessRecord,
  type Entry,
  type StoredEntry,
} from '../src/index.ts'
import { CIDS, operation, PEER } from './actions.ts'
import { State } from './state.ts'

type Put = CommandOf<'put'>

export const account = 'alice'
export const bucket = 'photos'
export const UPLOAD_END = 1_000
export const idOf = (n: number): string => n.toString(16).padStart(12, '0')
/** Content `n` has the CID `CIDS[n]`, the ETag `n`, and `n + 1` bytes. */
const contentOf = (n: number) => ({ size: n + 1, etag: `${n}` })

const create = (request: Put['request'], more: Partial<Put> = {}): Put => ({
  type: 'put',
  how: 'create',
  request,
  allocations: [PEER],
  operation,
  ...more,
})

export const createBucket = (name = bucket): Put =>
  create(contentlessRecord(account, bucketId(name), { kind: 'bucket', bucket: name, modifiedAt: 1 }))

export const begin = (id: number, key: string): Put =>
  create({
    ...contentlessRecord(account, idOf(id), { kind: 'upload', bucket, key, modifiedAt: 1, headers: {}, peers: [] }),
    expiresAt: UPLOAD_END,
  })

const withContent = (id: number, content: number, entry: Entry): Put['request'] => ({
  ...createBucket().request,
  id: idOf(id),
  cid: CIDS[content] ?? '',
  size: content + 1,
  entry,
})

export function putObject(
  id: number,
  key: string,
  content: number,
  { upload, ...condition }: Put['condition'] & { readonly upload?: number | undefined } = {},
): Put {
  const completes = upload !== undefined && { uploadId: idOf(upload), parts: [[1], [2, 'sum']] as const }
  const entry = { kind: 'object', bucket, key, modifiedAt: id, headers: { 'content-type': 'a/b' } } as const
  const request = withContent(id, content, { ...entry, ...contentOf(content), ...completes })
  return create(request, { condition: { mayOverwrite: true, ...condition } })
}

export function putPart(id: number, key: string, upload: number, number: number, content: number): Put {
  const entry = { kind: 'part', bucket, key, modifiedAt: id, uploadId: idOf(upload), number } as const
  return create(withContent(id, content, { ...entry, ...contentOf(content) }))
}

export const erase = (key?: string, ifMatch?: readonly string[]): Command => ({
  type: 'erase',
  account,
  bucket,
  key,
  ifMatch,
  operation,
})

export const remove = (id: string): CommandOf<'remove'> => ({ type: 'remove', account, id, operation })

export const pinned = (id: string): CommandOf<'report'> => ({
  type: 'report',
  account,
  id,
  replicationFactorMin: 1,
  status: 'pinned',
})

export function stateWith(commands: readonly Command[], quota = {}): State {
  const state = new State()
  state.apply({ type: 'version', version: 3 })
  state.apply({ type: 'account', account: { name: account, createdAt: 1, quota } })
  for (const command of commands) state.apply(command)
  return state
}

export const entriesIn = ({ stored }: State): StoredEntry[] =>
  [...stored].flatMap(([key, value]) => (key.startsWith('q ') ? JSON.parse(value) : []))

/** Does the leader's work to its end. */
export function settle(state: State): void {
  for (const { id } of entriesIn(state)) state.apply(pinned(id))
  const retired = () => entriesIn(state).find((each) => each.state === 'retired')
  for (let next = retired(); next !== undefined; next = retired()) state.apply(remove(next.id))
}

const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 2 })
const key = fc.constantFrom('a', 'a/b')
const content = fc.nat(2)
const etags = maybe(fc.constantFrom(['*'], ['0'], ['1', '2']))
/** The uploads 1 and 2 are for the key `a`. */
const upload = fc.constantFrom(1, 2)

/** Makes the next command from a fresh ID and the commands so far. */
type Action = (id: number, earlier: readonly Command[]) => Command

const onEarlier = (change: (put: Put) => Command): fc.Arbitrary<Action> =>
  fc.nat(5).map((back) => (_, earlier) => {
    const puts = earlier.filter((each) => each.type === 'put')
    return change(puts.at(-1 - back) ?? createBucket())
  })

const restore = (displaces: boolean) =>
  onEarlier((put) => (put.request.entry?.kind === 'object' ? { ...put, how: 'restore', displaces } : createBucket()))

const action = fc.oneof<fc.MaybeWeightedArbitrary<Action>[]>(
  {
    weight: 4,
    arbitrary: fc.tuple(key, content).map(
      ([key, content]) =>
        (id) =>
          putObject(id, key, content),
    ),
  },
  fc.tuple(key, content, etags, etags).map(
    ([key, content, ifMatch, ifNoneMatch]) =>
      (id) =>
        putObject(id, key, content, { ifMatch, ifNoneMatch }),
  ),
  fc.tuple(maybe(key), etags).map(
    ([key, ifMatch]) =>
      () =>
        erase(key, ifMatch),
  ),
  fc.constant(() => createBucket()),
  upload.map((upload) => () => begin(upload, 'a')),
  {
    weight: 2,
    arbitrary: fc.tuple(upload, fc.constantFrom(1, 2), content).map(
      ([upload, number, content]) =>
        (id) =>
          putPart(id, 'a', upload, number, content),
    ),
  },
  fc.tuple(upload, content).map(
    ([upload, content]) =>
      (id) =>
        putObject(id, 'a', content, { upload }),
  ),
  { weight: 2, arbitrary: onEarlier(({ request }) => pinned(request.id)) },
  onEarlier(({ request }) => ({ ...remove(request.id), ifRetired: true })),
  onEarlier(({ request }) => ({ ...remove(request.id), ifExpiresAt: UPLOAD_END })),
  onEarlier(({ request }) => remove(request.id)),
  restore(true),
  restore(false),
)

export const entryCommands: fc.Arbitrary<readonly Command[]> = fc
  .array(action, { maxLength: 50, size: 'max' })
  .map((actions) => {
    const commands: Command[] = [createBucket(), begin(1, 'a')]
    for (const next of actions) commands.push(next(10 + commands.length, commands))
    return commands
  })
