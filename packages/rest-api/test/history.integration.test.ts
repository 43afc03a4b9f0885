import { ClusterError } from '@cluster/interface'
import { describe, expect, test, vi } from 'vitest'
import { createClient as createBrowserClient } from '../src/client/browser.ts'
import { createClient } from '../src/client/index.ts'
import { busyCluster, CID, OPERATION, OTHER, STEP } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

describe('a restore', () => {
  async function* backup() {
    for (let i = 0; i < 64; i++) yield new Uint8Array(65_536)
  }

  test('reaches the cluster with all options', async () => {
    const api = await busyCluster()
    const restore = vi.spyOn(api, 'restore')
    const options = { removesOthers: true, purges: true, maxRemovals: 7, replicationMin: -1, replicationMax: 2 }
    await Array.fromAsync(createClient({ host: (await startServer(api)).url }).restore(backup(), options))
    expect(restore.mock.calls[0]?.[1]).toMatchObject(options)
  })

  test.each([
    [new ClusterError('BACKUP_DAMAGED', { file: 'the backup', why: 'it is cut' }), 400],
    [new ClusterError('TOO_MANY_REMOVALS', { removals: 2, max: 1 }), 409],
  ])('that the cluster rejects mid-upload gets an error status: %s', async (err, status) => {
    const restore = () => {
      throw err
    }
    const { url } = await startServer(Object.assign(fakeApi(), { restore }))
    const steps = createBrowserClient({ host: url }).restore(backup())
    await expect(Array.fromAsync(steps)).rejects.toMatchObject({ status, code: err.code })
  })
})

describe('the history', () => {
  async function historyPeer() {
    const api = await busyCluster()
    const { url, port } = await startServer(api)
    return { api, port, client: createClient({ host: url }) }
  }
  const { operation } = OPERATION

  test('is listed by CID and operation, with all fields', async () => {
    const api = await busyCluster()
    const { url } = await startServer(api, { basic_auth_credentials: { alice: 'secret' } })
    const client = createClient({ host: url, auth: { user: 'alice', password: 'secret' } })
    const expected = (await Array.fromAsync(api.history())).flat()
    const [history, operations] = [vi.spyOn(api, 'history'), vi.spyOn(api, 'operations')]
    expect(await Array.fromAsync(client.history({ cid: CID, operation }))).toEqual(expected)
    expect(history.mock.calls).toMatchObject([[{ cid: CID, operation }]])
    expect(await Array.fromAsync(client.operations({ limit: 3 }))).toEqual(await api.operations())
    expect(operations.mock.calls[0]).toMatchObject([{ limit: 3 }])
  })

  test('undoes an operation', async () => {
    const { api, client } = await historyPeer()
    const undo = vi.spyOn(api, 'undo')
    expect(await Array.fromAsync(client.undo(operation, { isDryRun: true }))).toEqual([STEP])
    expect(undo.mock.calls).toMatchObject([[operation, { isDryRun: true }]])
  })

  test('is purged for all operations only on an unambiguous request', async () => {
    const { api, client, port } = await historyPeer()
    const purge = vi.spyOn(api, 'purge')
    for (const path of [
      `/history/purge-all?operation=${operation}`,
      '/history/purge-all?dry-run=true',
      '/history/purge',
    ])
      expect((await rawRequest(port, { method: 'POST', path })).status, path).toBeGreaterThanOrEqual(400)
    await expect(client.purge({ operation: '' })).rejects.toThrow('is empty')
    expect(purge).not.toHaveBeenCalled()
    expect(await client.purge({ operation })).toEqual([{ peer: OTHER, pins: 3, error: 'an <error>' }])
    await client.purge()
    expect(purge.mock.calls.map(([options]) => options?.operation)).toEqual([operation, undefined])
  })
})
