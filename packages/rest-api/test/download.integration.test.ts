import { once } from 'node:events'
import { connect } from 'node:net'
import type { ContentDag, ContentFile } from '@cluster/interface'
import { expect, test } from 'vitest'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const PATH = `/content/ipfs/${CID}/a`

const serve = (chunks: readonly (Uint8Array | Error)[], config = {}, name = 'a.html') => {
  const file: ContentFile = {
    name,
    cid: CID,
    isFolder: false,
    size: 8n,
    async *read() {
      for (const chunk of chunks) {
        if (chunk instanceof Error) throw chunk
        yield chunk
      }
    },
  }
  const dagAt = async () => ({ ...file, block: four, file, car: file.read, tar: file.read }) as ContentDag
  return startServer(Object.assign(fakeApi(), { dagAt }), config)
}
const four = Buffer.from('<b>a')
const headerOf = ({ headers }: { headers: readonly (readonly [string, string])[] }, name: string) =>
  headers.find(([key]) => key.toLowerCase() === name)?.[1]

test('a download takes the name that the query gives it', async () => {
  const { port } = await serve([four, four])
  const response = await rawRequest(port, { path: `${PATH}?filename=%C3%BC+1%0A.docx` })
  expect(headerOf(response, 'content-disposition')).toBe("attachment; filename*=UTF-8''%C3%BC%201%0A.docx")
})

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
    const response = await rawRequest(port, { path: PATH, headers })
    return [response.status, headerOf(response, 'access-control-allow-origin')]
  }
  expect(await allowed({})).toEqual([403, '*'])
  expect(await allowed({ cors_allowed_origins: ['https://app.example'] })).toEqual([200, 'https://app.example'])
})

test('an early failure is an error response, and a later one closes the connection', async () => {
  const first = await serve([new Error('nobody has it')])
  expect((await rawRequest(first.port, { path: PATH })).status).toBe(500)
  const later = await serve([four, new Error('nobody has the rest')])
  await expect(fetch(`${later.url}${PATH}`).then((response) => response.text())).rejects.toThrow()
  expect(later.logger.lines.filter(({ level }) => level === 'warn')).toMatchObject([
    { fields: { name: 'a.html', err: { message: 'nobody has the rest' } } },
  ])
})

const serveDag = async (isFile = true) => {
  const block = Buffer.from('0123456789')
  async function* text(value: string) {
    yield Buffer.from(value)
  }
  const read: ContentFile['read'] = (range) => text(block.toString('utf8', range?.start, range?.end))
  const dag: ContentDag = {
    name: 'a',
    cid: CID,
    block,
    size: 99n,
    file: isFile ? { name: 'a', cid: CID, size: 10n, isFolder: false, read } : undefined,
    car: (options) => text(JSON.stringify(options)),
    async *tar() {
      yield block
      throw new Error('nobody has the rest')
    },
  }
  const { url, port } = await startServer(Object.assign(fakeApi(), { dagAt: async () => dag }), {})
  const get = (query = '', headers = {}, method = 'GET') =>
    fetch(`${url}${PATH}${query}`, { headers: { ...headers, connection: 'close' }, method })
  return { get, port }
}

test.each([
  [{ range: 'bytes=2-4' }, 206, '234', 'bytes 2-4/10'],
  [{ range: 'bytes=-2' }, 206, '89', 'bytes 8-9/10'],
  [{ range: 'bytes=8-99', 'if-range': `"${CID}"` }, 206, '89', 'bytes 8-9/10'],
  [{ range: 'bytes=1-1', accept: 'application/vnd.ipld.raw' }, 206, '1', 'bytes 1-1/10'],
  [{ range: 'bytes=10-' }, 416, '', 'bytes */10'],
  [{ range: 'bytes=8-', 'if-range': '"other"' }, 200, '0123456789', null],
  [{ range: 'bytes=8-', 'if-match': `"a", "${CID}"` }, 206, '89', 'bytes 8-9/10'],
  [{ range: 'bytes=8-', 'if-match': '"other"' }, 412, '', null],
  [{ 'if-match': `W/"${CID}"` }, 412, '', null],
  [{ 'if-match': '*' }, 200, '0123456789', null],
  [{ 'if-match': '"other"', 'if-none-match': `"${CID}"` }, 412, '', null],
  [{ range: 'bytes=x' }, 200, '0123456789', null],
  [{ range: 'bytes=0-1,4-5' }, 200, '0123456789', null],
  [{ 'if-none-match': `"a", W/"${CID}"` }, 304, '', null],
  [{ 'if-none-match': `"${CID}.raw"` }, 200, '0123456789', null],
])('%j is answered with %i', async (headers, ...expected) => {
  const response = await (await serveDag()).get('', headers)
  expect([response.status, await response.text(), response.headers.get('content-range')]).toEqual(expected)
})

test('HEAD has the length and the ETag', async () => {
  const { headers } = await (await serveDag()).get('', {}, 'HEAD')
  expect([headers.get('content-length'), headers.get('etag')]).toEqual(['10', `"${CID}"`])
})

test('the query and the Accept header select the blocks of a CAR', async () => {
  const { get } = await serveDag(false)
  const response = await get('?entity-bytes=-5:*', {
    accept: 'application/x-tar;q=0.5, application/vnd.ipld.car; dups=y',
  })
  expect(response.headers.get('content-type')).toBe('application/vnd.ipld.car; version=1; order=dfs; dups=y')
  expect(await response.json()).toEqual({ scope: 'entity', entityBytes: { from: -5 }, hasDuplicates: true })
  const invalid = ['dag-scope=x', 'entity-bytes=5:1', 'car-version=2'].map((query) => `?format=car&${query}`)
  for (const query of ['', '?format=zip', ...invalid]) expect((await get(query)).status, query).toBe(400)
})

test('an archive that is cut short ends in an error, also over HTTP/1.0', async () => {
  const { get, port } = await serveDag()
  await expect(get('?format=tar').then((response) => response.text())).rejects.toThrow()
  const socket = connect(port, '127.0.0.1')
  socket.write(`GET ${PATH}?format=tar HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n`)
  await expect(Array.fromAsync(socket)).rejects.toMatchObject({ code: 'ECONNRESET' })
})

test('an archive in progress ends inside a block, and a shutdown resets its HTTP/1.0 connection', async () => {
  const block = Buffer.from('block')
  const rest = Promise.withResolvers<Uint8Array>()
  async function* car() {
    yield block
    yield await rest.promise
  }
  const dag: ContentDag = { name: 'a', cid: CID, block, size: 9n, file: undefined, car, tar: car }
  const { server, port } = await startServer(Object.assign(fakeApi(), { dagAt: async () => dag }))
  const socket = connect(port, '127.0.0.1')
  socket.write(`GET ${PATH}?format=car HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n`)
  expect(String(await once(socket, 'data'))).toMatch(/\r\n\r\nbloc$/)
  const closed = expect(once(socket, 'end')).rejects.toMatchObject({ code: 'ECONNRESET' })
  await Promise.all([server.stop(), closed])
  rest.resolve(block)
})
