import { join } from 'node:path'
import { createContext, runInContext } from 'node:vm'
import { PinType, pinOf } from '@cluster/interface'
import { build } from 'esbuild'
import { expect, test } from 'vitest'
import type { createClient } from '../src/client/browser.ts'
import { fakeApi, startServer } from './server-for-test.ts'

/** The web globals that the client uses. No Node globals are provided. */
const WEB = {
  AbortController,
  AbortSignal,
  Blob,
  ReadableStream,
  TextDecoder,
  TextEncoder,
  URL,
  btoa,
  clearTimeout,
  crypto,
  fetch,
  performance,
  setTimeout,
}

/** Bundles the client for browsers, by package name. Fails if it imports a Node module or zod. */
const bundled = async (): Promise<typeof createClient> => {
  const { outputFiles } = await build({
    stdin: {
      contents: "export { createClient } from '@cluster/rest-api/client'",
      resolveDir: join(import.meta.dirname, '../../../examples/rest-api'),
    },
    bundle: true,
    write: false,
    platform: 'browser',
    format: 'iife',
    globalName: 'cluster',
    conditions: ['@cluster/source'],
  })
  expect(outputFiles[0]?.text).not.toContain('node_modules/zod/')
  const browser = createContext({ ...WEB })
  runInContext(outputFiles[0]?.text ?? '', browser)
  return runInContext('cluster.createClient', browser)
}

test('the client works in a browser bundle', async () => {
  const api = fakeApi()
  const { url } = await startServer(api)
  const create = await bundled()
  const client = create({ host: url })
  expect((await client.id()).id).toBe(api.self.id)
  const cid = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
  api.pinset.set(cid, pinOf(cid, { name: 'a name' }))
  expect((await Array.fromAsync(client.allocations(PinType.all))).map(({ name }) => name)).toEqual(['a name'])
  await expect(client.allocation('QmQGDNoLzizBoWMmpMRvocNCbkUAQo5zSAzZmcrSwEWiNu')).rejects.toMatchObject({
    status: 404,
    code: 'PIN_NOT_FOUND',
  })
  const content = new Blob(['text']).stream()
  await Array.fromAsync(client.add([{ type: 'file', path: 'a.txt', content }]))
  expect(api.adds[0]?.entries).toEqual([{ type: 'file', path: 'a.txt', content: 'text' }])
})
