import { IpfsPinStatus, pinOf } from '@cluster/interface'
import { cidOf, FakeIpfs } from '@cluster/testkit'
import { describe, expect, it, vi } from 'vitest'
import { ipfsPortOf } from '../../src/ipfs/adapt.ts'
import { completeFake } from '../support/connector.ts'

const [a, b, data] = [cidOf('a'), cidOf('b'), Buffer.from('a')]

function without(method: keyof FakeIpfs) {
  const fake = new FakeIpfs()
  Object.assign(fake, { [method]: undefined })
  return { fake, ipfs: ipfsPortOf(fake) }
}

it('reads no member before it is used, and keeps `this`', async () => {
  class Lazy extends FakeIpfs {
    #count: number | undefined
    open() {
      this.#count = 5
    }
    get outageCount() {
      if (this.#count === undefined) throw new Error('not started')
      return this.sourceCount
    }
    sourceCount() {
      return this.#count ?? 0
    }
  }
  const fake = new Lazy()
  const ipfs = ipfsPortOf(fake)
  const { outageCount, ownerOf } = ipfs
  expect(ipfs.mayHaveUnnamedPins()).toBe(false)
  Object.assign(fake, { ownerOf: async () => 'user' }).open()
  expect([outageCount(), ipfs.mayHaveUnnamedPins(), await ownerOf(a)]).toEqual([5, true, 'user'])
})

it('claims no pins of a shared node that has no pin names', async () => {
  const pinLs = () => ReadableStream.from([{ cid: a, status: IpfsPinStatus.recursive }])
  expect(await Array.fromAsync(completeFake({ pinLs }).namedPins())).toHaveLength(1)
  expect(await Array.fromAsync(completeFake({ pinLs, ownerOf: async () => 'user' }).namedPins())).toEqual([])
})

it('pins offline without `pinLocal`', async () => {
  const pin = vi.fn(async () => {})
  await completeFake({ pin }).pinLocal([a, b])
  expect(pin.mock.calls).toEqual([a, b].map((cid) => [pinOf(cid), { isOffline: true }]))
})

it('announces nothing without `provide`', async () => {
  const ipfs = completeFake({ canProvide: true })
  expect(ipfs.announcesRoots()).toBe(false)
  await expect(ipfs.provide(a, new AbortController())).rejects.toThrow('has no method provide')
})

it('sizes blocks by reading them, and does not take an outage for a loss', async () => {
  const { fake, ipfs } = without('readBack')
  fake.blocks.set(a, data)
  expect(await ipfs.blockSizes([a, b])).toEqual([1, undefined])
  fake.away = true
  await expect(ipfs.blockSizes([a])).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
  await expect(ipfs.readBack(pinOf(a))).rejects.toMatchObject({ code: 'IPFS_UNREACHABLE' })
})

describe('without `readBack`', () => {
  it.each([true, false])('a repair counts only if the block can then be read (%s)', async (isWritten) => {
    const { fake, ipfs } = without('readBack')
    if (!isWritten) vi.spyOn(fake, 'blockPut').mockResolvedValue()
    const read = await ipfs.readBack(pinOf(a), { copiesOf: () => ReadableStream.from([data]) })
    expect(read).toMatchObject(isWritten ? { repaired: 1, bad: 0 } : { repaired: 0, bad: 1 })
  })
})
