import { type ByteRange, ClusterError } from '@cluster/interface'
import { expect, test, vi } from 'vitest'
import { TOKEN, viewOfFake, withAccounts } from './busy-accounts.ts'
import { CID } from './busy-cluster.ts'
import { startProxy } from './proxy-for-test.ts'
import { fakeApi } from './server-for-test.ts'

/** The account's files contain their own names. */
async function fileAt(path: string) {
  const name = path.split('/').at(-1) ?? ''
  if (name === 'foreign') throw new ClusterError('PIN_NOT_FOUND', { cid: CID })
  async function* read(range?: ByteRange) {
    if (name === 'corrupt') throw new ClusterError('IPFS_FAILED', { why: 'a block is corrupt' })
    yield Buffer.from(name).subarray(range?.start, range?.end)
  }
  return { name, cid: CID, size: BigInt(name.length), isFolder: false, read }
}

async function setUp() {
  const api = withAccounts(fakeApi())
  const view = Object.assign(fakeApi(), { requests: api.viewOf().requests, fileAt })
  vi.spyOn(api, 'viewOf').mockReturnValue(viewOfFake(view))
  api.accounts.authenticate = () => ({ ...TOKEN, scopes: ['read'] })
  const { post } = await startProxy((_, res) => res.end('from the daemon'), { api })
  const cat = (more: string) => post(`cat?arg=${CID}/abcd&${more}`, undefined, [['Authorization', 'Bearer ipfsc_0']])
  return { cat, post }
}

test.each([
  ['encoding=text', 'abcdefg'],
  ['offset=2&length=3', 'cde'],
  ['o=5&l=99', 'fg'],
  ['offset=99', ''],
  ['length=0', ''],
])("cat with %s reads from an account's concatenated files", async (query, body) => {
  const { cat } = await setUp()
  expect(await cat(`arg=${CID}/efg&${query}`)).toMatchObject({ status: 200, body })
})

test.each([
  [`arg=${CID}/foreign`, 500, 'not part of the pinset'],
  ['offset=-1', 400, 'offset cannot be'],
  ['length=x', 400, 'length cannot be'],
])('cat with %s sends an error and no content', async (query, status, message) => {
  const { cat } = await setUp()
  expect(await cat(query)).toMatchObject({ status, body: expect.stringContaining(message) })
})

test('cat breaks the connection if a file cannot be read to its end', async () => {
  const { cat } = await setUp()
  await expect(cat(`arg=${CID}/corrupt`)).rejects.toThrow('no answer')
})

test("an administrator's cat goes to the daemon", async () => {
  const { post } = await setUp()
  expect((await post(`cat?arg=${CID}`)).body).toBe('from the daemon')
})
