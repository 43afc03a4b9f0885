import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type DagNode, decodeNode, type Write } from '@cluster/crdt'
import { golden } from '@cluster/crdt/harness'
import { type Pin, pinOf } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test } from 'vitest'
import { CrdtFolder, CrdtState, importState } from '../src/index.ts'
import { writeOf } from '../src/records.ts'

const [A, B] = ['bafkqabtimvwgy3yk', 'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq']
const platform = () => ({ clock: new VirtualClock(), logger: new MemoryLogger() })
const pinning = (cid: string, name = '') => writeOf({ type: 'pin', pin: pinOf(cid, { name }) })
const namesIn = async ({ pinset }: CrdtState) =>
  Object.fromEntries((await Array.fromAsync(pinset.list())).flat().map(({ cid, name }) => [cid, name]))

function newFolder(): CrdtFolder {
  const parent = mkdtempSync(join(tmpdir(), 'crdt-'))
  onTestFinished(() => rmSync(parent, { recursive: true }))
  return new CrdtFolder(join(parent, 'crdt'))
}

async function using<T>(folder: CrdtFolder | undefined, use: (state: CrdtState) => Promise<T>): Promise<T> {
  const state = await CrdtState.open({ folder, ...platform() })
  return use(state).finally(() => state.close())
}

const recorded = golden.vectors.flatMap(({ kind, hex = '', pinsetAfter }) =>
  kind === 'node' ? { node: decodeNode(Buffer.from(hex, 'hex')), pinsetAfter } : [],
)

test("after each of Go's recorded nodes, the pinset is the one that Go listed", () =>
  using(undefined, async (state) => {
    for (const { node, pinsetAfter } of recorded) {
      await state.apply((await state.store.merge([node])).changes)
      if (pinsetAfter) expect(await namesIn(state)).toEqual(pinsetAfter)
    }
    expect(state.info()).toMatchObject({ heads: [golden.vectors.at(-1)?.cid], isDirty: false })
  }))

test("Go's recorded nodes give the same pinset in any order", () =>
  fc.assert(
    fc.property(fc.shuffledSubarray(recorded, { minLength: recorded.length }), (order) =>
      using(undefined, async (state) => {
        for (const { node } of order) await state.apply((await state.store.merge([node])).changes)
        expect(await namesIn(state)).toEqual(recorded.at(-1)?.pinsetAfter)
      }),
    ),
  ))

test('the pinset catches up with writes that it lost in a crash, and is rebuilt if it is gone', async () => {
  const folder = newFolder()
  await using(folder, async (state) => {
    await state.apply((await state.store.write([pinning(A, 'old')])).changes)
    await state.store.write([pinning(A, 'new'), pinning(B, 'b')])
  })
  expect(await using(folder, namesIn)).toEqual({ [A]: 'new', [B]: 'b' })
  rmSync(folder.statePath, { recursive: true })
  expect(await using(folder, namesIn)).toEqual({ [A]: 'new', [B]: 'b' })
})

test.each([
  ['gone', (folder: CrdtFolder) => rmSync(folder.dagPath, { recursive: true })],
  [
    'corrupt',
    (folder: CrdtFolder) => {
      const log = join(folder.dagPath, readdirSync(folder.dagPath).find((name) => name.endsWith('.log')) ?? '')
      writeFileSync(log, readFileSync(log).fill(7, 20, 30))
    },
  ],
])('a peer whose DAG is %s does not start with fewer pins', async (_, damage) => {
  const folder = newFolder()
  await using(folder, async (state) => {
    for (const cid of [A, B]) await state.apply((await state.store.write([pinning(cid)])).changes)
  })
  damage(folder)
  await expect(using(folder, namesIn)).rejects.toMatchObject({ code: 'DATA_DAMAGED' })
})

test('a peer that has lost both its DAG and its pinset does not start empty, which would unpin everything', async () => {
  const folder = newFolder()
  await using(folder, async (state) => state.apply((await state.store.write([pinning(A)])).changes))
  mkdirSync(folder.ledgerPath)
  for (const path of [folder.dagPath, folder.statePath]) rmSync(path, { recursive: true })
  await expect(using(folder, namesIn)).rejects.toMatchObject({
    code: 'DATA_DAMAGED',
    fix: expect.not.stringMatching(/raft|peers rm|--bootstrap/),
  })
  expect(folder.hasDag).toBe(false)
})

test('entries that are not pins are skipped, and the key decides which CID is pinned', () =>
  using(undefined, async (state) => {
    const junk = [
      { key: '/not a CID', value: pinning(A).value },
      { key: pinning(A).key, value: Uint8Array.of(0x32, 0x7f) },
    ]
    await state.apply(
      (await state.store.write([...junk, { key: pinning(B).key, value: pinning(A, 'b').value }])).changes,
    )
    expect(await namesIn(state)).toEqual({ [B]: 'b' })
  }))

test('an import replaces the state and keeps a backup, unless its input fails', async () => {
  const folder = newFolder()
  async function* pins(cid: string, failure?: Error): AsyncGenerator<readonly Pin[]> {
    yield [pinOf(cid)]
    if (failure) throw failure
  }
  const options = { folder, backups: 2, ...platform() }
  expect(await importState(options, pins(A))).toBeUndefined()
  await expect(importState(options, pins(B, new Error('truncated')))).rejects.toThrow('truncated')
  expect(await using(folder, namesIn)).toEqual({ [A]: '' })
  expect(await importState(options, pins(B))).toBe(`${folder.path}.old.0`)
  expect(await using(folder, namesIn)).toEqual({ [B]: '' })
  expect(await using(folder.backups()[0], namesIn)).toEqual({ [A]: '' })
})

test('a second import of the same pins is not undone by the unpins that followed the first', async () => {
  const folder = newFolder()
  const nodesOf = async ({ store }: CrdtState) =>
    (await Array.fromAsync(store.dag.nodes())).flat().map(([, bytes]) => decodeNode(bytes))
  async function* pins(): AsyncGenerator<readonly Pin[]> {
    yield [pinOf(A)]
  }
  await importState({ folder, backups: 1, ...platform() }, pins())
  const ofOthers = await using(folder, async (state) => {
    await state.store.write([writeOf({ type: 'unpin', pin: pinOf(A) })])
    return nodesOf(state)
  })
  await importState({ folder, backups: 1, ...platform() }, pins())
  await using(folder, async (state) => state.apply((await state.store.merge(ofOthers)).changes))
  expect(await using(folder, namesIn)).toEqual({ [A]: '' })
})

describe('the former pins of an operation', () => {
  const by = (id: string, write: Write) => ({ ...write, note: `${id} restore` })
  const unpinning = (cid: string) => writeOf({ type: 'unpin', pin: pinOf(cid) })
  const formerNames = async (state: CrdtState, id: string) =>
    (await Array.fromAsync(state.formerPins(id, undefined))).flat().map((pin) => pin?.name)
  /** Writes with batching, and returns the nodes. */
  const nodesOf = (writes: readonly Write[]) =>
    using(undefined, async ({ store }) => {
      const nodes: DagNode[] = []
      for (const write of writes) nodes.push(...(await store.write([write], 100)).nodes)
      return [...nodes, ...(await store.write([])).nodes]
    })

  test('are the same in whatever order the nodes have arrived', async () => {
    const nodes = await nodesOf([
      by('add', pinning(A, 'first')),
      by('add', pinning(B, 'b')),
      by('change', pinning(A, 'second')),
      by('change', pinning(B, 'b')),
      { ...pinning(A, 'moved'), replaces: pinning(A, 'second').value },
      by('remove', unpinning(A)),
      by('again', pinning(A, 'third')),
    ])
    const check = (order: readonly DagNode[]) =>
      using(undefined, async (state) => {
        for (const node of order) await state.store.merge([node])
        const found = await Promise.all(['add', 'change', 'remove', 'again'].map((id) => formerNames(state, id)))
        expect(found).toEqual([[], ['first'], ['moved'], []])
      })
    await fc.assert(fc.property(fc.shuffledSubarray(nodes, { minLength: nodes.length }), check), { numRuns: 20 })
  })

  test('include a placeholder for a pin whose node is lost', async () => {
    const nodes = await nodesOf([by('add', pinning(A)), by('remove', unpinning(A))])
    await using(undefined, async (state) => {
      await state.store.merge(nodes.slice(1))
      expect(await formerNames(state, 'remove')).toEqual([undefined])
    })
  })
})
