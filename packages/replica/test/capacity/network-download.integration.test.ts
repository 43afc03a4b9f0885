import { type AbortOptions, pinOf } from '@cluster/interface'
import { completeFake } from '@cluster/peer-kit/harness'
import { unlessAborted } from '@cluster/runtime'
import { FakeIpfs, file, VirtualClock } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { SpaceGuard } from '../../src/capacity/space-guard.ts'
import { dagOf, noise } from './dags.ts'

it('stops a download at the reserve while its size check waits for a block', async () => {
  const { cid } = await dagOf(file('a', noise('a', 5_000)))
  const [clock, ipfs, onNoSpace] = [new VirtualClock(), new FakeIpfs(), vi.fn()]
  ipfs.stuck.add(cid)
  const blockGet = vi
    .spyOn(ipfs, 'blockGet')
    .mockImplementation((_, options?: AbortOptions) => unlessAborted(new Promise<never>(() => {}), options?.signal))
  let room = 2e9
  const guard = new SpaceGuard({
    self: 'self',
    ipfs: completeFake(ipfs),
    clock,
    onNoSpace,
    note: () => '',
    random: { next: () => 0 },
    gauge: { recent: async () => room, now: async () => room, used: 0, last: room, capacity: room, text: '' },
    garbage: { mayExist() {}, abandoned() {}, roomNeeded() {} },
    sizes: { cached: async () => [1e12], record() {} },
  })
  const failed = vi.fn()
  guard.ipfs().pin(pinOf(cid)).catch(failed)
  await clock.advance(0)
  for (const left of [2e9, 0]) {
    await clock.advance(300)
    room = left
    ipfs.progress.get(cid)?.({ blocks: 1, bytes: 1 })
    await clock.advance(0)
  }
  expect(blockGet).toHaveBeenCalled()
  expect(failed).toHaveBeenCalledWith(expect.objectContaining({ code: 'IPFS_NO_SPACE' }))
})
