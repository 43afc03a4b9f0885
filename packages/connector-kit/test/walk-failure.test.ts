import { walkDag } from '@cluster/connector-kit'
import { node, rawBlock } from '@cluster/connector-kit/testing'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'

it('a walk fails if a visit fails in the same tick in which another one succeeds', async () => {
  const root = node({ a: rawBlock('a'), b: rawBlock('b') })
  let leaves = 0
  const visit = async (_: CID, __: string, isLeaf: boolean) => {
    if (isLeaf && ++leaves === 2) throw new RangeError('no space')
    return isLeaf ? undefined : root.data
  }
  const { signal } = new AbortController()
  await expect(walkDag({ root: CID.parse(root.cid), depth: -1, signal, visit })).rejects.toThrow('no space')
})
