import type { ContentFile } from '@cluster/interface'
import { expect, test } from 'vitest'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const PATH = `/content/ipfs/${CID}/a`

const serve = (chunks: readonly (Uint8Array | Error)[], config = {}, name = 'a.html') => {
  const file: ContentFile = {
    ...{ name, cid: CID, isFolder: false, size: 8n },
    async *read() {
      for (const chunk of chunks) {
        if (chunk instanceof Error) throw chunk
        yield chunk
      }
    },
  }
  return startServer(Object.assign(fakeApi(), { fileAt: async () => file }), config)
}
const four = Buffer.from('<b>a')
const headerOf = ({ headers }: { headers: readonly (readonly [string, string])[] }, name: string) =>
  headers.find(([key]) => key.toLowerCase() === name)?.[1]

test('a file is sent as a download, never rendered in the origin of the API', async () => {
  const { port } = await serve([four, four], {}, 'ü "1"\n.html')
  const response = await rawRequest(port, { path: PATH })
  expect([response.status, response.body]).toEqual([200, '<b>a<b>a'])
  expect(headerOf(response, 'content-type')).toBe('application/octet-stream')
  expect(headerOf(response, 'content-disposition')).toBe("attachment; filename*=UTF-8''%C3%BC%20%221%22%0A.html")
  expect(headerOf(response, 'content-security-policy')).toContain('sandbox')
})

test('only explicitly listed origins may read a file', async () => {
  const allowed = async (config: object) => {
    const { port } = await serve([four, four], config)
    const headers: [string, string][] = [['Origin', 'https://app.example']]
    return headerOf(await rawRequest(port, { path: PATH, headers }), 'access-control-allow-origin')
  }
  expect(await allowed({})).toBeUndefined()
  expect(await allowed({ cors_allowed_origins: ['https://app.example'] })).toBe('https://app.example')
})

test('an early failure is an error response, and a later one closes the connection', async () => {
  const first = await serve([new Error('nobody has it')])
  expect((await rawRequest(first.port, { path: PATH })).status).toBe(500)
  const later = await serve([four, new Error('nobody has the rest')])
  await expect(fetch(`${later.url}${PATH}`).then((response) => response.text())).rejects.toThrow()
})
