import { type NameSource, resolveName } from '@cluster/connector-kit'
import { rawBlock } from '@cluster/connector-kit/testing'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { bestRecord } from '../src/embedded/name-record.ts'
import { newName } from './name-servers.ts'

const [A, B] = [rawBlock('a').cid, rawBlock('b').cid]
const { key, sign } = await newName()
const other = await newName()

const lookUp = (name: string, source: Partial<NameSource>) =>
  resolveName(
    `/ipns/${name}`,
    { ipnsRecord: (key) => bestRecord(key, []), resolve: async () => B, ...source },
    new AbortController().signal,
  )
const among = (...answers: Uint8Array[]) => lookUp(key, { ipnsRecord: (key) => bestRecord(key, answers) })
const failure = (text: string) => ({ code: 'IPFS_FAILED', message: expect.stringContaining(text) })

it('takes the record with the highest sequence number', async () => {
  const sequence = 2n ** 64n - 1n
  const [older, newer] = [await sign(`/ipfs/${A}`, sequence - 1n), await sign(`/ipfs/${B}`, sequence)]
  expect(await among(older, newer, older)).toEqual({ cid: B, records: [{ key, sequence }] })
})

it.each([
  ['signature', () => other.sign(`/ipfs/${B}`, 9n)],
  ['expired', () => sign(`/ipfs/${B}`, 9n, -60_000)],
  ['too large', () => sign(`/ipfs/${B}/${'x'.repeat(10_240)}`, 9n)],
  ['unsigned integer', () => sign(`/ipfs/${B}`, -1n)],
])('ignores an invalid record, and explains it if there is no other: %s', async (text, invalid) => {
  await expect(among(await invalid())).rejects.toMatchObject(failure(text))
  expect(await among(await invalid(), await sign(`/ipfs/${A}`, 0n))).toMatchObject({ cid: A })
})

it('is not misled by any corruption of an answer', async () => {
  const [older, newer] = [await sign(`/ipfs/${A}`, 1n), await sign(`/ipfs/${B}`, 2n)]
  const changed = fc.tuple(fc.nat(older.length - 1), fc.nat(255)).map(([at, byte]) => older.with(at, byte))
  await fc.assert(
    fc.property(fc.oneof(changed, fc.uint8Array()), async (corrupt) => {
      expect(await among(corrupt, newer)).toEqual({ cid: B, records: [{ key, sequence: 2n }] })
    }),
  )
})

it('reports every record of a chain, and joins its sub-paths', async () => {
  const answers = [await sign(`/ipns/${other.key}/2`, 5n), await other.sign(`/ipfs/${A}/1`, 0n)]
  const resolve = vi.fn(async () => B)
  const found = await lookUp('a.test/4', {
    dnsLink: async () => `/ipns/${key}/3`,
    ipnsRecord: (key) => bestRecord(key, answers),
    resolve,
  })
  expect(found).toEqual({
    cid: B,
    records: [
      { key, sequence: 5n },
      { key: other.key, sequence: 0n },
    ],
  })
  expect(resolve).toHaveBeenCalledWith(`/ipfs/${A}/1/2/3/4`)
})

it.each<[string, (domain: string) => string]>([
  ['leads back to itself', () => '/ipns/A.test.'],
  ['more than 32 names', (domain) => `/ipns/a.${domain}`],
  ['more than 256 segments', () => `/ipfs/${A}${'/x'.repeat(257)}`],
  ['does not start with', () => '/other/x'],
  ['no IPNS record was found', () => `/ipns/${key}`],
])('fails for a chain that reaches no content: %s', async (text, link) => {
  await expect(lookUp('a.test', { dnsLink: async (domain) => link(domain) })).rejects.toMatchObject(failure(text))
})
