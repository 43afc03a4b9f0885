import { type CostCase, checkCost, longCidV0 } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { test } from 'vitest'
import { decodeBroadcast, decodeNode } from '../src/wire.ts'

const node = (Data: Uint8Array, ...links: CID[]) =>
  decodeNode(dagPb.encode({ Data, Links: links.map((Hash) => ({ Hash })) }))

test.each<CostCase>([
  ['a node that links to a long CIDv0', () => node(new Uint8Array(), CID.decode(longCidV0(256 << 10))), /SHA-256/],
  ['a node with many elements', () => node(Buffer.alloc(5 << 18, '0a030a0161', 'hex')), 'read'],
  [
    'a broadcast with many heads',
    () => decodeBroadcast(Buffer.alloc(38 << 16, `0a240a221220${'00'.repeat(32)}`, 'hex')),
    'read',
  ],
])('%s costs no more than its size', checkCost)
