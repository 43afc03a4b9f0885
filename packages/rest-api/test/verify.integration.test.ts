import type { AbortOptions, VerifyOptions } from '@cluster/interface'
import { expect, test } from 'vitest'
import { createClient } from '../src/client/index.ts'
import { CHECK, CID } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

test('reports the result of each peer, with all fields', async () => {
  const asked: VerifyOptions[] = []
  const { notChecked: _, ...checked } = CHECK
  const well = { ...checked, faults: [], error: '' }
  const api = Object.assign(fakeApi(), {
    async *verify({ signal: _, ...wanted }: VerifyOptions & AbortOptions = {}) {
      asked.push(wanted)
      yield [CHECK]
      yield [well]
    },
  })
  const { url, port } = await startServer(api)
  const client = createClient({ host: url })
  expect(await Array.fromAsync(client.verify())).toEqual([CHECK, well])
  await Array.fromAsync(client.verify({ isWhole: true, local: true }))
  await Array.fromAsync(client.verify({ cid: CID }))
  expect((await rawRequest(port, { method: 'POST', path: '/verify/nonsense' })).status).toBe(400)
  expect(asked).toEqual([
    { local: false, isWhole: false },
    { local: true, isWhole: true },
    { local: false, cid: CID },
  ])
})

test('an unknown parameter is refused, so that no sample passes for a full check', async () => {
  const api = Object.assign(fakeApi(), { verify: () => ReadableStream.from([[CHECK]]) })
  const { status, body } = await rawRequest((await startServer(api)).port, {
    method: 'POST',
    path: '/verify?whole=true',
  })
  expect([status, body]).toEqual([400, expect.stringContaining('unknown parameter whole')])
})
