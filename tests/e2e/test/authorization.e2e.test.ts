// Tries every route of every API, as its route table lists it, with every kind of wrong credentials and of stranger.
import { hash } from 'node:crypto'
import { networkInterfaces } from 'node:os'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { Scope } from '@cluster/interface'
import { type Access, ROUTES, type Route } from '@cluster/interface/api'
import { type Credentials, createClient, startSharing } from '@cluster/rest-api/client'
import { encodeParts, INTERCEPTED, routesOf, UPLOAD_TYPE } from '@cluster/rest-api/harness'
import { cidFromBytes } from '@cluster/runtime/forms'
import { eventually, FakeKubo, NEEDS_ROOT, needs } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ACCOUNT_SCOPES, ADMIN, adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'
import { startRelay } from '../src/relay.ts'
import { sdkFor } from '../src/s3-clients.ts'

/** Appears in all names, metadata and content of the victim and of the administrator. */
const SECRET = 'confidential'
/** The name of the last pin in each account, where the reading of an event stream stops. */
const LAST = 'last-event'

/** Unlike the secret, a refusal may repeat these names. */
const [BUCKET, KEY] = ['photos', 'object']

/** What a request aims at. */
interface Target {
  /** The CID that `name` stands for. */
  readonly version?: string
  readonly cid: string
  readonly request: string
  readonly operation: string
  readonly name: string
  /** It has a site, and its subdomain `www` has been granted. */
  readonly host: string
  /** The ID of a token. */
  readonly token: string
  /** It has an object with the key `KEY`. */
  readonly bucket: string
}

interface Attempt {
  readonly method: string
  readonly path: string
  readonly body?: string | FormData | Blob
}

interface Case {
  readonly title: string
  readonly port: 'rest' | 'pinsvc' | 'proxy'
  readonly access: Access
  readonly isRead: boolean
  attempt(target: Target): Attempt
}

let kubo: FakeKubo
let cluster: TestCluster
let peer: Peer
let victim: Target
let firstIndex: number
const tokens = new Map<string, string>()

function known<T>(table: Readonly<Record<string, T>>, key: string): T {
  const value = table[key]
  if (value === undefined) throw new Error(`this test cannot build a request with ${key}: add it`)
  return value
}

function upload(): FormData {
  const form = new FormData()
  form.append('file', new Blob(['an upload']), 'a')
  return form
}

/** An incremental upload of one raw block. */
function frames(): Blob {
  const data = 'an upload'
  const cid = cidFromBytes(Buffer.concat([Uint8Array.of(1, 0x55, 0x12, 32), hash('sha256', data, 'buffer')]))
  const parts = encodeParts([
    { type: 'start', key: 'key' },
    { type: 'block', cid, data: Buffer.from(data) },
    { type: 'end', roots: [cid] },
  ])
  return new Blob([Buffer.concat([...parts])], { type: UPLOAD_TYPE })
}

function restAttempt(
  { method, path, body, query }: Route,
  { cid, request, operation, name, host, token, bucket }: Target,
): Attempt {
  const [, resource = ''] = path.split('/')
  const ids = { requests: request, tokens: token, invitations: '0123456789abcdef' }
  const values = {
    ':hash': cid,
    '*': cid,
    ':namespace': 'ipfs',
    ':peer': peer.id,
    ':operation': operation,
    ':name': name,
    ':account': 'victim',
    ':bucket': bucket,
  }
  const json: Readonly<Record<string, object>> = {
    blocks: { blocks: [{ cid, size: 1 }] },
    bulk: { cids: [cid], set: { metadata: { edited: 'yes' } } },
    tar: { paths: [] },
    tokens: { account: 'victim', max_bytes: 100 },
  }
  const bodies = {
    json: JSON.stringify(json[resource] ?? { peer_id: peer.id }),
    frames: frames(),
    multipart: upload(),
    lines: '',
    text: `/ipfs/${cid}\n`,
    changes: `{"type":"unpin","cid":"${cid}"}\n{"type":"end","changes":1}\n`,
    NewAccount: '{"name":"new"}',
    QuotaChange: '{"quota":{"pins":0}}',
    TokenOptions: '{"account":"victim","scopes":["read","pin"]}',
  }
  const parameters: Readonly<Record<string, unknown>> = {
    path: `/ipfs/${cid}`,
    since: firstIndex,
    force: true,
    key: KEY,
    peers: peer.id,
    factors: 1,
    ...(resource === 'sites' && { name, host: method === 'POST' ? `www.${host}` : host, account: 'victim' }),
  }
  const search = query.flatMap(({ name }) => (name in parameters ? [`${name}=${parameters[name]}`] : []))
  const filled = path.replace(/:\w+|\*/g, (key) => (key === ':id' ? known(ids, resource) : known(values, key)))
  return { method, path: `${filled}?${search.join('&')}`, ...(body && { body: known(bodies, body) }) }
}

function proxyAttempt(command: string, { cid }: Target): Attempt {
  const queries = {
    'pin/add': `arg=${cid}`,
    'pin/rm': `arg=${cid}`,
    'pin/ls': `arg=${cid}&names=true`,
    'pin/update': `arg=${cid}&arg=${cidOf('next')}`,

    add: '',
    'repo/stat': '',
    'repo/gc': '',
    'block/put': 'pin=true',
    'dag/put': 'pin=true',
    'dag/import': '',
    'object/put': 'pin=true',
    'urlstore/add': '',
    version: '',
    id: '',
    cat: `arg=${cid}`,
    ls: `arg=${cid}`,
    get: `arg=${cid}`,
    'files/stat': `arg=/ipfs/${cid}`,
    'block/get': `arg=${cid}`,
  }
  return {
    method: 'POST',
    path: `/api/v0/${command}?${known(queries, command)}`,
    ...(/^add|put$/.test(command) && { body: upload() }),
  }
}

const CASES: readonly Case[] = [
  ...Object.values(ROUTES).map(
    (route): Case => ({
      title: `REST ${route.method} ${route.path}`,
      port: 'rest',
      access: route.access,
      isRead: route.method === 'GET' || route === ROUTES.tar,
      attempt: (target) => restAttempt(route, target),
    }),
  ),
  ...routesOf(() => Promise.reject()).map(
    ({ method, path, access }): Case => ({
      title: `pinning service ${method} ${path}`,
      port: 'pinsvc',
      access,
      isRead: method === 'GET',
      attempt: ({ cid, request }) => ({
        method,
        path: path.replace(/:\w+/g, (key) => known({ ':id': request }, key)),
        ...(method === 'POST' && { body: JSON.stringify({ cid }) }),
      }),
    }),
  ),
  // `block/get` stands for the commands that are passed through.
  ...[...INTERCEPTED, ['block/get', { access: 'admin', writes: 'reads' }] as const].map(
    ([command, { access, writes }]): Case => ({
      title: `proxy ${command}`,
      port: 'proxy',
      access,
      isRead: writes === 'reads',
      attempt: (target) => proxyAttempt(command, target),
    }),
  ),
]

type Ports = Readonly<Record<Case['port'], number>>

async function send(
  { port, attempt }: Case,
  target: Target,
  who: string,
  more: Record<string, string> = {},
  ports: Ports = peer.setup.ports,
) {
  const { path, ...request } = attempt(target)
  const authorization =
    who === 'administrator' ? `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}` : `Bearer ${tokens.get(who)}`
  const headers = { ...(who !== 'nobody' && { authorization }), ...more }
  const response = await fetch(`http://127.0.0.1:${ports[port]}${path}`, { ...request, headers })
  const isEndless = response.headers.get('content-type') === 'text/event-stream'
  let body = ''
  for await (const chunk of response.body ?? []) {
    body += Buffer.from(chunk)
    if (isEndless && body.includes(LAST)) break
  }
  return {
    status: response.status,
    code: response.headers.get('x-cluster-error'),
    body,
    all: `${[...response.headers]} ${body}`,
  }
}

const settled = () =>
  within(20_000, [peer], async () =>
    expect((await adminOf(peer).requests({ statuses: ['queued', 'pinning'] })).requests).toEqual([]),
  )

/** The whole replicated state, without the trailer. */
const backup = async (): Promise<string[]> =>
  String(await buffer(adminOf(peer).backup()))
    .trimEnd()
    .split('\n')
    .slice(0, -1)

let made = 0

/** Gives the victim an upload, a named pin, a site, and an unpin that can be undone. */
async function newTarget(): Promise<Target> {
  const client = adminOf(peer, 'victim')
  const name = `${SECRET}-${made++}`
  const content = (async function* () {
    yield Buffer.from(name)
  })()
  const added = await Array.fromAsync(
    client.add([{ type: 'file', path: name, content }], { name, metadata: { [SECRET]: SECRET } }),
  )
  const cid = added.at(-1)?.cid ?? ''
  await client.unpin((await client.pin(cidOf(`removed ${name}`), { name })).cid)
  const [[{ operation = '' } = {}], { requests }] = [
    await Array.fromAsync(client.operations({ limit: 1 })),
    await client.requests({ cids: [cid] }),
  ]
  const version = cidOf(`site ${name}`)
  await client.setNamedPin(`site-${made}`, version, { metadata: { [SECRET]: SECRET } })
  const host = `site-${made}.example`
  for (const granted of [host, `www.${host}`]) await adminOf(peer).grantHost(granted, 'victim')
  await client.setSite({ name: SECRET, host })
  const { id: token } = await adminOf(peer).createToken({ account: 'victim', scopes: ['read'], label: SECRET })
  return { token, cid, version, operation, request: requests[0]?.id ?? '', name: `site-${made}`, host, bucket: BUCKET }
}

/** Gives the victim a secret in the name of a bucket, in a key, in metadata and in content. */
async function putObjects(url: string): Promise<void> {
  await peer.ctlOk('--force-http', '--basic-auth', `${ADMIN.user}:${ADMIN.password}`, 'public-backups', 'allow')
  const { accessKeyId, secretAccessKey } = await adminOf(peer).createS3Key({
    account: 'victim',
    scopes: ACCOUNT_SCOPES,
  })
  tokens.set('S3 secret', secretAccessKey)
  const s3 = sdkFor({ url, key: { accessKeyId, secretAccessKey } })
  for (const Bucket of [BUCKET, SECRET]) await s3.createBucket({ Bucket })
  for (const Key of [KEY, SECRET]) await s3.putObject({ Bucket: BUCKET, Key, Body: SECRET, Metadata: { note: SECRET } })
  s3.destroy()
}

const without = (...scopes: readonly string[]): readonly Scope[] =>
  ACCOUNT_SCOPES.filter((scope) => !scopes.includes(scope))

/** For each kind of route, the scopes that a token may not lack. Each entry is tried with all other scopes. */
const NEEDED: Readonly<Record<Access, readonly string[]>> = {
  open: [],
  any: [],
  upload: [],
  read: ['read'],
  pin: ['pin'],
  unpin: ['unpin'],
  add: ['add'],
  admin: ['admin'],
  'pin and unpin': ['pin', 'unpin'],
  'pin or unpin': ['pin,unpin'],
}

beforeAll(async () => {
  kubo = await FakeKubo.start({ everythingExists: true })
  cluster = await TestCluster.create()
  peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  const [s3Port] = await freePorts(1)
  await peer.configure({ ...WITH_ADMIN, 'api.s3.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${s3Port}` })
  await cluster.startFixed()
  const admin = adminOf(peer)
  for (const account of ['victim', 'intruder']) tokens.set(account, await newAccount(peer, account))
  const issue = async (who: string, scopes: readonly Scope[], expiresAt?: number) => {
    const { id, token } = await admin.createToken({ account: 'victim', scopes, expiresAt })
    tokens.set(who, token)
    return id
  }
  tokens.set('uploader', (await admin.createUploadToken({ account: 'victim', maxBytes: 100 })).token)
  tokens.set('suspended', await newAccount(peer, 'suspended'))
  await admin.suspendAccount('suspended')
  await issue('expired', ['admin'], Date.now() + 2_000)
  await admin.revokeToken(await issue('revoked', ['admin']))
  await issue('reader', ['read'])
  for (const missing of new Set(Object.values(NEEDED).flat()))
    await issue(`without ${missing}`, without(...missing.split(',')))
  await Array.fromAsync(admin.allocations(2, { onAge: ({ appliedIndex }) => (firstIndex = appliedIndex) }))
  victim = await newTarget()
  await startSharing(adminOf(peer, 'victim'), victim.cid)
  await eventually(async () => expect(await adminOf(peer).shares()).toHaveLength(1))
  await putObjects(`http://127.0.0.1:${s3Port}`)
  await admin.pin(victim.cid, { name: SECRET })
  await admin.blockPath(cidOf('blocked'), { reason: SECRET })
  await admin.pin(cidOf('only the administrator'), { name: SECRET })
  for (const account of ['victim', 'intruder'])
    await adminOf(peer, account).pin(cidOf(`${LAST} ${account}`), { name: LAST })
  await settled()
  const expired = createClient({ host: peer.restUrl, auth: { token: tokens.get('expired') ?? '' } })
  await within(10_000, [peer], () => expect(expired.id()).rejects.toThrow('has expired'))
})
afterAll(async () => {
  await cluster[Symbol.asyncDispose]()
  await kubo[Symbol.asyncDispose]()
})

const expectNothingIn = (text: string, who: string) => {
  for (const secret of [SECRET, victim.cid, victim.version, victim.request, victim.operation])
    expect(text, who).not.toContain(secret)
}

describe('without the right credentials, nothing is revealed or changed', () => {
  it.each(CASES)('$title', async (route) => {
    const { access, isRead } = route
    const before = await backup()
    const refusals = [
      ...['nobody', 'expired', 'revoked', 'S3 secret'].map((who) => [who, 401] as const),
      access === 'upload' ? (['administrator', 401] as const) : (['uploader', 403] as const),
      ['suspended', route.title.endsWith('/logout') ? 204 : 403] as const,
      ...NEEDED[access].map((missing) => [`without ${missing}`, 403] as const),
    ]
    for (const [who, expected] of refusals) {
      const { status, all } = await send(route, victim, who)
      if (access === 'open') expect(status, who).toBeLessThan(300)
      else expect(status, who).toBe(expected)
      expectNothingIn(all, who)
    }
    if (access !== 'open')
      expect((await send(route, victim, 'intruder', { 'x-cluster-account': 'victim' })).status).toBe(
        access === 'upload' ? 401 : 403,
      )
    // These two hold whatever the route declares.
    await send(route, victim, 'reader')
    if (isRead) expect((await send(route, victim, 'without read')).all).not.toContain(SECRET)
    expect(await backup()).toEqual(before)
  })
})

describe('a peer with the default settings', () => {
  const OTHER_ADDRESS = Object.values(networkInterfaces())
    .flat()
    .find((each) => each?.family === 'IPv4' && !each.internal)?.address
  const cleanup = new AsyncDisposableStack()
  let plain: Peer
  let before: unknown
  // The peer measures a pin's size in the background.
  const pinset = () =>
    Array.fromAsync(createClient({ host: plain.restUrl }).allocations(2), (pin) => ({ ...pin, size: 0 }))

  beforeAll(async () => {
    const own = cleanup.use(await TestCluster.create())
    plain = await own.addPeer({ ipfs: { kubo: kubo.api } })
    await own.startFixed()
    await createClient({ host: plain.restUrl }).pin(victim.cid, { name: SECRET })
    before = await pinset()
  })
  afterAll(() => cleanup.disposeAsync())

  const refusesAll = (code: string, headers: Record<string, string>, as?: Parameters<typeof startRelay>[1]) => () => {
    let ports: Ports
    beforeAll(async () => {
      const via = async (api: Case['port']) =>
        as === undefined ? plain.setup.ports[api] : cleanup.use(await startRelay(plain.setup.ports[api], as)).port
      const [rest, pinsvc, proxy] = await Promise.all([via('rest'), via('pinsvc'), via('proxy')])
      ports = { rest, pinsvc, proxy }
    })
    it.each(CASES)('$title', async (route) => {
      const response = await send(route, victim, 'nobody', headers, ports)
      if (route.access === 'open') expect(response.status).toBeLessThan(300)
      else expect(response).toMatchObject(route.access === 'upload' ? { status: 401 } : { status: 403, code })
      expectNothingIn(response.all, 'the response')
    })
    it('and none of that has changed the pinset', async () => expect(await pinset()).toEqual(before))
  }

  describe(
    'refuses another machine',
    needs('an address besides loopback', OTHER_ADDRESS !== undefined),
    refusesAll('ACCESS_DENIED', {}, { from: OTHER_ADDRESS ?? '' }),
  )
  describe('refuses a client behind a reverse proxy', refusesAll('ACCESS_DENIED', { 'x-forwarded-for': '192.0.2.1' }))
  describe('refuses another local user', NEEDS_ROOT, refusesAll('ACCESS_DENIED', {}, { uid: 65_534 }))
  describe('refuses a foreign page', refusesAll('FOREIGN_PAGE', { origin: 'https://other.example' }))
  describe('refuses a sandboxed page', refusesAll('FOREIGN_PAGE', { origin: 'null' }))
  describe('refuses an image on a foreign page', refusesAll('FOREIGN_PAGE', { 'sec-fetch-site': 'cross-site' }))

  it.each(['REST GET /pins', 'pinning service GET /pins', 'proxy pin/ls'])(
    'serves %s to its own user',
    async (title) => {
      const route = known(Object.fromEntries(CASES.map((each) => [each.title, each])), title)
      await within(10_000, [plain], async () =>
        expect((await send(route, victim, 'nobody', {}, plain.setup.ports)).body).toContain(victim.cid),
      )
    },
  )

  it('opens the dashboard from a link on another website', async () => {
    const response = await fetch(new URL('/ui', plain.restUrl), { headers: { 'sec-fetch-site': 'cross-site' } })
    expect(await response.text()).toContain('<html')
  })
})

describe("another account cannot tell the victim's data from data that does not exist, or change it", () => {
  /** Replaces the last character with another that is valid in its place. */
  const unused = (id: string) => id.slice(0, -1) + (id.endsWith('0') ? '1' : '0')
  const ofOthers = async () => (await backup()).filter((line) => !line.includes('intruder'))

  // Reads come first, while the intruder's own events and history are still without the victim's CID.
  it.each(CASES.toSorted((a, b) => Number(b.isRead) - Number(a.isRead)))('$title', async (route) => {
    const before = await ofOthers()
    const absent = {
      cid: cidOf('absent'),
      request: unused(victim.request),
      operation: unused(victim.operation),
      token: unused(victim.token),
      name: 'absent',
      host: 'absent.example',
      bucket: 'absent',
    }
    const [seen, expected] = [await send(route, victim, 'intruder'), await send(route, absent, 'intruder')]
    expect([seen.status, seen.code], seen.body).toEqual([expected.status, expected.code])
    expect(seen.all).not.toMatch(new RegExp(`${SECRET}|victim`))
    // A response may repeat what the request has named.
    if (route.isRead && route.attempt(victim).path === route.attempt(absent).path) expectNothingIn(seen.all, 'intruder')
    // Knowing a CID is enough to pin it too. Those requests are the intruder's own.
    const intruder = adminOf(peer, 'intruder')
    for (const { id, name } of (await intruder.requests()).requests) if (name !== LAST) await intruder.removeRequest(id)
    expect(await ofOthers()).toEqual(before)
  })
})

describe('the same request works', () => {
  it.each(CASES.filter(({ access }) => access !== 'admin'))('for the owner: $title', async (route) => {
    const target = route.isRead ? victim : await newTarget()
    const owner = adminOf(peer, 'victim')
    // The sites of all targets share one name, so this route gets a site of its own.
    if (route.title.endsWith('/sites/all')) await owner.setSite({ name: target.name })
    const owned = async () => [
      (await owner.requests({ limit: 1_000 })).requests.map(({ id, metadata }) => [id, metadata]),
      (await owner.sites()).map(({ host, name }) => [host, name]),
    ]
    const before = await owned()
    const { status, body } = await send(route, target, route.access === 'upload' ? 'uploader' : 'victim')
    expect(status, body).toBeLessThan(300)
    expect(body).not.toMatch(/"stream_error":{"code"|"error":"[^"]/)
    const own = [SECRET, victim.cid, victim.operation, victim.version]
    if (route.access === 'read') expect(body).toMatch(new RegExp(own.join('|')))
    if (route.access.includes('unpin')) expect(await owned()).not.toEqual(before)
  })

  // An administrator's writes would dismantle the peer. For them, the 403 above shows that the route was reached.
  it.each(CASES.filter(({ access, isRead }) => access === 'admin' && isRead))(
    'for an administrator: $title',
    async (route) => {
      const { status, body } = await send(route, victim, 'administrator')
      expect(status, body).toBeLessThan(300)
    },
  )
})

it.each(['REST GET /pins', 'pinning service GET /pins', 'proxy pin/ls'])(
  '%s takes a token as a password, unless another site may have made the browser send it',
  async (title) => {
    const route = known(Object.fromEntries(CASES.map((each) => [each.title, each])), title)
    const basic = (who: string) => ({ authorization: `Basic ${btoa(`${ADMIN.user}:${tokens.get(who)}`)}` })
    expect(await send(route, victim, 'nobody', basic('victim'))).toMatchObject({ status: 200 })
    expect((await send(route, victim, 'nobody', basic('intruder'))).all).not.toContain(SECRET)
    expect(await send(route, victim, 'nobody', basic('revoked'))).toMatchObject({ status: 401, code: 'TOKEN_INVALID' })
    const forged = { ...basic('victim'), origin: 'https://other.example' }
    expect(await send(route, victim, 'nobody', forged)).toMatchObject({ status: 403, code: 'ACCESS_DENIED' })
  },
)

it('every origin can call the route of upload tokens and read its errors, but no other route', async () => {
  const call = async (path: string, init: RequestInit, headers: Record<string, string>) => {
    const response = await fetch(new URL(path, peer.restUrl), {
      ...init,
      headers: { ...headers, origin: 'https://app.example' },
    })
    await response.arrayBuffer()
    return [response.status, response.headers.get('access-control-allow-origin')]
  }
  const asked = { 'access-control-request-method': 'POST', 'access-control-request-headers': 'authorization' }
  expect(await call('/upload?name=a', { method: 'OPTIONS' }, asked)).toEqual([204, '*'])
  expect(await call('/add', { method: 'OPTIONS' }, asked)).toEqual([204, null])
  for (const [maxBytes, status] of [
    [9, 200],
    [8, 413],
  ] as const) {
    const { token } = await adminOf(peer).createUploadToken({ account: 'victim', maxBytes })
    const post = () => call('/upload', { method: 'POST', body: upload() }, { authorization: `Bearer ${token}` })
    expect([await post(), await post()]).toEqual([
      [status, '*'],
      [401, '*'],
    ])
  }
})

it('a suspension ends the streams of an account and takes its sites offline, until it is resumed', async () => {
  const [admin, client] = [
    adminOf(peer),
    createClient({ host: peer.restUrl, auth: { token: tokens.get('victim') ?? '' } }),
  ]
  const { cid } = await client.setNamedPin(SECRET, victim.cid)
  await settled()
  const served = async () => (await admin.sites()).find(({ host }) => host === victim.host)?.cid
  const headers = { authorization: `Bearer ${tokens.get('victim')}` }
  const stream = await fetch(new URL(ROUTES.changes.path, peer.restUrl), { headers })
  await Promise.all([expect(stream.text()).rejects.toThrow('terminated'), admin.suspendAccount('victim')])
  expect(await served()).toBeUndefined()
  await admin.resumeAccount('victim')
  expect([await served(), (await client.allocation(cid)).cid]).toEqual([cid, cid])
})

it('an admin token cannot plant another token by restoring a backup', async () => {
  await settled()
  const { token } = await adminOf(peer).createToken({ account: 'intruder', scopes: ['admin'] })
  const lines = String(await buffer(adminOf(peer).backup()))
    .trimEnd()
    .split('\n')
  const facts = JSON.parse(lines.pop() ?? '').backup
  const restore = (auth: Credentials, changed: readonly string[]) => {
    const text = `${changed.join('\n')}\n`
    const file = `${text}${JSON.stringify({ backup: { ...facts, sha256: hash('sha256', text) } })}\n`
    return Array.fromAsync(
      createClient({ host: peer.restUrl, auth }).restore(Readable.from([Buffer.from(file)]), { isDryRun: true }),
    )
  }
  const id = token.split('_')[1] ?? ''
  const forged = lines.map((line) => line.replace(id, '0123456789abcdef'))
  expect(await restore({ token }, lines)).toEqual([])
  await expect(restore({ token }, forged)).rejects.toMatchObject({ code: 'ACCESS_DENIED' })
  expect(await restore(ADMIN, forged)).toMatchObject([{ what: 'token', change: 'add' }])
})
