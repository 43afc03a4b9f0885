import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  ADMIN_ACCOUNT,
  type AddOptions,
  type AddSource,
  ClusterError,
  type GatewayInfo,
  PinKey,
  type PinRequest,
  pinOf,
  type RequestApi,
  type RequestQuery,
  type Site,
  type SiteApi,
} from '@cluster/interface'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'
import { fakeTerminalOutput } from './terminal.ts'

const [A, B, C] = ['354', '35a', '35e'].map(
  (end) => `bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf${end}`,
) as [string, string, string]
const URL_OF_BLOG = 'http://blog.localhost:8080/\n'

const versionOf = (cid: string, more: Partial<PinRequest> = {}): PinRequest => ({
  id: cid,
  account: ADMIN_ACCOUNT,
  cid,
  name: 'blog',
  metadata: {},
  origins: [],
  mode: 'recursive',
  replicationFactorMin: -1,
  replicationFactorMax: -1,
  createdAt: 1,
  status: 'pinned',
  keep: 5,
  ...more,
})

/** A cluster with one named pin, whose uploads all have the CID `A`. */
async function start(gateway: GatewayInfo = { url: 'http://localhost:8080', hasSubdomains: true }) {
  const { api, host } = await startCluster()
  const state = {
    versions: [] as PinRequest[],
    sites: [] as Site[],
    uploads: [] as AddOptions[],
    /** The `keep` of each new version. */
    sets: [] as { keep: number | undefined }[],
    newVersion: {} as Partial<PinRequest>,
    setError: undefined as Error | undefined,
    siteError: undefined as Error | undefined,
    served: () => state.versions.find(({ status }) => status === 'pinned')?.cid,
  }
  const requests: Pick<RequestApi, 'get' | 'set'> = {
    get: async (id) => state.versions.find((each) => each.id === id) ?? versionOf(id),
    async set({ cid, metadata = {}, replicationFactorMin = 0 }, { keep } = {}) {
      if (state.setError) throw state.setError
      state.sets.push({ keep })
      const version = versionOf(cid, { metadata, replicationFactorMin, ...state.newVersion })
      state.versions = [version, ...state.versions.filter((each) => each.cid !== cid)]
      return version
    },
  }
  const sites: Omit<SiteApi, 'grant'> = {
    shares: async () => [],
    link: async (cid) => ({ cid, isServed: false }),
    list: async () =>
      state.sites.filter(({ account }) => account !== 'removed').map((site) => ({ ...site, cid: state.served() })),
    async set({ name, label = name, host }, { isDryRun } = {}) {
      if (state.siteError) throw state.siteError
      const site = { ...(host === undefined ? { subdomain: label } : { host }), account: ADMIN_ACCOUNT, name }
      if (!isDryRun) state.sites.push(site)
      return site
    },
    async stop(name) {
      const stopped = state.sites.filter((site) => site.name === name)
      state.sites = state.sites.filter((site) => site.name !== name)
      return stopped
    },
    async remove(address) {
      const isAt = ({ host, subdomain }: Site) => host === address.host && subdomain === address.subdomain
      if (!state.sites.some(isAt)) throw new ClusterError('SITE_NOT_FOUND', { host: '' })
      state.sites = state.sites.filter((site) => !isAt(site))
      return { ...address, account: ADMIN_ACCOUNT, name: 'blog' }
    },
  }
  Object.assign(api, {
    sites,
    gateway: () => gateway,
    viewOf: () => ({ requests }),
    accounts: {
      isCaughtUp: true,
      onChange: () => () => undefined,
      list: async () => [],
      requests: async ({ name }: RequestQuery) => ({ requests: state.versions.filter((each) => each.name === name) }),
    },
    async *add(sources: AsyncIterable<AddSource>, options: AddOptions) {
      for await (const source of sources) if (source.type === 'file') await Array.fromAsync(source.content)
      state.uploads.push(options)
      const { keep } = options
      if (keep !== undefined) {
        const { id } = await requests.set({ ...options, cid: A }, { keep: typeof keep === 'number' ? keep : undefined })
        yield { name: '', cid: A, bytes: undefined, size: undefined, version: id }
        return
      }
      if (!api.pinset.has(A)) await api.pin(pinOf(A, options))
      yield { name: '', cid: A, bytes: undefined, size: undefined }
    },
  })
  const folder = mkdtempSync(join(tmpdir(), 'ctl-publish-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'index.html'), 'hello')
  const ctl = (line: string) => runProgram(['--host', host, ...line.split(' ')])
  return { api, state, folder, ctl, publish: (flags = '--name blog') => ctl(`publish ${folder} ${flags}`.trim()) }
}

describe('publish', () => {
  it('uploads a version, and prints only the URL', async () => {
    const { api, state, publish } = await start()
    expect(await publish()).toEqual({ code: 0, stdout: URL_OF_BLOG, stderr: `"blog" is now ${A}\n` })
    expect(state.sets).toEqual([{ keep: 3 }])
    expect(api.pinset.size).toBe(0)
    expect(state.uploads).toMatchObject([{ cidVersion: 1, expireAt: undefined }])
  })

  it('leaves out a path that is given to --ignore, and warns of a rule that matches nothing', async () => {
    const { folder, publish, ctl } = await start()
    const warning = 'warning: --ignore "draft" matches nothing\n'
    expect((await publish(`--ignore ${folder}/index.html`)).stderr).toContain('has no content to publish')
    expect(await publish('--name blog --ignore draft')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(warning),
    })
    expect(await ctl(`add -r --ignore draft ${folder}`)).toMatchObject({ code: 0, stderr: warning })
  })

  it('publishes nothing if a rule names its argument', async () => {
    const { state, folder, publish } = await start()
    expect(await publish(`--name blog --ignore ${folder}`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('leave out every argument'),
    })
    expect(state.uploads).toEqual([])
  })

  it('suggests a lower --keep at a quota, and has the upload judged by it', async () => {
    const { state, publish } = await start()
    await publish()
    state.setError = new ClusterError('QUOTA_EXCEEDED', { quota: 'bytes', limit: 1, needed: 2 })
    expect((await publish()).stderr).toContain('--keep 1')
    expect((await publish('--name blog --keep 1 --yes')).stderr).not.toContain('--keep')
    expect(state.uploads.map(({ keep }) => keep)).toEqual([3, 'inherit', 1])
  })

  it('unpins versions for a lower --keep only with --yes, also through a peer that does not check', async () => {
    const { state, publish } = await start()
    state.versions = [B, C].map((cid) => versionOf(cid, { metadata: { [PinKey.fromPublish]: 'true' } }))
    expect(await publish('--name blog --keep 1')).toMatchObject({ code: 1, stderr: expect.stringContaining('2 of 2') })
    expect((await publish('--name blog --keep 1 --yes')).code).toBe(0)
    expect(state.uploads).toMatchObject([{ keep: 1, isConfirmed: true }])
  })

  it('keeps the number of versions and the address of a name, unless it is told otherwise', async () => {
    const { state, publish } = await start()
    await publish('--name blog --keep 7 --subdomain news')
    expect(await publish()).toMatchObject({
      stdout: 'http://news.localhost:8080/\n',
      stderr: expect.stringContaining('unchanged'),
    })
    expect(state.sets.map(({ keep }) => keep)).toEqual([7, undefined])
    expect(JSON.parse((await publish('--name blog --domain example.org --json')).stdout)).toEqual({
      url: 'http://example.org:8080/',
      urls: ['http://example.org:8080/', 'http://news.localhost:8080/'],
      cid: A,
      name: 'blog',
    })
  })

  it.each(['--name blog', ''])('with "%s" leaves an earlier pin of the content as it is', async (flags) => {
    const { api, publish } = await start()
    const before = await api.pin(pinOf(A, { name: 'mine' }))
    expect((await publish(flags)).code).toBe(0)
    expect(api.pinset.get(A)).toEqual(before)
  })

  it('does not turn the named pin of a backup into a site, even with an address', async () => {
    const { state, publish, ctl } = await start()
    state.versions = [versionOf(B)]
    for (const flags of ['', ' --subdomain blog', ' --domain example.org'])
      expect(await publish(`--name blog${flags}`)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('choose another --name'),
      })
    expect([state.uploads, state.sites]).toEqual([[], []])
    expect(await ctl('sites add blog')).toMatchObject({ code: 0 })
    expect(await publish()).toMatchObject({ code: 0 })
  })

  it('is repeated after an interruption between the version and the site', async () => {
    const { state, publish } = await start()
    await publish()
    state.sites = []
    expect(await publish()).toMatchObject({ code: 0, stdout: URL_OF_BLOG })
  })

  it('names the flags for a name that cannot be a subdomain', async () => {
    const { state, publish } = await start()
    state.siteError = new ClusterError('BAD_REQUEST', { why: 'the name cannot be a subdomain' })
    expect((await publish('--name my_site')).stderr).toContain('(see --subdomain and --domain)')
  })

  it('leaves nothing behind if the version is refused', async () => {
    const { api, state, publish } = await start()
    state.setError = new ClusterError('QUOTA_EXCEEDED', { quota: 'pins', limit: 1, needed: 2 })
    expect(await publish()).toMatchObject({ code: 2, stdout: '' })
    expect([api.pinset.size, state.sites]).toEqual([0, []])
  })

  it.each([
    ['fails', 1, { status: 'failed', error: 'no space' }, '--name blog', 'no space'],
    ['is not replicated in time', 62, { status: 'pinning' }, '--name blog --wait-timeout 1ms', 'will be served once'],
  ] as const)('prints no URL if the version %s', async (_, code, version, flags, why) => {
    const { state, publish } = await start()
    state.newVersion = version
    expect(await publish(flags)).toMatchObject({ code, stdout: '', stderr: expect.stringContaining(why) })
    expect(state.sites).toEqual([])
  })

  it('prints no URL while the site serves another version, and gives up if a newer one is pinned', async () => {
    const { state, publish } = await start()
    state.served = () => B
    expect(await publish('--name blog --wait-timeout 1ms')).toMatchObject({ code: 62, stdout: '' })
    state.served = () => {
      if (state.sets.length === 2) state.versions.unshift(versionOf(C))
      return B
    }
    expect(await publish()).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(`set to ${C}`) })
  })

  it.each([
    [{ url: undefined, hasSubdomains: false }, '--name blog', 'add the section api.gateway'],
    [{ url: 'http://10.0.0.1', hasSubdomains: false }, '--name blog --subdomain a', 'serves no subdomains'],
    [undefined, '--name blog --domain taken.example', 'it is taken'],
    [undefined, '--keep 2', '--keep needs --name'],
    [undefined, '--name=', 'cannot be empty'],
    [undefined, '--name blog --domain=', '--domain is empty'],
  ])('refuses before the upload: %o %s', async (gateway, flags, why) => {
    const { state, publish } = await start(gateway)
    state.siteError = new ClusterError('HOST_REFUSED', { host: 'taken.example', why: 'it is taken' })
    expect(await publish(flags)).toMatchObject({ stdout: '', stderr: expect.stringContaining(why) })
    expect(state.uploads).toEqual([])
  })

  it.each(['', '--name blog'])('refuses %j if a site has the host that would serve the CID', async (flags) => {
    const { api, state, publish } = await start({ url: 'https://www.example.org', hasSubdomains: false })
    const resolveSite = async ({ host }: Site) => (host === 'www.example.org' ? B : undefined)
    Object.assign(api, { gatewaySource: { resolveSite } })
    expect(await publish(flags)).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining('only its own site') })
    expect(state.uploads).toEqual([])
    expect((await publish('--name blog --domain blog.example.org')).stdout).toBe('https://blog.example.org/\n')
  })

  it.each(['--domain example.net', '--domain a.ipfs.example.net', '--subdomain cdn', '--subdomain taken'])(
    'refuses %s, which the gateway routes elsewhere, and so does "sites add"',
    async (flags) => {
      const domains = ['example.net', 'cdn.example.net']
      const { state, ctl, publish } = await start({ url: 'https://example.net', hasSubdomains: true, domains })
      state.versions = [versionOf(B, { metadata: { [PinKey.fromPublish]: 'true' } })]
      state.sites = [{ host: 'taken.example.net', account: ADMIN_ACCOUNT, name: 'other' }]
      const refusal = { code: 1, stdout: '', stderr: expect.stringContaining('has no URL') }
      expect([await publish(`--name blog ${flags}`), await ctl(`sites add blog ${flags}`)]).toEqual([refusal, refusal])
      expect([state.uploads.length, state.sites.length]).toEqual([0, 1])
    },
  )

  it('publishes the CID of a version only if it has no site', async () => {
    const { state, publish } = await start({ url: 'http://10.0.0.1', hasSubdomains: false, isPublishedOnly: true })
    await publish()
    expect(state.uploads[0]?.metadata).toHaveProperty(PinKey.published, 'true')
    await publish('--name blog --domain example.org')
    expect(state.uploads[1]?.metadata).not.toHaveProperty(PinKey.published)
    state.sites = [{ subdomain: 'blog', account: ADMIN_ACCOUNT, name: 'blog' }]
    expect(await publish()).toMatchObject({ code: 1, stdout: '' })
  })

  it.each(['_headers', '404.html'])('says that %s does not apply at the URL of a CID', async (name) => {
    const { folder, publish } = await start()
    writeFileSync(join(folder, name), '')
    expect((await publish('')).stderr).toContain(`${name} applies only to a site`)
    expect((await publish()).stderr).not.toContain(name)
  })

  it.each([
    ['"/caf%C3%A9#top"', true],
    ['./café', true],
    ['"/café.html"', false],
    ['"https://example.org/café"', false],
    ['"//café"', false],
    ['"100%"', false],
  ])('warns that the link %s does not work at the URL of a CID: %s', async (link, isBroken) => {
    const { folder, publish } = await start()
    writeFileSync(join(folder, 'café.html'), `<a href=${link}>`)
    expect(await publish()).toMatchObject({ code: 0, stderr: expect.not.stringContaining('warning') })
    expect((await publish('')).stderr.match(/warning: [^,]+/g)).toEqual(
      isBroken ? ['warning: links without .html'] : null,
    )
  })

  it('warns that redirects and absolute links do not work below /ipfs/CID', async () => {
    const { folder, publish } = await start({ url: 'http://10.0.0.1', hasSubdomains: false })
    writeFileSync(join(folder, 'index.html'), '<script src="/app.js"></script>')
    writeFileSync(join(folder, '_redirects'), '/* /index.html 200')
    expect((await publish()).stderr).toMatch(/_redirects applies only.*absolute links, such as "\/app.js"/s)
  })

  it('prints the URL of the version if the gateway has no subdomains, and says so', async () => {
    const { state, publish } = await start({ url: 'http://10.0.0.1', hasSubdomains: false })
    const stderr = expect.stringContaining('serves no subdomains')
    expect(await publish()).toEqual({ code: 0, stdout: `http://10.0.0.1/ipfs/${A}/\n`, stderr })
    expect([state.versions.length, state.sites]).toEqual([1, []])
  })

  it.each(['siteError', 'setError'] as const)('makes a lasting pin if named pins are refused with %s', async (step) => {
    const { api, state, publish } = await start()
    state[step] = new ClusterError('ACCOUNTS_UNSUPPORTED', { why: 'a member is a Go peer' })
    const stderr = expect.stringMatching(/a Go peer.*older versions are not freed/s)
    expect(await publish()).toEqual({ code: 0, stdout: `http://${A}.ipfs.localhost:8080/\n`, stderr })
    expect(api.pinset.get(A)).toMatchObject({ name: 'blog', expireAt: undefined })
    expect(api.pinset.get(A)?.metadata).toEqual({})
  })

  it.each(['siteError', 'setError'] as const)('fails for --domain if named pins are refused with %s', async (step) => {
    const { api, state, publish } = await start()
    state[step] = new ClusterError('ACCOUNTS_UNSUPPORTED', { why: 'a member is a Go peer' })
    expect(await publish('--name blog --domain example.org')).toMatchObject({ code: 2, stdout: '' })
    expect(api.pinset.size).toBe(0)
  })

  it.each(['siteError', 'setError'] as const)(
    'fails after a %s if the release of a member is unknown',
    async (step) => {
      const { api, state, publish } = await start()
      state[step] = new ClusterError('RELEASE_UNKNOWN', { peers: ['garage'] })
      const stderr = expect.stringMatching(/garage.*start each peer named once/s)
      expect(await publish()).toMatchObject({ code: 2, stdout: '', stderr })
      expect(api.pinset.size).toBe(0)
    },
  )

  it('refuses a directory without content', async () => {
    const { state, folder, publish } = await start()
    rmSync(join(folder, 'index.html'))
    expect(await publish()).toMatchObject({ code: 1, stderr: expect.stringContaining('no content') })
    expect(state.uploads).toEqual([])
  })

  it('warns if there is no index.html', async () => {
    const { folder, publish } = await start()
    renameSync(join(folder, 'index.html'), join(folder, 'page.html'))
    expect(await publish()).toMatchObject({ code: 0, stderr: expect.stringContaining('no index.html') })
  })
})

describe('sites', () => {
  const withVersions = async (...versions: PinRequest[]) => {
    const started = await start()
    for (const { cid } of versions) await started.api.pin(pinOf(cid))
    Object.assign(started.state, { versions, sites: [{ subdomain: 'blog', account: ADMIN_ACCOUNT, name: 'blog' }] })
    return started
  }

  it.each([
    ['pinned', 'pinned', B],
    ['pinned', 'failed', C],
    ['pinning', 'pinned', B],
    ['failed', 'pinned', C],
  ] as const)('a rollback from a %s version after a %s one goes to the previous replicated one', async (a, b, cid) => {
    const { state, ctl } = await withVersions(versionOf(A, { status: a }), versionOf(B, { status: b }), versionOf(C))
    expect(await ctl('sites rollback blog')).toMatchObject({ code: 0, stdout: URL_OF_BLOG })
    expect(state.versions[0]?.cid).toBe(cid)
  })

  it('"pin set" says that it changes a website', async () => {
    const { state, ctl } = await withVersions(versionOf(A))
    expect(await ctl(`pin set blog ${B}`)).toMatchObject({ code: 0, stderr: expect.stringContaining('public at blog') })
    state.sites = [{ subdomain: 'blog.alice', account: 'alice', name: 'blog' }]
    expect(await ctl(`pin set blog ${C}`)).toMatchObject({ code: 0, stderr: '' })
  })

  it('a rollback to a version that no reachable peer has changes nothing', async () => {
    const { api, state, ctl } = await withVersions(versionOf(A), versionOf(B))
    await api.unpin(B)
    expect(await ctl('sites rollback blog')).toMatchObject({ code: 1, stderr: expect.stringContaining('no reachable') })
    expect(state.sets).toEqual([])
  })

  it('a rollback keeps the options of its version, and the number of versions', async () => {
    const options = { metadata: { commit: 'c0ffee' }, replicationFactorMin: 2 }
    const { state, ctl } = await withVersions(
      versionOf(A),
      versionOf(B),
      versionOf(C, { ...options, replicationFactorMax: 2 }),
    )
    await ctl(`sites rollback blog --to ${C}`)
    expect([state.versions[0], state.sets]).toMatchObject([{ cid: C, ...options }, [{ keep: undefined }]])
  })

  it.each([
    ['blog', 'no earlier version'],
    [`blog --to ${B}`, 'is not a version'],
    ['other', '"other" has no versions'],
  ])('a rollback of %s changes nothing', async (words, why) => {
    const { state, ctl } = await withVersions(versionOf(A))
    expect(await ctl(`sites rollback ${words}`)).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining(why) })
    expect(state.sets).toEqual([])
  })

  it('the site of a removed account can be removed, although it is not listed', async () => {
    const { state, ctl } = await start()
    state.sites = [{ host: 'example.org', account: 'removed', name: 'blog' }]
    expect(await ctl('sites rm example.org')).toMatchObject({ code: 0, stdout: 'Removed example.org\n' })
    expect(state.sites).toEqual([])
  })

  it.each(['blog', 'blog example.org', 'example.org blog'])('"sites rm %s" ends all addresses', async (words) => {
    const { state, ctl } = await withVersions(versionOf(A))
    await ctl('sites add blog --domain example.org')
    const { code, stdout, stderr } = await ctl(`sites rm ${words}`)
    expect([code, stdout.split('\n').sort(), stderr]).toEqual([0, ['', 'Removed blog', 'Removed example.org'], ''])
    expect(state.sites).toEqual([])
  })

  it('a name ends all addresses also on a peer that removes only single ones', async () => {
    const { api, state, ctl } = await withVersions(versionOf(A))
    await ctl('sites add blog --domain example.org')
    Object.assign(Reflect.get(api, 'sites'), { stop: undefined })
    expect((await ctl('sites rm blog')).stdout).toBe('Removed blog\nRemoved example.org\n')
    expect(state.sites).toEqual([])
  })

  it.each([
    ['example.org', 'blog'],
    ['blog --address', 'example.org'],
  ])('"sites rm %s" ends one address, and names the other', async (words, other) => {
    const { state, ctl } = await withVersions(versionOf(A))
    await ctl('sites add blog --domain example.org')
    expect((await ctl(`sites rm ${words}`)).stderr).toBe(`"blog" is still served at ${other}\n`)
    expect(state.sites).toHaveLength(1)
  })

  it('removes nothing if a word is the name of one site and the address of another', async () => {
    const { state, ctl } = await start()
    state.sites = [
      { subdomain: 'blog', account: ADMIN_ACCOUNT, name: 'next' },
      { host: 'example.org', account: ADMIN_ACCOUNT, name: 'blog' },
    ]
    expect(await ctl('sites rm blog')).toMatchObject({ code: 1, stderr: expect.stringContaining('--address') })
    expect(state.sites).toHaveLength(2)
  })

  it('a site is added for an existing named pin, listed, and removed by its address or its URL', async () => {
    const { state, ctl } = await withVersions(versionOf(A))
    expect((await ctl('sites add blgo')).code).toBe(1)
    await ctl('sites add blog --domain example.org')
    expect((await ctl('sites ls')).stdout).toBe(
      `blog | admin | blog | ${A} | ${URL_OF_BLOG}example.org | admin | blog | ${A} | http://example.org:8080/\n`,
    )
    expect((await ctl('sites rm example.org nothing')).code).toBe(1)
    expect(state.sites).toHaveLength(2)
    expect((await ctl('sites rm Example.org. http://blog.localhost:8080/a')).code).toBe(0)
    expect(state.sites).toEqual([])
  })
})

describe('add --keep', () => {
  it('uploads a version, and makes no other pin', async () => {
    const { api, state, folder, ctl } = await start()
    expect((await ctl(`add -r --name blog --keep 7 ${folder}`)).code).toBe(0)
    expect([state.sets, api.pinset.size]).toEqual([[{ keep: 7 }], 0])
  })

  it.each([
    ['1,30d', '30d'],
    ['7,30d', '7,30d'],
    ['1,20d', '7,30d'],
  ])('has save send 30d for a name with %s as %s, which a peer of 2.0.0 needs', async (stored, sent) => {
    const { state, folder, ctl } = await start()
    state.versions = [versionOf(B, { keep: 100, metadata: { [PinKey.retention]: stored } })]
    vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'))
    const { code, stderr } = await ctl(`--debug save --name blog --keep 30d --wait=false ${folder}`)
    expect([code, decodeURIComponent(/[?&]keep=([^&\s]+)/.exec(stderr)?.[1] ?? stderr)]).toEqual([0, sent])
  })

  it('exits with 1 if the peer refuses the content or the name', async () => {
    const { state, folder, ctl } = await start()
    state.setError = new ClusterError('VERSION_REFUSED', { why: 'it is a website' })
    const stderr = expect.stringContaining('is a website')
    expect(await ctl(`add -r --name blog --keep 1 ${folder}`)).toMatchObject({ code: 1, stderr })
  })

  it('has incomplete versions shown by "pin versions"', async () => {
    const { state, ctl } = await start()
    state.versions = [versionOf(A, { metadata: { [PinKey.incomplete]: 'true' } }), versionOf(B)]
    expect((await ctl('pin versions blog')).stdout).toMatch(/Incomplete: yes \| Kept: last\n.*Keep: 5 \| Kept: last\n$/)
    fakeTerminalOutput()
    expect((await ctl('pin versions blog')).stdout).toContain('PINNED (incomplete)')
  })

  it('releases no pin that got the name without --keep', async () => {
    const { api, state, folder, ctl } = await start()
    await api.pin(pinOf(B, { name: 'blog' }))
    state.newVersion = { createdAt: 4e12 }
    const { code } = await ctl(`add -r --name blog --keep 1 --wait ${folder}`)
    expect([code, api.pinset.has(B)]).toEqual([0, true])
  })

  it.each([
    ['', 'needs --name'],
    ['--name docs --no-pin ', 'cannot be combined'],
    ['--name docs --ignore * ', 'is empty'],
  ])('refuses %j before the upload', async (flags, why) => {
    const { state, folder, ctl } = await start()
    expect(await ctl(`add -r --keep 2 ${flags}${folder}`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(why),
    })
    expect(state.uploads).toEqual([])
  })
})

it('add names a pin after its file, but only on a terminal, and never at the cost of another name', async () => {
  const { api, state, folder, ctl } = await start()
  const add = () => ctl(`add ${folder}/index.html`).then(() => api.pinset.get(A)?.name)
  expect(await add()).toBe('')
  fakeTerminalOutput()
  api.pinset.clear()
  expect(await add()).toBe('index.html')
  state.versions = [versionOf(B, { name: 'index.html' })]
  api.pinset.clear()
  expect(await add()).toBe('')
})

it('add says that its default name is that of another pin', async () => {
  const { api, folder, ctl } = await start()
  await api.pin(pinOf(B, { name: 'index.html' }))
  fakeTerminalOutput()
  expect((await ctl(`add ${folder}/index.html`)).stderr).toContain('"index.html" is already the name of a pin')
})
