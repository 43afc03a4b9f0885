import { ClusterError, pinOf, TrackerStatus } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { Probe, type ProbeDeps } from '../../src/holdings/probe.ts'
import { World } from '../support/world.ts'

const [pinned, stored, absent] = [cidOf('pinned'), cidOf('stored'), cidOf('absent')]
const { signal } = new AbortController()
let world: World

beforeEach(async () => {
  world = await World.start(2)
  for (const cid of [pinned, stored]) world.peer(1).ipfs.blocks.set(cid, Uint8Array.of(1))
  await world.first.cluster.pin(pinOf(pinned))
  await settle()
  expect((await world.peer(1).tracker.status(pinned)).status).toBe(TrackerStatus.pinned)
})
afterEach(() => world.stop())

const asking = (changes: Partial<ProbeDeps['remote']>) => {
  const { id: self, deps } = world.first
  const remote = { ...deps.remote, ...changes }
  const probe = new Probe({ self, remote, clock: world.clock })
  return () => probe.holdings(world.peer(1).id, [pinned, stored, absent], { signal })
}
const refuse = async (): Promise<never> => {
  throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'unknown' })
}

it('a member reports what it holds', async () => {
  expect(await asking({ status: refuse })()).toEqual(['pin', 'root', 'none'])
})

it('does not fall back if the query of a member fails', async () => {
  const holdings = () => Promise.reject(new ClusterError('RPC_FAILED', { why: 'unexpected' }))
  await expect(asking({ holdings })()).rejects.toThrow('unexpected')
})

it('falls back to statuses for a Go peer', async () => {
  expect(await asking({ holdings: refuse })()).toEqual(['pin', undefined, undefined])
})

it('a member that is down yields no result, so that it is queried again', async () => {
  world.crash(1)
  await expect(asking({})()).rejects.toMatchObject({ code: 'PEER_UNREACHABLE' })
})

it('a member whose IPFS node is down does not claim to lack content', async () => {
  world.peer(1).ipfs.away = true
  await expect(asking({})()).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
})
