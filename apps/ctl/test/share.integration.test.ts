import {
  ADMIN_ACCOUNT,
  ClusterError,
  type ContentEntry,
  type FolderOptions,
  type GatewayInfo,
  type PinEdit,
  PinKey,
  type PinRequest,
  pinOf,
  publishedUntil,
  type RequestQuery,
  type Site,
  storedPinJson,
} from '@cluster/interface'
import { withTrailer } from '@cluster/runtime/backup'
import { describe, expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'
import { fakeTerminalOutput } from './terminal.ts'

const CID = 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354'
const LINK = `https://example.org/ipfs/${CID}/`
const PUBLISHED: GatewayInfo = { url: 'https://example.org', hasSubdomains: false, isPublishedOnly: true }

const versionOf = (name: string, metadata = {}): PinRequest => ({
  ...pinOf(CID, { name, metadata }),
  id: name,
  account: ADMIN_ACCOUNT,
  createdAt: 1,
  status: 'pinned',
  keep: 1,
})

/** A cluster with one pin. `files` has the content of each path below it, where '' makes the pin a file. */
async function start(name: string, files: Readonly<Record<string, string>>, gateway = PUBLISHED) {
  const { api, host } = await startCluster()
  const state = { versions: [] as PinRequest[], sites: [] as Site[], isRecursive: true }
  await api.pin(pinOf(CID, { name }))
  const stored = () => api.pinset.get(CID) ?? pinOf(CID)
  const entryOf = (path: string): ContentEntry => ({
    name: path.replace(/\/$/, ''),
    cid: CID,
    size: BigInt(files[path]?.length ?? 0),
    isFolder: path.endsWith('/'),
  })
  Object.assign(api, {
    gateway: () => gateway,
    accounts: {
      isCaughtUp: true,
      onChange: () => () => undefined,
      list: async () => [],
      requests: async (query: RequestQuery) => ({
        requests: state.versions.filter((each) => each.name === (query.name ?? each.name)),
      }),
    },
    sites: {
      list: async () => state.sites,
      async set(wanted: Site, { isDryRun = false } = {}) {
        const site = { host: 'www.example.org', account: ADMIN_ACCOUNT, name: wanted.name }
        if (!isDryRun) state.sites.push(site)
        return site
      },
      async shares() {
        const until = publishedUntil(stored())
        const share = { cid: CID, account: ADMIN_ACCOUNT, name }
        return until === undefined ? [] : [{ ...share, ...(until < Infinity && { expiresAt: until }) }]
      },
    },
    async *entriesAt(_: string, { includesSelf }: FolderOptions) {
      const paths = Object.keys(files)
      yield ('' in files || !includesSelf || !state.isRecursive ? paths : ['./', ...paths]).map(entryOf)
    },
    async fileAt(path: string) {
      const below = path.slice(`/ipfs/${CID}/`.length)
      const text = files[below]
      if (text === undefined && below === '') throw new ClusterError('BAD_REQUEST', { why: 'not a file' })
      if (text === undefined) throw new ClusterError('PATH_NOT_FOUND', { path })
      return {
        ...entryOf(below),
        async *read({ start = 0, end = text.length } = {}) {
          yield Buffer.from(text).subarray(start, end)
        },
      }
    },
    async *editPins(_: unknown, edit: PinEdit) {
      const mark = edit.metadata?.[PinKey.published]
      api.pinset.set(CID, { ...stored(), metadata: mark ? { [PinKey.published]: mark } : {} })
      yield []
    },
  })
  const ctl = (line: string) => runProgram(['--host', host, ...line.split(' ')])
  return { state, stored, ctl }
}

const failure = (why: string) => ({ code: 1, stdout: '', stderr: expect.stringContaining(why) })

describe('publishing stored content', () => {
  it.each(['Grüße(1).docx', CID])('takes %s, and puts the name of the file in the link', async (target) => {
    const { stored, ctl } = await start('Grüße(1).docx', { '': 'text' })
    const before = stored()
    const stdout = `${LINK}?filename=Gr%C3%BC%C3%9Fe%281%29.docx\n`
    expect(await ctl(`publish ${target}`)).toMatchObject({ code: 0, stdout })
    expect(stored()).toEqual({ ...before, metadata: { [PinKey.published]: CID } })
  })

  it('refuses a link to files that only a site would hide', async () => {
    const { stored, ctl } = await start('shop', { 'draft.html': 'draft', _redirects: '/draft /404.html 404!' })
    expect(await ctl('publish shop')).toMatchObject(failure('_redirects hides "draft.html" on a site, but not'))
    expect(publishedUntil(stored())).toBeUndefined()
  })

  it.each([
    [{ '_redirects/': '' }, '_redirects is a directory'],
    [{ '_headers.txt': '/*\n  A: b' }, 'the rules in "_headers.txt" do not apply'],
    [{ _redirects: '/api/* https://api.example/:splat 200' }, 'warning: _redirects: line 1'],
  ])('names the rules of %j that cannot work', async (files, warning) => {
    const { ctl } = await start('shop', { 'index.html': 'home', ...files })
    expect(await ctl('publish shop')).toMatchObject({ code: 0, stderr: expect.stringContaining(warning) })
  })

  it('lets the link expire, and not the pin', async () => {
    const { stored, ctl } = await start('a.txt', { '': 'text' })
    expect((await ctl('publish a.txt --expire-in 1h')).stderr).toMatch(/works until \d/)
    expect([publishedUntil(stored()), stored().expireAt]).toEqual([expect.toSatisfy(Number.isFinite), undefined])
  })

  it.each([
    ['papers --expire-in=', 'must be a positive duration'],
    ['papers --expire-in 0s', 'must be a positive duration'],
    ['papers --expire-in 1h --name blog', 'a site cannot expire'],
    ['papers --ignore a', 'nothing can be left out'],
    ['ppaers', 'no such file or directory, and "ppaers" is neither'],
    ['./papers', 'no such file or directory'],
  ])('refuses %s', async (words, why) => {
    const { stored, ctl } = await start('papers', { a: 'a' })
    expect([await ctl(`publish ${words}`), stored().metadata]).toEqual([failure(why), {}])
  })

  it('refuses an expiry that the gateway would ignore', async () => {
    const { ctl } = await start('papers', { a: 'a' }, { ...PUBLISHED, isPublishedOnly: false })
    expect(await ctl('publish papers --expire-in 1h')).toEqual(failure('serves every pin'))
  })

  it.each([
    ['papers', { 'a/': '', 'a/.ENV.local': 'x' }, '"a/.ENV.local", which may hold secrets'],
    ['papers', { '.git/': '', '.git/config': 'x' }, 'contains ".git/",'],
    ['papers', { '.cache/': '', '.cache/.env': 'x' }, '".cache/.env"'],
    ['.env', { '': 'x' }, 'may hold secrets'],
  ])('refuses %s with %o, even with --hidden', async (name, files, why) => {
    const { stored, ctl } = await start(name, files)
    expect([await ctl(`publish ${CID} --hidden`), stored().metadata]).toEqual([failure(why), {}])
  })

  it('needs --hidden for hidden entries other than .well-known', async () => {
    const { ctl } = await start('papers', { '.well-known/': '', '.ssh/': '', '.ssh/.id': 'x' })
    expect(await ctl('publish papers')).toEqual(failure('hidden entries: ".ssh/". Fix'))
    const stderr = expect.stringContaining(`${LINK}?format=tar&filename=papers.tar`)
    expect(await ctl('publish papers --hidden')).toEqual({ code: 0, stdout: `${LINK}\n`, stderr })
  })

  it('refuses the backup of a folder', async () => {
    const { state, ctl } = await start('', { a: 'a' })
    state.versions = [versionOf('photos', { [PinKey.savedFrom]: 'laptop:/photos' })]
    for (const target of ['photos', CID, 'photos/.', 'photos/a/..'])
      expect(await ctl(`publish ${target}`)).toEqual(failure('is a backup of laptop'))
  })

  it.each(['', 'pins.ndjson'])("refuses a cluster's backup at %j", async (path) => {
    const lines = ReadableStream.from([`${storedPinJson(pinOf(CID))}\n`])
    const backup = await Array.fromAsync(withTrailer(lines, { cluster: null, index: 1, time: '' }))
    const { ctl } = await start('papers', { [path]: backup.join('') })
    expect(await ctl('publish papers')).toEqual(failure("a backup of a cluster's pins"))
  })

  it('refuses a directory of which the peer lists only the top', async () => {
    const { state, stored, ctl } = await start('papers', { a: 'a', 'b/': '' })
    state.isRecursive = false
    expect([(await ctl('publish papers')).stderr, stored().metadata]).toEqual([expect.stringContaining('upgrade'), {}])
  })
})

describe('sites', () => {
  it.each([
    [{ '.env': 'x' }, 1, 'may hold secrets'],
    [{ _headers: '/*\n  Basic-Auth: a:b\n' }, 1, 'without a password'],
    [{ '.nojekyll': '' }, 0, 'serves the hidden entries of "blog": ".nojekyll"'],
  ])('"sites add" of a version with %o exits with %i', async (files, code, why) => {
    const { state, ctl } = await start('', files)
    state.versions = [versionOf('blog')]
    expect(await ctl('sites add blog --domain www.example.org')).toMatchObject({
      code,
      stderr: expect.stringContaining(why),
    })
    expect(state.sites).toHaveLength(1 - code)
  })

  it('lists links in a table on a terminal, and for scripts only with --all', async () => {
    const { state, ctl } = await start('a.txt', { '': 'text' })
    state.sites = [{ host: 'www.example.org', account: ADMIN_ACCOUNT, name: 'blog', cid: CID }]
    await ctl('publish a.txt')
    const site = `www.example.org | admin | blog | ${CID} | https://www.example.org/\n`
    expect((await ctl('sites ls')).stdout).toBe(site)
    expect((await ctl('sites ls --all')).stdout).toBe(
      `${site}${CID} | admin | a.txt | ${CID} | ${LINK}?filename=a.txt\n`,
    )
    fakeTerminalOutput()
    expect((await ctl('sites ls')).stdout).toBe(
      `NAME   KIND  URL\nblog   site  https://www.example.org/\na.txt  link  ${LINK}?filename=a.txt\n`,
    )
  })

  it.each(['a.txt', CID, `${LINK}?filename=a.txt`])(
    '"sites rm %s" ends a link, and keeps its pin and the site',
    async (text) => {
      const { state, stored, ctl } = await start('a.txt', { '': 'text' })
      state.sites = [{ host: 'example.org', account: ADMIN_ACCOUNT, name: 'blog', cid: CID }]
      const before = stored()
      await ctl('publish a.txt')
      expect(await ctl(`sites rm ${text}`)).toEqual({ code: 0, stdout: 'Stopped sharing a.txt\n', stderr: '' })
      expect(stored()).toEqual(before)
    },
  )
})
