import type { IncomingMessage, ServerResponse } from 'node:http'
import { type AbortOptions, ClusterError, pinOf } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import { startProxy } from './proxy-for-test.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmQGDNoLzizBoWMmpMRvocNCbkUAQo5zSAzZmcrSwEWiNu'
const C = 'bafkreihffbnps3ylqqwcrmm6tlsenbkdsdmaclqjtz7obgqo3sj6jwxxqy'
const MULTIPART: [string, string][] = [['Content-Type', 'multipart/form-data; boundary=b']]

const ok = (_req: IncomingMessage, res: ServerResponse) => void res.end('{}')
const fileOf = (text: string) =>
  `--b\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n${text}\r\n--b--\r\n`

/** A proxy to a cluster with a recursive and a direct pin. */
const withPins = async () => {
  const proxy = await startProxy(ok)
  await proxy.api.pin(pinOf(A, { name: 'first name' }))
  await proxy.api.pin(pinOf(B, { name: 'second', mode: 'direct' }))
  proxy.api.calls.length = 0
  return proxy
}

test.each([
  ['pin/add?arg=A&recursive=maybe', 'recursive cannot be "maybe": must be true or false'],
  ['pin/add?arg=A&recursive=true&r=false', 'recursive is given twice, with different values'],
  ['pin/update?arg=A&arg=B&fast-provide-wait=true', 'fast-provide-wait is not supported when pinning in the cluster'],
  ['pin/rm?arg=A&cid-base=base99', 'cid-base cannot be "base99": must be one of base32, base58btc'],
  ['pin/ls?type=odd', 'type cannot be "odd": must be direct, recursive or all'],
  ['pin/ls?type=indirect', 'type cannot be "indirect": the cluster does not track indirect pins'],
  ['pin/ls?nmae=a', 'unknown parameter nmae: did you mean name?'],
  ['pin/ls?arg[]=a', 'unknown parameter arg[]: did you mean arg?'],
  ['pin/ls?cid=a', 'unknown parameter cid: this request takes arg, type, name, names, stream, quiet, cid-base'],
  ['pin/ls?name=50%', 'parameter name cannot be parsed: separate parameters with &, and write ; as %3B and % as %25'],
  ['pin/ls?timeout=soon', 'timeout cannot be "soon": must be a duration, such as 30s'],
  ['pin/ls?enc=text', 'encoding cannot be "text": the cluster only supports json'],
  ['pin/add', 'argument "ipfs-path" is required'],
  ['pin/rm', 'argument "ipfs-path" is required'],
])('%s is rejected: %s', async (path, why) => {
  const { post, api } = await withPins()
  const { status, body } = await post(path.replace('=A', `=${A}`).replace('=B', `=${B}`))
  expect(status).toBe(400)
  expect(JSON.parse(body)).toEqual({ Message: expect.stringContaining(why), Code: 0, Type: 'error' })
  expect(api.calls.filter((call) => call !== 'version')).toEqual([])
})

test('unknown parameters are ignored, as in Kubo', async () => {
  const { post } = await startProxy(ok)
  expect((await post(`pin/add?arg=${A}&stream=true&metadata=x&lock=1&offline=false`)).status).toBe(200)
})

describe('pin/add', () => {
  test('pins all arguments: from the path, the query and stdin', async () => {
    const { post, api } = await startProxy(ok)
    const answer = await post(`pin/add/${A}?arg=/ipfs/${B}`, fileOf(`${C}\n`), MULTIPART)
    expect(answer.body).toBe(`{"Pins":["${A}","${B}","${C}"]}`)
    expect(new Set(api.pinset.keys())).toEqual(new Set([A, B, C]))
  })

  test('pins nothing if any argument is invalid', async () => {
    const { post, api } = await startProxy(ok)
    const { body } = await post(`pin/add?arg=${A}&arg=zz`)
    expect(JSON.parse(body).Message).toContain('invalid path "zz"')
    expect(api.pinset.size).toBe(0)
  })

  test.each([
    `ipfs://${A}`,
    `ipfs:${A}`,
    `https://gateway.example/ipfs/${A}?filename=x`,
    ` /ipfs/${A}/ `,
    `ipns://name.example`,
  ])('accepts %s', async (written) => {
    const { post, api } = await startProxy(ok)
    api.paths.set('/ipns/name.example', A)
    expect((await post(`pin/add?arg=${encodeURIComponent(written)}`)).body).toBe(`{"Pins":["${A}"]}`)
  })

  test('names the argument that failed', async () => {
    const { post, api } = await startProxy(ok)
    api.failNext('pin', new ClusterError('PIN_INVALID', { why: 'no' }))
    expect(JSON.parse((await post(`pin/add?arg=${A}&arg=${B}`)).body).Message).toBe(`/ipfs/${A}: no`)
  })

  test.each([
    ['', 'recursive'],
    ['&recursive=', 'recursive'],
    ['&recursive=false', 'direct'],
    ['&r=F', 'direct'],
    ['&recursive=true&type=direct', 'direct'],
  ])('with "%s" pins %s', async (parameters, mode) => {
    const { post, api } = await startProxy(ok)
    await post(`pin/add?arg=${A}${parameters}`)
    expect(api.pinset.get(A)?.mode).toBe(mode)
  })

  test('names the pins', async () => {
    const { post, api } = await startProxy(ok)
    await post(`pin/add?arg=${A}&arg=${B}&name=some+name&progress=true`)
    expect([...api.pinset.values()].map(({ name }) => name)).toEqual(['some name', 'some name'])
  })
})

describe('pin/rm', () => {
  test('removes all arguments', async () => {
    const { post, api } = await withPins()
    expect(await post(`pin/rm?arg=${A}&arg=${B}`)).toMatchObject({ status: 200, body: `{"Pins":["${A}","${B}"]}` })
    expect(api.pinset.size).toBe(0)
  })

  test.each(['', '&recursive=false'])("reports a missing pin with Kubo's message%s", async (parameters) => {
    const { post } = await withPins()
    const { status, body } = await post(`pin/rm?arg=${C}${parameters}`)
    expect([status, JSON.parse(body).Message]).toEqual([
      500,
      'pin is not part of the pinset: not pinned or pinned indirectly',
    ])
  })

  test('removes only a direct pin with recursive=false', async () => {
    const { post, api } = await withPins()
    const { status, body } = await post(`pin/rm?arg=${A}&recursive=false`)
    expect([status, JSON.parse(body).Message]).toEqual([500, `${A} is pinned recursively`])
    expect((await post(`pin/rm?arg=${B}&recursive=false`)).status).toBe(200)
    expect([...api.pinset.keys()]).toEqual([A])
  })
})

describe('pin/ls', () => {
  const all = { [A]: { Type: 'recursive' }, [B]: { Type: 'direct' } }
  test.each([
    ['', all],
    ['?type=all&quiet=true', all],
    ['?type=recursive', { [A]: all[A] }],
    ['?t=direct', { [B]: all[B] }],
    [`?arg=${A}&arg=/ipfs/${B}`, all],
    ['?names=true', { [A]: { Type: 'recursive', Name: 'first name' }, [B]: { Type: 'direct', Name: 'second' } }],
    ['?name=first', { [A]: { Type: 'recursive', Name: 'first name' } }],
    ['?name=First', {}],
    ['?paths=&n=First&encoding=json&stream-channels=true&offline=true&_=1', {}],
    [`?arg=${B}&names=1`, { [B]: { Type: 'direct', Name: 'second' } }],
  ])('%s', async (parameters, keys) => {
    const { post } = await withPins()
    expect(JSON.parse((await post(`pin/ls${parameters}`)).body)).toEqual({ Keys: keys })
  })

  test.each([
    ['?stream=true&type=recursive', `{"Cid":"${A}","Type":"recursive"}\n`],
    ['?s&n=sec', `{"Cid":"${B}","Name":"second","Type":"direct"}\n`],
    [`?stream=1&arg=${B}&arg=${A}`, `{"Cid":"${B}","Type":"direct"}\n{"Cid":"${A}","Type":"recursive"}\n`],
  ])('%s is a stream', async (parameters, lines) => {
    const { post } = await withPins()
    expect((await post(`pin/ls${parameters}`)).body).toBe(lines)
  })

  test.each([`arg=${A}&type=direct`, `arg=${B}&arg=${C}&stream=true`])(
    'fails with %s, because an argument is not pinned that way',
    async (parameters) => {
      const { post } = await withPins()
      const { status, body } = await post(`pin/ls?${parameters}`)
      expect([status, JSON.parse(body).Message]).toEqual([
        500,
        expect.stringMatching(/^Error: path '\w+' is not pinned$/),
      ])
    },
  )

  test('resolves a path under a CID', async () => {
    const { post, api } = await withPins()
    api.paths.set(`/ipfs/${C}/below`, A)
    expect(JSON.parse((await post(`pin/ls?arg=${C}/below`)).body)).toEqual({ Keys: { [A]: { Type: 'recursive' } } })
  })
})

test.each([
  ['cid-base=base32', 'bafybeicdqk3nzux5scvkguhgnixciomjcvdsirjhujhf4y5qz3a2strdse'],
  ['cid-base=base58btc', A],
  ['cid-base=base58btc&upgrade-cidv0-in-output=true', 'zdj7WZyRzuaKqcLa9A1tu5C9UTPnFTiShbeei5VyypwTX5v72'],
  ['upgrade-cidv0-in-output=true', 'bafybeicdqk3nzux5scvkguhgnixciomjcvdsirjhujhf4y5qz3a2strdse'],
])('formats CIDs according to %s', async (parameters, cid) => {
  const { post, api } = await startProxy(ok)
  expect(JSON.parse((await post(`pin/add?arg=${A}&${parameters}`)).body)).toEqual({ Pins: [cid] })
  expect([...api.pinset.keys()]).toEqual([A])
  expect(Object.keys(JSON.parse((await post(`pin/ls?${parameters}`)).body).Keys)).toEqual([cid])
})

test("timeout aborts a slow command with Kubo's message", async () => {
  const { post, api, clock, seen } = await startProxy(ok)
  const { promise: asked, resolve } = Promise.withResolvers<void>()
  api.pinPath = (_path, _options, { signal }: AbortOptions = {}) =>
    new Promise((_, reject) => {
      signal?.addEventListener('abort', () => reject(signal.reason))
      resolve()
    })
  const answer = post(`pin/add?arg=${A}&timeout=1m30s`)
  await asked
  await clock.advance(90_000)
  expect(await answer).toMatchObject({
    status: 500,
    body: '{"Message":"context deadline exceeded","Code":0,"Type":"error"}',
  })
  expect(seen.length).toBeGreaterThan(0)
})

describe('add', () => {
  const add = async (parameters: string, upload = fileOf('x')) => {
    const proxy = await startProxy(ok)
    proxy.api.added = () => [{ name: 'f', cid: A, bytes: undefined, size: 3n, allocations: undefined }]
    const answer = await proxy.post(`add${parameters}`, upload, MULTIPART)
    return { ...answer, added: proxy.api.adds[0] }
  }

  test.each([
    ['?pin-name=a+name', { name: 'a name' }],
    ['?pin=0', { noPin: true }],
    ['?w', { wrap: true }],
    ['?wrap-with-directory=false', { wrap: false }],
    ['?t=true&s=size-1000&p', { layout: 'trickle', chunker: 'size-1000', progress: true }],
    ['?hash=blake2b-256', { hashFunction: 'blake2b-256', cidVersion: 1, rawLeaves: true }],
    ['?hash=SHA2-256', { cidVersion: 0, rawLeaves: false }],
    ['?cid-version=1&raw-leaves=false', { cidVersion: 1, rawLeaves: false }],
    ['?cid-version=1&preserve-mode&preserve-mtime', { preserveMode: true, preserveMtime: true, rawLeaves: false }],
    // The parameters that the `ipfs` CLI always sends.
    ['?empty-dirs=true&inline-limit=32&pin=true&progress=false&fast-provide-root=true', { noPin: false }],
    // The cluster's own parameters.
    ['?replication-min=1&replication-max=2&name=own', { replicationFactorMax: 2, name: 'own' }],
  ])('%s', async (parameters, options) => {
    const { status, added } = await add(parameters)
    expect(status).toBe(200)
    expect(added?.options).toMatchObject(options)
  })

  test.each([
    ['to-files=/', 'to-files is not supported when adding to cluster'],
    ['mode=0644', 'mode is not supported when adding to cluster'],
    ['mtime=1', 'mtime is not supported when adding to cluster'],
    ['inline=1', 'inline is not supported when adding to cluster'],
    ['max-hamt-fanout=16', 'max-hamt-fanout is not supported when adding to cluster'],
    ['pin=false&pin-name=x', 'pin-name cannot be used with pin=false'],
  ])('%s is rejected before anything is added', async (parameters, why) => {
    const { status, body, added } = await add(`?${parameters}`)
    expect([status, JSON.parse(body).Message, added]).toEqual([400, why, undefined])
  })

  const PROFILE = {
    CidVersion: 1,
    UnixFSRawLeaves: true,
    UnixFSChunker: 'size-1048576',
    HashFunction: null,
    UnixFSFileMaxLinks: 1024,
    UnixFSHAMTDirectorySizeEstimation: 'block',
    UnixFSDAGLayout: 'trickle',
  }
  test.each([
    ['', 200, PROFILE, { cidVersion: 1, chunker: 'size-1048576', maxFileLinks: 1024, hamtSizeEstimation: 'block' }],
    ['?w', 200, PROFILE, { rawLeaves: true, hashFunction: 'sha2-256', layout: 'trickle' }],
    ['?t=false&raw-leaves=0&max-file-links=9', 200, PROFILE, { layout: 'balanced', rawLeaves: false, maxFileLinks: 9 }],
    ['', 200, { HashFunction: 'blake3' }, { hashFunction: 'blake3', cidVersion: 1, rawLeaves: true }],
    ['', 200, { UnixFSHAMTDirectorySizeEstimation: 'disabled' }, { hamtSizeEstimation: undefined }],
    ['', 403, PROFILE, { cidVersion: 0, chunker: 'size-262144' }],
  ])("takes its defaults from the daemon's Import settings: %j, %i, %j", async (parameters, status, Value, options) => {
    const proxy = await startProxy((req, res) =>
      req.url === '/api/v0/config?arg=Import'
        ? void res.writeHead(status).end(JSON.stringify({ Value }))
        : ok(req, res),
    )
    await proxy.post(`add${parameters}`, fileOf('x'), MULTIPART)
    expect(proxy.api.adds[0]?.options).toMatchObject(options)
  })

  test('omits empty directories with empty-dirs=false', async () => {
    const directory = (path: string) =>
      `--b\r\nContent-Disposition: form-data; filename="${path}"\r\nContent-Type: application/x-directory\r\n\r\n\r\n`
    const upload = directory('d') + directory('d%2Fe') + fileOf('x').replace('="f"', '="d%2Ff"')
    const pathsOf = async (parameters: string) => (await add(parameters, upload)).added?.entries.map(({ path }) => path)
    expect(await pathsOf('')).toEqual(['d', 'd/e', 'd/f'])
    expect(await pathsOf('?empty-dirs=false')).toEqual(['d', 'd/f'])
    expect(await pathsOf('?E=false&w=true')).toEqual(['d', 'd/f'])
  })

  test('names an unnamed file after its CID, but not an unnamed directory', async () => {
    const { post, api } = await startProxy(ok)
    const line = { name: '', bytes: undefined, size: undefined, allocations: undefined }
    api.added = () => [A, B].map((cid) => ({ ...line, cid }))
    const { body } = await post('add?w=true', fileOf('x').replace('="f"', '=""'), MULTIPART)
    expect(body).toBe(`{"Name":"${A}","Hash":"${A}"}\n{"Name":"","Hash":"${B}"}\n`)
  })

  test('includes the file path in progress lines', async () => {
    const { post, api } = await startProxy(ok)
    const line = { cid: undefined, bytes: undefined, size: undefined, allocations: undefined }
    api.added = () => [
      { ...line, name: '', bytes: 1n },
      { ...line, name: 'd/f', cid: A },
      { ...line, name: '', bytes: 2n },
      { ...line, name: 'g', cid: B },
      { ...line, name: 'd', cid: C },
    ]
    const files = ['d%2Ff', 'g'].map((path) => fileOf('x').replace('="f"', `="${path}"`))
    const { body } = await post('add?progress=true', files.join('').replace('--b--\r\n', ''), MULTIPART)
    const lines = body.trimEnd().split('\n')
    expect(lines.map((text) => JSON.parse(text).Name)).toEqual(['d/f', 'd/f', 'g', 'g', 'd'])
  })

  test('outputs nothing with silent=true, and honours cid-base', async () => {
    expect(await add('?silent=true')).toMatchObject({ status: 200, body: '' })
    expect(JSON.parse((await add('?cid-base=base32')).body).Hash).toMatch(/^bafybei/)
  })
})

describe('repo/stat', () => {
  const theirs = '{"RepoSize":1,"StorageMax":2,"NumObjects":42,"RepoPath":"/data","Version":"fs-repo@18"}'

  test('includes the details of the daemon', async () => {
    const { post, api } = await startProxy((_req, res) => void res.end(theirs))
    const { repoSize, storageMax } = await api.repoStat()
    const sizes = { RepoSize: Number(repoSize), StorageMax: Number(storageMax) }
    const known = { NumObjects: 42, RepoPath: '/data', Version: 'fs-repo@18' }
    expect(JSON.parse((await post('repo/stat?human=true')).body)).toEqual({ ...sizes, ...known })
    const unknown = { NumObjects: 0, RepoPath: '', Version: '' }
    expect(JSON.parse((await post('repo/stat?s=true')).body)).toEqual({ ...sizes, ...unknown })
  })

  test('waits at most 5 s for the daemon', async () => {
    const { promise: asked, resolve } = Promise.withResolvers<void>()
    const { post, clock } = await startProxy((req, res) =>
      req.url?.endsWith('/stat') && req.method === 'POST' ? resolve() : void res.end(),
    )
    const answer = post('repo/stat')
    await asked
    await clock.advance(5_000)
    expect(JSON.parse((await answer).body)).toMatchObject({ NumObjects: 0 })
  })
})

describe('repo/gc', () => {
  const failed = (error: string) => ({ key: undefined, error })
  const collect = async (parameters = '') => {
    const { post, api } = await startProxy(ok)
    api.garbage = [
      { peer: '', peername: '', keys: [{ key: A, error: '' }, failed('one'), failed('two')], more: 0, error: '' },
      { peer: 'Qm2', peername: 'second', keys: [], more: 0, error: 'away' },
    ]
    return post(`repo/gc${parameters}`)
  }

  test('reports errors in the trailer', async () => {
    const { body, trailers } = await collect()
    expect(body).toBe(`{"Key":{"/":"${A}"}}\n{"Key":null}\n{"Key":null}\n{"Key":null}\n`)
    expect(trailers).toEqual([['X-Stream-Error', 'one; two; second: away;']])
  })

  test('reports errors as lines with stream-errors=true, and a summary in the trailer', async () => {
    const { body, trailers } = await collect('?stream-errors=true&silent=true')
    expect(body).toContain('{"Key":null,"Error":"one"}\n')
    expect(body).toContain('{"Key":null,"Error":"second: away"}\n')
    expect(trailers).toEqual([['X-Stream-Error', 'encountered errors during gc run']])
  })

  test('lists no keys with silent=true', async () => {
    expect(await collect('?silent')).toMatchObject({ body: '', trailers: [['X-Stream-Error', expect.any(String)]] })
  })
})

test.each(['pin=1', 'pin', 'pin=TRUE'])('block/put?%s pins in the cluster, and only there', async (parameter) => {
  const { post, api, seen } = await startProxy((_req, res) => void res.end(`{"Key":"${C}","Size":3}\n`))
  const { body } = await post(`block/put?cid-codec=raw&${parameter}`, 'x')
  expect(body).toBe(`{"Key":"${C}","Size":3}\n`)
  expect(seen.at(-1)?.url).toBe('/api/v0/block/put?pin=false&cid-codec=raw')
  expect([...api.pinset.keys()]).toEqual([C])
})
