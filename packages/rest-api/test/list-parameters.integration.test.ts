import { pinOf } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES } from '@cluster/interface/api'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { ListParameters } from '../src/http/list-parameters.ts'
import { CID } from './busy-cluster.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const OTHER_CID = 'bafkreigks6arfsq3xxfpvqrrwonchxcnu6do76auprhhfomao6c273sixm'

async function start() {
  const api = fakeApi()
  await api.pin(pinOf(CID, { name: 'a', metadata: { app: 'shop' } }))
  await api.pin(pinOf(OTHER_CID, { name: 'b', metadata: { app: 'blog' } }))
  const { port } = await startServer(api)
  const get = (path: string, body?: string) => rawRequest(port, { path, body })
  const names = async (path: string) => [...(await get(path)).body.matchAll(/"name":"(\w)"/g)].map(([, name]) => name)
  return { get, names }
}

describe.each(['/allocations', '/pins'])('GET %s', (path) => {
  test('applies a filter in each of its usual forms', async () => {
    const { names } = await start()
    const forms = ['meta-app=shop', 'meta[app]=shop', 'meta%5Bapp%5D=shop', 'metadata[app]=shop', 'meta.app=shop']
    for (const query of [...forms, 'Name=a', 'name[]=a', 'name=a&name=a'])
      expect(await names(`${path}?${query}`), query).toEqual(['a'])
  })

  test("lists everything for Go's client, and despite cache busters", async () => {
    const { names } = await start()
    const busters = ['_=1767225600000', 't=1', 'cacheBust=x', 'nocache', '1767225600', '0.42', '_=%']
    for (const query of [...busters, 'local=false&filter=', 'limit=&cursor=', 'access_token=x'])
      expect(await names(`${path}?${query}`), query).toHaveLength(2)
  })

  test.each([
    ['nmae=a', 'did you mean name?'],
    ['backup-2024', 'unknown parameter'],
    ['status=pinned', 'unknown parameter status: this request takes'],
    ['app=shop', 'meta-KEY'],
    ['q=a', 'unknown parameter q'],
    ['failed', 'unknown parameter failed'],
    ['name[like]=a', 'unknown parameter name[like]'],
    ['meta[app][0]=shop', 'unknown parameter'],
    ['meta-=shop', 'unknown parameter meta-'],
    ['meta={"app":"shop"}', 'unknown parameter meta'],
    ['name=', 'name is empty'],
    ['search', 'search is empty'],
    ['before=', 'before is empty'],
    ['name=a&name=b', 'name is given twice'],
    ['meta-app=&meta[app]=shop', 'meta-app is given twice'],
    ['name=50%', 'name cannot be parsed'],
    ['_=1;name=a', 'name cannot be parsed'],
    ['filter=nonsense,', 'invalid filter value'],
  ])('refuses ?%s', async (query, why) => {
    expect(await (await start()).get(`${path}?${query}`)).toMatchObject({
      status: 400,
      body: expect.stringContaining(why),
    })
  })

  test('refuses a filter in the body, but not an empty object', async () => {
    const { get } = await start()
    for (const body of ['name=a', '{"name":"a"}']) expect((await get(path, body)).body).toContain('is in the body')
    expect((await get(path, '{}')).status).toBe(200)
  })
})

test('GET /pins takes CIDs as an array, and no filter that it would not apply', async () => {
  const { get, names } = await start()
  expect(await names(`/pins?cids[]=${CID}`)).toEqual(['a'])
  expect(await names(`/pins?cids=${CID}&cids=${OTHER_CID}`)).toEqual(['a', 'b'])
  expect(await names('/pins?local=false&filter=&cids=')).toHaveLength(2)
  expect(await names('/pins?under_replicated=1')).toEqual([])
  const conditions = ['unavailable', 'unavailable=maybe', 'degraded=true&misplaced=true']
  for (const query of ['cids=', `cid=${CID}`, `cids=${CID}&name=b`, ...conditions])
    expect((await get(`/pins?${query}`)).status, query).toBe(400)
})

test('every route that lists refuses an unknown filter', async () => {
  const { get } = await start()
  const lists = Object.values<Route>(ROUTES).filter(
    ({ method, text, answer }) => method === 'GET' && (answer.kind === 'stream' || /^(List|Search|Stream) /.test(text)),
  )
  expect(lists.length).toBeGreaterThan(12)
  for (const { path } of lists)
    expect((await get(`${path.replace(':namespace/*', `ipfs/${CID}`)}?owner=x`)).body, path).toContain(
      'unknown parameter owner',
    )
})

test.each(['/history?cid=', '/history?operation=', '/tokens?account=', '/requests?cid=', '/requests?status='])(
  'GET %s does not list everything',
  async (path) => {
    expect((await (await start()).get(path)).body).toContain('is empty')
  },
)

test('a value of a filter is either in the result or refused, however its name is written', async () => {
  const parameters = new ListParameters(ROUTES.requests.query, { hasMetadata: true })
  const part = fc.string({ unit: fc.constantFrom(...'[]0.-_%;xk'), maxLength: 4 })
  const name = fc.tuple(fc.constantFrom('cid', 'name', 'Status', 'meta', 'metadata'), part).map((all) => all.join(''))
  await fc.assert(
    fc.property(fc.array(name, { minLength: 1, maxLength: 3 }), (names) => {
      let values: string[]
      try {
        values = [...parameters.read(names.map((each, i) => `${each}=v${i}`).join('&')).values()]
      } catch (err) {
        return void expect(err).toMatchObject({ code: 'BAD_REQUEST' })
      }
      expect(values.join().split(',').sort()).toEqual(names.map((_, i) => `v${i}`))
    }),
    { numRuns: 500 },
  )
})
