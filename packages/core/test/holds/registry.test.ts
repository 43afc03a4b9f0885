import { settle } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { HoldRegistry } from '../../src/holds/registry.ts'

it('a collection holds back the next one until it has ended', async () => {
  const holds = new HoldRegistry({ collectsConcurrently: () => false })
  const running = await holds.beginCollection('manual', {})
  const begun = vi.fn()
  void holds.beginCollection('manual', {}).then(begun)
  await settle()
  expect(begun).not.toHaveBeenCalled()
  running[Symbol.dispose]()
  await settle()
  expect(begun).toHaveBeenCalledOnce()
})
