import { pinOf } from '@cluster/interface'
import { expect, test } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

const start = async () => {
  const api = fakeApi()
  return { api, client: createClient({ host: (await startServer(api)).url }) }
}

test.each<object>([
  { replication: 2 },
  { expireIn: '1h' },
  { allocations: ['a'] },
  { replicas: 2 },
  { signal: new AbortController().signal },
  { ...pinOf(CID), rmin: 1 },
])('the client rejects unknown pin options, case %#', async (options) => {
  const { api, client } = await start()
  const error = `option: ${Object.keys(options).at(-1)}. Valid options: name, mode, replicationFactorMin`
  await expect(client.pin(CID, options)).rejects.toThrow(error)
  await expect(client.pinPath(`/ipfs/${CID}`, options)).rejects.toThrow(error)
  await expect(client.pinDryRun(CID, options)).rejects.toThrow(error)
  await expect(client.pinPathDryRun(`/ipfs/${CID}`, options)).rejects.toThrow(error)
  expect(() => client.add([], options)).toThrow(error)
  expect(() => client.addCar((async function* () {})(), options)).toThrow(error)
  await expect(api.pinGet(CID)).rejects.toThrow()
})

test('the client accepts its own results as pin options', async () => {
  const { client } = await start()
  const pin = await client.pin(CID, { name: 'a', metadata: { k: 'v' } })
  const { cid, ...rest } = await client.allocation(CID)
  const shared = {
    name: 'a',
    metadata: { k: 'v' },
    x: undefined,
  }
  for (const options of [pin, rest, await client.status(cid), shared])
    expect(await client.pin(CID, options)).toMatchObject({ name: 'a', metadata: { k: 'v' } })
})

test('the client rejects a dry-run option that it would ignore', async () => {
  const { api, client } = await start()
  await client.pin(CID)
  const [misspelled, right]: object[] = [{ dryRun: true }, { isDryRun: true }]
  expect(() => client.unpin(CID, right)).toThrow('unknown unpin option: isDryRun. Valid options: signal, group')
  expect(() => client.rebalance(misspelled)).toThrow('dryRun. Valid options: signal, isDryRun')
  expect(() => client.rebalance(right)).not.toThrow()
  expect(await api.pinGet(CID)).toMatchObject({ cid: CID })
})
