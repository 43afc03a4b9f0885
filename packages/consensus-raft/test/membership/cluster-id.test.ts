import { ClusterError } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { clusterIdOf } from '../../src/fallbacks.ts'

function idAfter(why: string): Promise<string | undefined> {
  const remote = { clusterId: () => Promise.reject(new ClusterError('RPC_FAILED', { why })) }
  return clusterIdOf({ remote, clock: new VirtualClock() }, 'peer', new AbortController().signal)
}

test('a Go peer has no cluster id', async () => {
  expect(await idAfter("rpc: can't find method ClusterID")).toBeUndefined()
})

test('a peer that fails to give its cluster id does not pass for one that has none', async () => {
  await expect(idAfter('unexpected')).rejects.toThrow('unexpected')
})
