import { settle } from '@cluster/testkit'
import { expect, test } from 'vitest'
import type { Index } from '../../src/core/types.ts'
import { Applier } from '../../src/node/applier.ts'
import { MemoryStorage } from '../../src/storage/memory-storage.ts'
import { command, commands, noop, snapshotMeta } from '../../src/testing/entries.ts'
import { MapMachine, set } from './map-machine.ts'

async function setUp() {
  const storage = new MemoryStorage()
  await storage.open()
  const machine = new MapMachine()
  const seen: string[] = []
  const applier = new Applier(
    {
      stateMachine: machine,
      newestSnapshot: () => storage.newestSnapshot(),
      onApplied: (entries, results) => seen.push(`${entries[0]?.index}-${entries.at(-1)?.index}: ${results.join()}`),
      onRestored: ({ index }) => seen.push(`restored ${index}`),
      onFailed: (err) => seen.push(String(err)),
    },
    { index: 0, term: 0, configuration: { servers: [] }, configurationIndex: 0 },
  )
  const install = async (index: Index, text: string) => {
    const sink = await storage.createSnapshot(snapshotMeta(index, 2))
    await sink.write(Buffer.from(JSON.stringify([['x', text]])))
    await sink.commit()
    applier.restore(index)
  }
  return { machine, applier, seen, install }
}

const until = async (check: () => boolean) => {
  for (let i = 0; i < 100 && !check(); i++) await settle()
  expect(check()).toBe(true)
}

test('applies commands in runs and aligns the results with the entries', async () => {
  const { applier, seen, machine } = await setUp()
  const put = (index: Index, value: string) => ({ ...command(index, 1, ''), data: set('x', value) })
  applier.apply([noop(1, 1), put(2, 'a'), put(3, 'b'), noop(4, 1), put(5, 'c')])
  await until(() => seen.length === 1)
  expect(seen).toEqual(['1-5: ,,a,,b'])
  expect(machine.appliedIndex()).toBe(5)
  expect(applier.at).toMatchObject({ index: 5, term: 1 })
})

test('splits long runs into batches so that other jobs can run', async () => {
  const { applier, seen } = await setUp()
  applier.apply(commands(1, 1_200, 1))
  await until(() => seen.length === 3)
  expect(seen.map((line) => line.split(':')[0])).toEqual(['1-512', '513-1024', '1025-1200'])
})

test('merges the entries that arrive during a slow call into one batch', async () => {
  const { applier, seen, machine } = await setUp()
  const gate = Promise.withResolvers<void>()
  machine.gate = gate.promise
  for (let index = 1; index <= 600; index++) applier.apply([command(index, 1, 'x')])
  gate.resolve()
  await until(() => seen.length === 3)
  expect(seen.map((line) => line.split(':')[0])).toEqual(['1-1', '2-513', '514-600'])
})

test('replaces queued entries with an installed snapshot, restoring only the newest', async () => {
  const { applier, seen, machine, install } = await setUp()
  const gate = Promise.withResolvers<void>()
  machine.gate = gate.promise
  applier.apply(commands(1, 2, 1))
  applier.apply(commands(3, 4, 1))
  await install(50, 'fifty')
  await install(60, 'sixty')
  gate.resolve()
  await until(() => seen.includes('restored 60'))
  expect(seen).toEqual(['1-2: ,', 'restored 60'])
  expect(machine.map.get('x')).toBe('sixty')
  applier.restore(50)
  await settle()
  expect(applier.at.index).toBe(60)
})

test('does not call the state machine after stop', async () => {
  const { applier, seen, machine } = await setUp()
  const gate = Promise.withResolvers<void>()
  machine.gate = gate.promise
  applier.apply(commands(1, 2, 1))
  applier.apply(commands(3, 4, 1))
  const stopped = applier.stop()
  gate.resolve()
  await stopped
  applier.apply(commands(5, 6, 1))
  await settle()
  expect(machine.appliedIndex()).toBe(2)
  expect(seen).toHaveLength(1)
})
