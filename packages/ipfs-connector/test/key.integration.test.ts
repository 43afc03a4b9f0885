import { isClusterError } from '@cluster/interface'
import { NEEDS_LINUX } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { loadKey } from '../src/embedded/key.ts'
import { limitFiles, tempFolder } from './nodes.ts'

it('regenerates a key that was only partially written', NEEDS_LINUX, async () => {
  const folder = await tempFolder()
  await limitFiles('10')
  try {
    await expect(loadKey(folder)).rejects.toSatisfy((err) => isClusterError(err, 'DISK_FAILED'))
  } finally {
    await limitFiles('unlimited')
  }
  const key = await loadKey(folder)
  expect((await loadKey(folder)).equals(key)).toBe(true)
})
