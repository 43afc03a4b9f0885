import { hash } from 'node:crypto'
import { cidOf } from '@cluster/testkit'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { parseList } from '../src/takedowns/list-parser.ts'
import { splitPath } from '../src/takedowns/paths.ts'
import { listsBlock, RuleList } from '../src/takedowns/rule-list.ts'

export const { multihash } = CID.parse(cidOf('a'))
export const v0 = base58btc.baseEncode(multihash.bytes)
export const v1 = CID.createV1(0x70, multihash).toString()
export const [A, B] = [`/ipfs/${v1}`, `/ipfs/${cidOf('b')}`]
export const PEERS = [
  '12D3KooWFjHyoJwExwWbdcrenpFxmqxurWAvWdKMQ5nwFTnzmg2m',
  '12D3KooWMRpsLz2Fo9tK9u4EQhqgksvT7ohkAjogSNBKNpDq7uCX',
] as const
export const KEY = CID.createV1(0x72, Digest.decode(base58btc.baseDecode(PEERS[0])))

export const modern = (text: string) =>
  `//${base58btc.baseEncode(Digest.create(0x12, hash('sha256', text, 'buffer')).bytes)}`
export const legacy = (text: string) => `//${hash('sha256', text)}`

export async function listOf(text: string | Iterable<Uint8Array>): Promise<RuleList> {
  const list = new RuleList()
  await parseList(typeof text === 'string' ? [Buffer.from(text)] : text, (rule) => list.add(rule))
  return list
}
export const blocked = (lists: RuleList[], paths: readonly string[]) =>
  paths.filter((path) => listsBlock(lists, splitPath(path)))
