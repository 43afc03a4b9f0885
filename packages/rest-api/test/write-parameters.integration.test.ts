import type { ClusterApi } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { DRY_RUN, LOCAL, ROUTES } from '@cluster/interface/api'
import { describe, expect, test, vi } from 'vitest'
import { UPLOAD_TYPE } from '../src/contract/content-types.ts'
import { INTERCEPTED } from '../src/proxy/handler.ts'
import { startProxy } from './proxy-for-test.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const PEER = '12D3KooWKSnRizGDkhdoQrqVENWNYeFZLtgQPT9N9JBHyNkHQVid'
const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const FILE = '--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\nhello\r\n--b--\r\n'
const MULTIPART: [string, string][] = [['Content-Type', 'multipart/form-data; boundary=b']]
const FRAMES: [string, string][] = [['Content-Type', UPLOAD_TYPE]]
const FORM: [string, string][] = [['Content-Type', 'application/x-www-form-urlencoded']]
const DRY_RUNS = ['dry-run=true', 'dry_run=1', 'dryRun=True', 'DRY-RUN=yes', 'dryrun', 'isDryRun=true', 'dry-rn=true']

/** `POST /upload` needs a token, and has the parameters and the handler of `POST /add`. */
const WRITES = Object.values<Route>(ROUTES).filter(({ method, access }) => method !== 'GET' && access !== 'upload')
/** These routes accept no parameters at all, and have their own error message. */
const WITHOUT_PARAMETERS: readonly Route[] = [
  ROUTES.purge,
  ROUTES.purgeAll,
  ROUTES.createAccount,
  ROUTES.setQuota,
  ROUTES.createToken,
  ROUTES.createUploadToken,
  ROUTES.createS3Key,
  ROUTES.missingBlocks,
  ROUTES.tar,
]
/** `POST /tar` writes nothing: its parameter only shapes the response. */
const BOOLEANS = WRITES.filter((route) => route !== ROUTES.tar).flatMap((route) =>
  route.query.filter(({ type }) => type === 'boolean').map((parameter) => ({ ...route, parameter, ...parameter })),
)

const REQUIRED = new Map<string, string>([
  [ROUTES.setSite.path, 'name=a&'],
  [ROUTES.setNamedPin.path, `cid=${CID}&`],
  [ROUTES.replicationSet.path, 'factors=2&'],
])

/** Starts a server whose fake cluster records every call with its boolean options. */
async function serve({ method, path, body: kind }: Route) {
  let calls: string[] = []
  const record = (name: string, args: readonly unknown[]) => {
    const options = args.flatMap((arg) => Object.entries(arg ?? {})).filter(([, value]) => value === true)
    calls.push(`${name}(${options.map(([key]) => key)})`)
    throw new Error('recorded')
  }
  const recording = <T extends object>(target: T, fixed: Readonly<Record<PropertyKey, unknown>>): T =>
    new Proxy(target, {
      get: (_, name) => (name in fixed ? fixed[name] : (...args: unknown[]) => record(String(name), args)),
    })
  const accounts = recording({}, { isEnabled: false, requiresCredentials: false, onChange: () => () => {} })
  const ports = {
    sites: recording({}, {}),
    takedowns: recording({}, {}),
    viewOf: () => ({ requests: recording({}, {}) }),
  }
  const required = (method === 'POST' && REQUIRED.get(path)) || ''
  const api = recording<Partial<ClusterApi>>(fakeApi(), { accounts, ...ports, version: () => '1' })
  const { port } = await startServer(api)
  const target = path
    .replace(':peer', PEER)
    .replace(':namespace', 'ipfs')
    .replace(/:hash|\*/, CID)
    .replace(/:\w+/, '1')
  const json = path === ROUTES.editPins.path ? '{"filter":{},"set":{"name":"a"}}' : undefined
  /** Sends a request. Returns the calls that reached the cluster, or the response status and body if no call did. */
  return async (query: string, body = kind === 'multipart' ? FILE : json): Promise<string> => {
    calls = []
    const headers = kind === 'multipart' ? MULTIPART : kind === 'frames' ? FRAMES : body === undefined ? [] : FORM
    const response = await rawRequest(port, { method, path: `${target}?${required}${query}`, body, headers })
    return calls.join() || `${response.status} ${response.body}`
  }
}

test.each([ROUTES.add, ROUTES.addBlocks])('$path refuses a keep that it would ignore', async (route) => {
  const ask = await serve(route)
  for (const query of ['keep-existing=true', 'keep-daily=7']) expect(await ask(query)).toMatch(/^400 .*mean keep/)
})

describe.each(BOOLEANS)('$name of $method $path', ({ parameter, name, ...route }) => {
  const nearMiss = name.toUpperCase().replaceAll('-', '_')

  test('accepts the usual spellings of its name and its value', async () => {
    const ask = await serve(route)
    const [on, off] = [await ask(`${name}=true`), await ask(`${name}=false`)]
    expect(on).not.toBe(off)
    for (const query of [`${name}=1`, `${name}=True`, `${name}=yes`, `${nearMiss}=true`])
      expect(await ask(query), query).toBe(on)
    for (const query of [`${name}=0`, `${name}=False`, `${nearMiss}=off`]) expect(await ask(query), query).toBe(off)
  })

  test('is rejected if it is ambiguous', async () => {
    const ask = await serve(route)
    const isHarmless = ['progress', 'stream-channels', 'hidden', 'recursive'].includes(name)
    const unclear = [
      `${name}=maybe`,
      `${name}=false&${name}=true`,
      `${name}=false&${nearMiss}=true`,
      `${name}=true;a=b`,
      `${name.slice(0, -1)}=true`,
      `${name}s=true`,
      ...(isHarmless ? [] : [name]),
    ]
    for (const query of unclear) expect(await ask(query), query).toMatch(/^400 .*parameter/)
    if (route.body === undefined) expect(await ask('', `${name}=true`)).toMatch(/^400 .*put it in the query/)
  })

  test('uses its default if empty, unless the default is more destructive', async () => {
    const ask = await serve(route)
    if (parameter === DRY_RUN || parameter === LOCAL) expect(await ask(`${name}=`)).toMatch(/^400 .*no value/)
    else if (route.isStrict) expect(await ask(`${name}=`)).toMatch(/^400 /)
    else expect(await ask(`${name}=`)).toBe(await ask(''))
  })
})

test.each(WRITES)('$method $path never ignores a dry run', async (route) => {
  const ask = await serve(route)
  const hasOne = route.query.includes(DRY_RUN)
  for (const query of DRY_RUNS)
    expect(await ask(query), query).toMatch(
      hasOne ? /isDryRun\b.*\)$|^400 .*parameter/ : /^400 .*does not support dry runs/,
    )
  if (route.body === undefined)
    for (const body of ['dry_run=true', '{"dryRun":true}']) expect(await ask('', body), body).toMatch(/^400 .*dry/)
  if (!WITHOUT_PARAMETERS.includes(route) && !route.isStrict)
    expect(await ask('dry-run=false&trace=7')).toBe(await ask(''))
})

describe('the IPFS proxy', () => {
  const start = async () => {
    const proxy = await startProxy((_, res) => res.end('{}'))
    await proxy.post(`pin/add?arg=${CID}`)
    return { ...proxy, pins: async () => (await Array.fromAsync(proxy.api.pins(30))).flat().map(({ cid }) => cid) }
  }

  test.each([...INTERCEPTED].flatMap(([name, { writes }]) => (writes === 'reads' ? [] : [name])))(
    'rejects a dry run of %s',
    async (command) => {
      const { post, pins } = await start()
      for (const query of DRY_RUNS) {
        const { status, body } = await post(`${command}?arg=${CID}&arg=${CID}&${query}`)
        expect(`${status} ${body}`, query).toMatch(/^400 .*does not support dry runs/)
      }
      expect(await pins()).toEqual([CID])
    },
  )

  test.each(['no_pin=1', 'no-pin', 'PIN=no'])('pins nothing for add?%s', async (query) => {
    const { api, post } = await start()
    const add = vi.spyOn(api, 'add')
    await post(`add?${query}`, FILE, MULTIPART)
    expect(add.mock.calls[0]?.[1]).toMatchObject({ noPin: true })
  })

  test.each([
    [`pin/rm?arg=${CID}&Recursive=False`, /pinned recursively/],
    [`pin/rm?arg=${CID}&recursiv=false`, /did you mean recursive/],
    [`pin/update?arg=${CID}&arg=${CID}&upnin=false`, /did you mean unpin/],
    ['add?onlyHash=true', /"Hash":"Qm/],
    ['add?no-pin=false&no-pin=true', /given twice/],
    ['block/put?pni=true', /did you mean pin/],
  ])('honours or rejects %s', async (target, response) => {
    const { post, pins } = await start()
    const isAdd = target.startsWith('add')
    expect(String((await post(target, isAdd ? FILE : undefined, isAdd ? MULTIPART : [])).body)).toMatch(response)
    expect(await pins()).toEqual([CID])
  })
})

test.each([
  ['onlyHash=true', /^400 .*only-hash is not supported/],
  ['only-hash=yes', /^400 .*only-hash is not supported/],
  ['pin=maybe', /^400 .*neither true nor false/],
  ['pin=true&pin=false', /^400 .*given twice/],
  ['PIN=no', /noPin/],
])("POST /add honours or rejects Kubo's %s", async (query, outcome) => {
  expect(await (await serve(ROUTES.add))(query)).toMatch(outcome)
})
