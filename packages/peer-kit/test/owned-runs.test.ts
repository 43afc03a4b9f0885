import type { IpfsConnector } from '@cluster/interface'
import { withMethods } from '@cluster/runtime'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import { expect, it } from 'vitest'
import { ipfsPortOf } from '../src/ipfs/index.ts'

const BYTES = 256 << 10
const blockGetRun = Object.assign(async () => [allocateBuffer(BYTES)], { keepsNoBytes: true })
const ours = withMethods({} as IpfsConnector, { blockGetRun })

async function lengthAfterRelease(connector: IpfsConnector) {
  const [data = new Uint8Array()] = await ipfsPortOf(connector).blockGetRun(['cid'], { bytesMax: 0 })
  releaseBuffer(data)
  return data.length
}

it('lets the peer free the runs of a method that keeps no bytes, also if other methods are wrapped', async () => {
  expect(await lengthAfterRelease(ours)).toBe(0)
  expect(await lengthAfterRelease(withMethods(ours, { stop: async () => {} }))).toBe(0)
})

it("never frees what has passed through a user's method", async () => {
  expect(await lengthAfterRelease(withMethods(ours, { blockGetRun: () => blockGetRun() }))).toBe(BYTES)
  const blockGet = async () => allocateBuffer(BYTES)
  expect(await lengthAfterRelease(withMethods({} as IpfsConnector, { blockGet }))).toBe(BYTES)
})
