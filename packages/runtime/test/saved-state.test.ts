import { MemoryFiles } from '@cluster/testkit-base'
import { expect, it } from 'vitest'
import { SavedState } from '../src/index.ts'

const number = { safeParse: (value: unknown) => ({ success: true as const, data: Number(value) }) }

function setUp() {
  const files = new MemoryFiles()
  const disk = { writes: [] as string[], failsAfterWriting: false }
  const write = async (name: string, text: string) => {
    disk.writes.push(text)
    await files.write(name, text)
    if (disk.failsAfterWriting) throw new Error('cannot sync the directory')
  }
  const open = () => new SavedState({ read: (name, schema) => files.read(name, schema), write }, 'n.json', number)
  return { disk, open }
}

it('writes only the last of concurrent values, and no unchanged one', async () => {
  const { disk, open } = setUp()
  const state = open()
  await state.write(await state.read(0))
  await Promise.all([1, 2, 3].map((value) => state.write(value)))
  await state.write(3)
  expect([disk.writes, await open().read(0)]).toEqual([['3\n'], 3])
})

it('writes the former value again after a failed write', async () => {
  const { disk, open } = setUp()
  const state = open()
  await state.write(1)
  disk.failsAfterWriting = true
  await expect(state.write(2)).rejects.toThrow('cannot sync')
  await state.settled()
  disk.failsAfterWriting = false
  await state.write(1)
  expect(await open().read(0)).toBe(1)
})
