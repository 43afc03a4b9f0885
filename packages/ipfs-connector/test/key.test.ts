import { isClusterError } from '@cluster/interface'
import { expect, it } from 'vitest'
import { loadKey } from '../src/embedded/key.ts'
import { limitFiles, tempFolder } from './nodes.ts'

it.runIf(process.platform === 'linux')('regenerates a key that was only partially written', async () => {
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
