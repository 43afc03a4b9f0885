import { linksOf } from '@cluster/connector-kit'
import { type CostCase, checkCost, filled, longCidV0, nested } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { test } from 'vitest'
import { listingOf, resolvePath } from '../src/index.ts'
import { nodeOf } from '../src/unixfs.ts'

/** What gateways and Bitswap must accept. */
const BLOCK = 2 << 20
const [DAG_CBOR, DAG_JSON, GIT] = [0x71, 0x0129, 0x78]
const ANY = CID.parse('bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq')

type Block = readonly [code: number, bytes: Uint8Array]
const cidOf = (code: number) => CID.createV1(code, ANY.multihash)
const links = ([code, bytes]: Block) => linksOf(cidOf(code), bytes)
const resolve = ([code, bytes]: Block, name: string) => resolvePath(async () => bytes, `/ipfs/${cidOf(code)}/${name}`)
const list = ([code, bytes]: Block) =>
  Array.fromAsync(listingOf({ cid: cidOf(code), name: '', blocks: [], get: async () => bytes }))

const longLink = longCidV0(BLOCK / 8)
const directory = (Links: dagPb.PBLink[]): Block => [dagPb.code, dagPb.encode({ Data: Buffer.of(8, 1), Links })]
const longInDagPb = directory([{ Name: 'a', Hash: CID.decode(longLink) }])
const cborLength = Buffer.alloc(4)
cborLength.writeUInt32BE(1 + longLink.length)
/** A list with one link. */
const longInCbor: Block = [
  DAG_CBOR,
  Buffer.concat([Buffer.from('81d82a5a', 'hex'), cborLength, Buffer.of(0), longLink]),
]
const longInJson: Block = [DAG_JSON, Buffer.from(`[{"/":"z${filled(BLOCK / 8, 'z')}"}]`)]
const deepCbor: Block = [DAG_CBOR, Buffer.concat([Buffer.alloc(BLOCK, 0x81), Buffer.of(0)])]
const deepJson: Block = [DAG_JSON, Buffer.from(nested(BLOCK / 4, '[', ']'))]
const manySizes = Buffer.concat([Buffer.of(8, 2), Buffer.alloc(BLOCK / 4, Buffer.of(0x20, 1))])

test.each<CostCase>([
  ['a walk of dag-pb with a long CIDv0', () => links(longInDagPb).join(), /cannot be decoded/],
  ['a walk of dag-cbor with a long CIDv0', () => links(longInCbor).join(), /cannot be decoded/],
  ['a walk of dag-json with a long CID', () => links(longInJson), /cannot be decoded/],
  ['a walk of nested dag-cbor', () => links(deepCbor), /cannot be decoded/],
  ['a walk of nested dag-json', () => links(deepJson), 'read'],
  ['a walk of a Git commit', () => links([GIT, Buffer.from(`commit 1\0${filled(BLOCK, 'a\r')}`)]), 'read'],
  ['a path through dag-pb with a long CIDv0', () => resolve(longInDagPb, 'a/b'), /a CIDv0 has a digest/],
  ['a path through dag-cbor with a long CIDv0', () => resolve(longInCbor, '0'), /malformed, or nested too deeply/],
  ['a path through dag-json with a long CID', () => resolve(longInJson, '0'), /malformed, or nested too deeply/],
  ['a path through nested dag-cbor', () => resolve(deepCbor, '0'), /malformed, or nested too deeply/],
  ['a path through nested dag-json', () => resolve(deepJson, filled(8_192, '0/')), 'read'],
  ['a listing of dag-pb with a long CIDv0', () => list(longInDagPb), /a CIDv0 has a digest/],
  ['a listing of dag-json with a long CID', () => list(longInJson), 'read'],
  ['a listing of nested dag-cbor', () => list(deepCbor), /malformed, or nested too deeply/],
  [
    'a listing of one repeated name',
    () => list(directory(Array(20_000).fill({ Name: 'a', Hash: ANY, Tsize: 1 }))),
    'read',
  ],
  [
    'a UnixFS file with many sizes',
    () => nodeOf({ cid: cidOf(dagPb.code), bytes: dagPb.encode({ Data: manySizes, Links: [] }) }),
    'read',
  ],
])('%s costs no more than its size', checkCost)
