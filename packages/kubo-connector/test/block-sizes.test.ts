import { rawBlock } from '@cluster/connector-kit/testing'
import { expect, it } from 'vitest'
import { BlockSizes } from '../src/block-sizes.ts'
import type { KuboRpc } from '../src/rpc.ts'

it('gives a block that is being repaired a wrong size, without asking Kubo, so that an upload takes it for corrupt', async () => {
  const sizes = new BlockSizes({} as KuboRpc, 1_000)
  expect(await sizes.of([rawBlock('a').cid], () => true, undefined)).toEqual([0])
})
