import { tmpdir } from 'node:os'
import { ClusterError } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { restartReasons } from '../src/daemon/restart-reasons.ts'

const failure = (why: string) => new ClusterError('DISK_FAILED', { file: 'the log', why })

it.each(['ENOSPC: no space left on device, write', 'IO error: 000003.log: No space left on device'])(
  'restarts a peer once after "%s", even if the disk has room again',
  async (why) => {
    const reasonOf = restartReasons(tmpdir(), new VirtualClock())
    expect(await reasonOf(failure(why))).toBe('the state disk is full')
    expect(await reasonOf(failure(why))).toBeUndefined()
  },
)

it('does not restart a peer whose disk fails in another way', async () => {
  expect(await restartReasons(tmpdir(), new VirtualClock())(failure('EIO: i/o error, write'))).toBeUndefined()
})
