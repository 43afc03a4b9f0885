import { type CostCase, checkCost, distinct, filled, nested } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { test } from 'vitest'
import { bestRecord } from '../src/embedded/name-record.ts'
import { parseProviders } from '../src/embedded/network/delegated-router.ts'

const RESPONSE = (1 << 20) - 100
const KEY = CID.parse('k51qzi5uqu5dlvj2baxnqndepeb86cbk3ng7n3i46uzyxzyqj2xjonzllnv0v8')

const providers = (text: string, type?: string) =>
  Array.fromAsync(parseProviders(ReadableStream.from([Buffer.from(text)]), type))
const withAddresses = (list: string) => providers(`{"Providers":[{"ID":"a","Addrs":[${list}]}]}`)
/** A signature, and 10,000 bytes of CBOR. */
const record = (fill: number) => Buffer.concat([Buffer.from('4201004a904e', 'hex'), Buffer.alloc(10_000, fill)])

test.each<CostCase>([
  ["a router's answer that is nested", () => providers(`{"Providers":${nested(RESPONSE, '[', ']')}}`), 'read'],
  ["a router's answer with many addresses", () => withAddresses(distinct(RESPONSE, (id) => `"${id}"`, ',')), 'read'],
  ["a router's answer with many invalid addresses", () => withAddresses(`${filled(RESPONSE, '0,')}0`), 'read'],
  [
    "a router's answer with many invalid lines",
    () => providers(filled(RESPONSE, '{\n'), 'application/x-ndjson'),
    'read',
  ],
  ['an IPNS record that is nested', () => bestRecord(KEY, [record(0x81)]), /its IPNS record is invalid/],
])('%s costs no more than its size', checkCost)
