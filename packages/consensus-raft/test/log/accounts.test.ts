import { type Command, Tables } from '@cluster/accounts'
import { account, begin, bucket, createBucket, erase, putObject, putPart } from '@cluster/accounts/harness'
import { ownPinOf, pinOf, requestersOf } from '@cluster/interface'
import { memoryStores, PinTextReader } from '@cluster/pinset'
import { type Entry, EntryType } from '@cluster/raft'
import { silentLogger } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { encodeAccountCommand } from '../../src/log/account-command.ts'
import { importRecords } from '../../src/log/import-records.ts'
import { encodeLogOp } from '../../src/log/log-op.ts'
import { linesWithLogTail } from '../../src/log/log-tail.ts'
import { PinState } from '../../src/log/pin-state.ts'

const [a, b, c] = ['bafkqaalb', 'bafkqaalc', 'bafkqaald']
const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1 }
const idOf = (cid: string) => Buffer.from(cid).toString('hex')
const command = (value: Command) => encodeAccountCommand(JSON.stringify(value))
const request = (cid: string) =>
  command({
    type: 'put',
    how: 'create',
    allocations: [],
    request: {
      id: idOf(cid),
      account: 'alice',
      cid,
      name: 'hers',
      metadata: {},
      origins: [],
      mode: 'recursive',
      createdAt: 5_000,
      ...everywhere,
    },
  })

const LOG: readonly Entry[] = [
  encodeLogOp({ type: 'pin', pin: pinOf(a, { name: 'own', ...everywhere }) }),
  command({ type: 'account', account: { name: 'alice', createdAt: 1, quota: {} } }),
  request(a),
  request(b),
  encodeAccountCommand('{"type":"put"}'),
  encodeLogOp({ type: 'unpin', pin: pinOf(b) }),
  request(c),
  command({ type: 'remove', account: 'alice', id: idOf(b), operation: '0123456789ab unpin 1 0 ' }),
].map((data, i) => ({ index: i + 1, term: 1, type: EntryType.command, data }))

async function stateOf(...batches: readonly (readonly Entry[])[]): Promise<PinState> {
  const state = await PinState.open({ stores: memoryStores(), clock: new VirtualClock(), logger: silentLogger })
  onTestFinished(() => state.close())
  for (const batch of batches) await state.apply(batch)
  return state
}

const snapshotOf = async (state: PinState) => {
  const snapshot = await state.snapshot()
  return Buffer.concat(await Array.fromAsync(snapshot.read()).finally(snapshot.close))
}
const exportOf = async (state: PinState, tail: readonly Entry[] = []) =>
  (await Array.fromAsync(linesWithLogTail(state, tail, silentLogger))).join('')

async function* stream<T>(item: T): AsyncGenerator<T> {
  yield item
}

async function imported(text: string): Promise<{ state: PinState; snapshot: Buffer }> {
  const state = await stateOf()
  const chunks: Uint8Array[] = []
  const records = new PinTextReader({ file: 'export', withAccounts: true }).read(Buffer.from(text))
  await importRecords(state, 2, stream(records), async (bytes) => void chunks.push(bytes))
  return { state, snapshot: Buffer.concat(chunks) }
}

it('the state does not depend on how the log is batched, nor on a snapshot in between', async () => {
  const whole = await stateOf(LOG)
  expect([whole.count, requestersOf((await whole.get(a)) ?? pinOf(a))]).toEqual([2, ['alice']])
  for (let cut = 1; cut < LOG.length; cut++) {
    const restored = await stateOf()
    const meta = { index: cut, term: 1, configuration: { servers: [] }, configurationIndex: 0 }
    await restored.restore(meta, stream(await snapshotOf(await stateOf(LOG.slice(0, cut)))))
    await restored.apply(LOG)
    expect(await snapshotOf(restored)).toEqual(await snapshotOf(whole))
    expect(restored.digestAt(LOG.length)).toBe(whole.digestAt(LOG.length))
  }
})

it('an import of an export has the same accounts and pins, in its state and its snapshot', async () => {
  const text = await exportOf(await stateOf(LOG))
  const { state, snapshot } = await imported(text)
  const lines = (all: string) => all.replaceAll(/"timestamp":"[^"]*"/g, '')
  expect(lines(await exportOf(state))).toBe(lines(text))
  expect(snapshot).toEqual(await snapshotOf(state))
})

it.each([0, 2, 4])('an export has what the log adds after entry %i, and ignores its removals', async (applied) => {
  const { state } = await imported(await exportOf(await stateOf(LOG.slice(0, applied)), LOG))
  expect([state.count, new Tables(state.rows).usage('alice').pins]).toEqual([3, 3])
  expect(ownPinOf((await state.get(a)) ?? pinOf(a))?.name).toBe('own')
})

it.each([/^{"(account|request)".*\n/gm, /^{"request".*\n/gm])(
  "an export without the lines %s keeps the content, as the administrator's pins",
  async (dropped) => {
    const { state } = await imported((await exportOf(await stateOf(LOG))).replaceAll(dropped, ''))
    expect([(await state.get(a))?.metadata, (await state.get(c))?.metadata]).toEqual([{}, {}])
  },
)

it('an import of a request without its account is refused', async () => {
  const text = (await exportOf(await stateOf(LOG))).replace(/^{"account".*\n/, '')
  await expect(imported(text)).rejects.toThrow('account "alice" does not exist')
})

const logOf = (...commands: readonly Command[]): readonly Entry[] =>
  [
    { type: 'version', version: 3 } as const,
    { type: 'account', account: { name: account, createdAt: 1, quota: {} } } as const,
    createBucket(),
    ...commands,
  ].map((each, i) => ({ index: i + 1, term: 1, type: EntryType.command, data: command(each) }))

const etagsOf = ({ rows }: PinState, keys: readonly string[]) =>
  keys.map((key) => new Tables(rows).object(account, { bucket, key })?.entry.etag)

it('an import leaves no pin of a part or an overwritten object', async () => {
  const log = logOf(putObject(1, 'a', 0), putObject(2, 'a', 1), begin(3, 'b'), putPart(4, 'b', 3, 1, 2))
  const origin = await stateOf(log)
  const { state } = await imported(await exportOf(origin))
  expect([origin.count, state.count, etagsOf(state, ['a'])]).toEqual([3, 1, ['1']])
})

it.each([3, 4])(
  'an export has the objects that the log writes after entry %i, and ignores deletes',
  async (applied) => {
    const ifNew = { ifNoneMatch: ['*'] }
    const writes = [putObject(1, 'a', 0), erase('a'), putObject(2, 'a', 1, ifNew), putObject(3, 'a', 2, ifNew)]
    const log = logOf(...writes, putObject(4, 'b', 0), erase('b'))
    const { state } = await imported(await exportOf(await stateOf(log.slice(0, applied)), log))
    expect(etagsOf(state, ['a', 'b'])).toEqual(['1', '0'])
  },
)
