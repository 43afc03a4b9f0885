// biome-ignore lint/correctness/noUndeclaredDependencies: the project that runs the suite supplies Vitest
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { Entry, Index } from '../core/types.ts'
import type { StateMachine } from '../ports.ts'
import { snapshotMeta } from './entries.ts'

export interface StateMachineSuite {
  readonly name: string
  /** Creates an empty state machine. */
  create(): Promise<StateMachine>
  destroy(stateMachine: StateMachine): Promise<void>
  /** The n-th of a sequence of distinct, valid commands. */
  command(n: number): Uint8Array
  /** A copy of the entire state, for comparison. */
  content(stateMachine: StateMachine): Promise<unknown>
}

const entry = (index: Index, data: Uint8Array): Entry => ({ index, term: 1, type: 0, data })

async function bytesOf(view: { read(): AsyncIterable<Uint8Array>; close(): Promise<void> }): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = []
  for await (const chunk of view.read()) chunks.push(Uint8Array.from(chunk))
  await view.close()
  return chunks
}

async function* streamOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks
}

/** Conformance tests for `StateMachine` implementations. */
export function stateMachineSuite(suite: StateMachineSuite): void {
  describe(`${suite.name} as StateMachine`, () => {
    const made: StateMachine[] = []
    const create = async (): Promise<StateMachine> => {
      const stateMachine = await suite.create()
      made.push(stateMachine)
      return stateMachine
    }
    let state: StateMachine
    beforeEach(async () => {
      state = await create()
    })
    afterEach(async () => {
      for (const one of made.splice(0)) await suite.destroy(one)
    })
    const apply = (to: StateMachine, first: Index, last: Index) =>
      to.apply(Array.from({ length: last - first + 1 }, (_, i) => entry(first + i, suite.command(first + i))))

    applyTests(suite, { state: () => state, create, apply })
    snapshotTests(suite, { state: () => state, create, apply })
  })
}

interface Context {
  state(): StateMachine
  create(): Promise<StateMachine>
  apply(to: StateMachine, first: Index, last: Index): Promise<readonly unknown[]>
}

function applyTests(suite: StateMachineSuite, { state, create, apply }: Context): void {
  test('starts at index 0', () => {
    expect(state().appliedIndex()).toBe(0)
  })

  test('returns a result per command and tracks the applied index', async () => {
    expect(await apply(state(), 1, 3)).toHaveLength(3)
    expect(state().appliedIndex()).toBe(3)
    expect(await apply(state(), 4, 4)).toHaveLength(1)
    expect(state().appliedIndex()).toBe(4)
  })

  test('skips entries that are not commands', async () => {
    state().skipTo(2)
    expect(state().appliedIndex()).toBe(2)
    await apply(state(), 3, 3)
    expect(state().appliedIndex()).toBe(3)
  })

  test('reaches the same state however commands are batched', async () => {
    await apply(state(), 1, 20)
    const other = await create()
    for (let index = 1; index <= 20; index++) await apply(other, index, index)
    expect(await suite.content(other)).toEqual(await suite.content(state()))
  })

  test('treats an invalid command as a no-op', async () => {
    await apply(state(), 1, 3)
    const before = await suite.content(state())
    const junk = [new Uint8Array(0), Uint8Array.of(0xff), new Uint8Array(1000).fill(0xc1)]
    const results = await state().apply(junk.map((data, i) => entry(4 + i, data)))
    expect(results).toHaveLength(3)
    expect(state().appliedIndex()).toBe(6)
    expect(await suite.content(state())).toEqual(before)
  })
}

function snapshotTests(suite: StateMachineSuite, { state, create, apply }: Context): void {
  test('is restored from a snapshot', async () => {
    await apply(state(), 1, 30)
    const chunks = await bytesOf(await state().snapshot())
    const other = await create()
    await apply(other, 1, 3)
    await other.restore(snapshotMeta(30, 1), streamOf(chunks))
    expect(other.appliedIndex()).toBe(30)
    expect(await suite.content(other)).toEqual(await suite.content(state()))
    await apply(other, 31, 32)
    await apply(state(), 31, 32)
    expect(await suite.content(other)).toEqual(await suite.content(state()))
  })

  test('replaces its entire state on restore', async () => {
    const empty = await create()
    const chunks = await bytesOf(await empty.snapshot())
    await apply(state(), 1, 10)
    await state().restore(snapshotMeta(20, 1), streamOf(chunks))
    expect(state().appliedIndex()).toBe(20)
    expect(await suite.content(state())).toEqual(await suite.content(empty))
  })

  test('restores from chunks of any size', async () => {
    await apply(state(), 1, 10)
    const bytes = Buffer.concat(await bytesOf(await state().snapshot()))
    const chunks = Array.from({ length: Math.ceil(bytes.length / 7) }, (_, i) => bytes.subarray(i * 7, i * 7 + 7))
    const other = await create()
    await other.restore(snapshotMeta(10, 1), streamOf(chunks))
    expect(await suite.content(other)).toEqual(await suite.content(state()))
  })

  test('takes a point-in-time snapshot while commands are applied', async () => {
    await apply(state(), 1, 10)
    const content = await suite.content(state())
    const view = await state().snapshot()
    await apply(state(), 11, 20)
    const chunks = await bytesOf(view)
    const other = await create()
    await other.restore(snapshotMeta(10, 1), streamOf(chunks))
    expect(await suite.content(other)).toEqual(content)
    expect(state().appliedIndex()).toBe(20)
  })

  test('keeps the old state if the snapshot stream fails', async () => {
    await apply(state(), 1, 10)
    const content = await suite.content(state())
    const chunks = await bytesOf(await state().snapshot())
    const broken = async function* () {
      const bytes = Buffer.concat(chunks)
      yield bytes.subarray(0, bytes.length / 2)
      throw new Error('the connection closed')
    }
    await expect(state().restore(snapshotMeta(50, 2), broken())).rejects.toThrow()
    expect(state().appliedIndex()).toBe(10)
    expect(await suite.content(state())).toEqual(content)
    await apply(state(), 11, 11)
    expect(state().appliedIndex()).toBe(11)
  })
}
