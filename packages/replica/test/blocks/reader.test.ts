import { type BlockRun, ClusterError, pinOf } from '@cluster/interface'
import { completeFake } from '@cluster/peer-kit/harness'
import { VirtualClock } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { BlockReader } from '../../src/blocks/read/reader.ts'
import { leaf } from '../support/dags.ts'

const [cid, data] = [leaf('a'), Buffer.from('a')]
const pin = { ...pinOf(`${cid}`), allocations: ['self', 'other'] }

function setUp() {
  const clock = new VirtualClock()
  const local = vi.fn(() => Promise.reject(new ClusterError('CONTENT_NOT_HERE', { cid: pin.cid })))
  const remote = vi.fn(async (): Promise<BlockRun> => [data])
  const fetchBlock = vi.fn(async () => data)
  const reader = new BlockReader({
    self: 'self',
    members: () => pin.allocations,
    isConnected: () => true,
    policy: { distrusts: () => false },
    ipfs: completeFake({ blockGet: local }),
    remote: { pullBlocks: remote },
    fetchBlock,
    clock,
  })
  const repair = () => {
    const copiesOf = reader.copiesOf(pin)
    return () => Array.fromAsync(copiesOf(pin.cid, new AbortController()))
  }
  return { reader, repair, clock, local, remote, fetchBlock }
}

it('repairs from a peer that has failed once, and never from the local node', async () => {
  const { repair, local, remote, fetchBlock } = setUp()
  const copies = repair()
  remote.mockRejectedValueOnce(new Error('stream reset'))
  expect([await copies(), await copies()]).toEqual([[], [data]])
  expect([local.mock.calls, fetchBlock.mock.calls]).toEqual([[], []])
})

it('waits for a silent peer once in each repair', async () => {
  const { repair, remote, clock } = setUp()
  const copies = repair()
  remote.mockReturnValueOnce(new Promise(() => {}))
  await Promise.all([copies(), clock.advance(15_000)])
  expect([await copies(), await repair()()]).toEqual([[], [data]])
})

it('does not ask the members for each block of outside content, but again when IPFS fails', async () => {
  const { reader, remote, fetchBlock } = setUp()
  const read = reader.open('network')
  remote.mockResolvedValueOnce([undefined])
  for (let i = 0; i < 10; i++) await read(cid)
  expect(remote).toHaveBeenCalledOnce()
  fetchBlock.mockRejectedValue(new ClusterError('PEER_FULL', { why: 'full' }))
  expect(await read(cid)).toBe(data)
})

it('names the holders that do not respond when IPFS does not find a block either', async () => {
  const { reader, remote, fetchBlock, clock } = setUp()
  remote.mockRejectedValue(new ClusterError('PEER_UNREACHABLE', { peer: 'other', attempts: [] }))
  fetchBlock.mockReturnValue(new Promise(() => {}))
  const failed = expect(reader.open('network', pin)(cid)).rejects.toThrow(/do not respond: other$/)
  await clock.advance(0)
  await Promise.all([failed, clock.advance(30_000)])
})
