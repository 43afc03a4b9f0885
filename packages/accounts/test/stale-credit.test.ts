import type { RequestStatus } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Command, type Outcome, withoutStaleCredit } from '../src/index.ts'
import { State } from './state.ts'

const account = 'alice'
const idOf = (n: number) => `${n}`.padStart(12, '0')
const targetOf = (n: number) => ({ account, id: idOf(n), replicationFactorMin: -1 })

/** Request `n` is for CID `n` by default. */
function put(n: number, { cid = n, size, replaces }: { cid?: number; size?: number; replaces?: number } = {}): Command {
  const content = { cid: `bafkqaal${'bcdefghijk'[cid]}`, mode: 'recursive', ...(size && { size }) } as const
  const options = { name: '', metadata: {}, origins: [], createdAt: n, replicationFactorMax: -1 }
  const request = { ...targetOf(n), ...content, ...options }
  return { type: 'put', how: 'create', allocations: [], request, replaces: replaces ? idOf(replaces) : undefined }
}

const report = (n: number, size: number, status: RequestStatus = 'pinned'): Command => ({
  type: 'report',
  ...targetOf(n),
  status,
  size,
})

/** An account of 1,000 bytes. `commit` checks and applies one batch, and resolves to its last outcome. */
function peer() {
  const state = new State()
  state.apply({ type: 'version', version: 2 })
  state.apply({ type: 'account', account: { name: account, createdAt: 1, quota: { bytes: 1_000 } } })
  const commit = async (...commands: Command[]): Promise<Outcome | undefined> =>
    (await withoutStaleCredit(state.rows, commands, {}))
      .map((each) => ('type' in each ? state.apply(each) : { refusal: each }))
      .at(-1)
  return { commit, state, tables: state.tables }
}

/** 300 bytes are being replaced by 500, which earns a credit of 300. */
const REPLACING = [put(1), report(1, 300), put(2, { replaces: 1 }), report(2, 500, 'pinning')]
/** The 500 bytes now stay even if the replacement fails. */
const SECOND_REQUEST = [put(3, { cid: 2 }), report(3, 500, 'pinning')]
const EXCEEDED = { code: 'QUOTA_EXCEEDED', data: { quota: 'bytes', limit: 1_000, needed: 1_001 } }

it('lets an upload use the credit of a pending replacement', async () => {
  const { commit } = peer()
  await commit(...REPLACING)
  expect(await commit(put(4, { size: 500 }))).toMatchObject({ request: { size: 500 } })
})

it('refuses an upload that needs a stale credit, and accepts one that fits without it', async () => {
  const { commit } = peer()
  await commit(...REPLACING, ...SECOND_REQUEST)
  expect(await commit(put(4, { size: 201 }))).toEqual({ refusal: EXCEEDED })
  expect(await commit(put(4, { size: 200 }))).toMatchObject({ request: { size: 200 } })
})

it('releases a pin that needs a stale credit, also within one batch', async () => {
  const { commit, tables } = peer()
  const outcome = await commit(...REPLACING, ...SECOND_REQUEST, put(4), report(4, 201))
  expect(outcome?.request).toMatchObject({ state: 'released', error: expect.stringMatching(/quota exceeded/) })
  expect(await commit(report(2, 500))).toMatchObject({ request: { status: 'pinned' } })
  expect(tables.usage(account).bytes).toBe(500)
})

it('releases a second request for the CID of a replacement whose credit is in use', async () => {
  const { commit } = peer()
  await commit(...REPLACING, put(3, { cid: 2 }), put(4, { size: 201 }))
  expect(await commit(report(3, 500, 'pinning'))).toMatchObject({ request: { state: 'released' } })
})

it('keeps the credit if two requests are replaced by one CID', async () => {
  const { commit, tables } = peer()
  await commit(put(1), report(1, 450), put(2), report(2, 450))
  await commit(put(3, { replaces: 1 }), put(4, { cid: 3, replaces: 2 }))
  await commit(report(3, 450, 'pinning'), report(4, 450, 'pinning'))
  expect(await commit(put(5, { size: 10 }))).toMatchObject({ request: { size: 10 } })
  await commit(report(3, 450), report(4, 450))
  expect(tables.usage(account)).toMatchObject({ bytes: 460, failed: 0 })
})

it('never releases a request whose size the quota has accepted', async () => {
  const { commit, state } = peer()
  await commit(...REPLACING, put(4, { size: 500 }))
  for (const command of SECOND_REQUEST) state.apply(command)
  expect(await commit(report(4, 500))).toMatchObject({ request: { status: 'pinned' } })
})

it('honors the credit again once the second request is removed', async () => {
  const { commit } = peer()
  await commit(...REPLACING, ...SECOND_REQUEST, { type: 'remove', ...targetOf(3), operation: '0123456789ab unpin' })
  expect(await commit(put(4, { size: 500 }))).toMatchObject({ request: { size: 500 } })
})

it('scans nothing for commands that fit without a credit', async () => {
  const { commit, state } = peer()
  await commit(...REPLACING)
  await commit(put(4, { size: 200 }))
  expect(state.scanned).toBe(0)
})

it('keeps the other requests within the quota during a replacement, in any order of commands', async () => {
  const cidOf = (n: number) => n % 5
  const sizeOf = (n: number) => [100, 300, 500, 250, 400][cidOf(n)] ?? 0
  const slot = fc.integer({ min: 3, max: 12 })
  const command = fc.oneof(
    fc.tuple(slot, fc.boolean()).map(([n, isUpload]) => put(n, { cid: cidOf(n), size: isUpload ? sizeOf(n) : 0 })),
    fc.tuple(slot, fc.constantFrom('pinning', 'pinned')).map(([n, status]) => report(n, sizeOf(n), status)),
  )
  const batches = fc.array(fc.array(command, { minLength: 1, maxLength: 4 }), { maxLength: 10 })
  const staysWithin = async (all: readonly Command[][]) => {
    const { commit, tables } = peer()
    for (const batch of [REPLACING, ...all]) await commit(...batch)
    await commit({ type: 'report', ...targetOf(2), status: 'failed', error: 'not found', releases: true })
    expect(tables.usage(account).bytes).toBeLessThanOrEqual(1_000)
  }
  await fc.assert(fc.property(batches, staysWithin))
})
