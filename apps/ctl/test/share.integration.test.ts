import {
  ADMIN_ACCOUNT,
  ClusterError,
  type ContentEntry,
  type FolderOptions,
  type GatewayInfo,
  type PinEdit,
  PinKey,
  pinOf,
  publishedUntil,
  type Site,
} from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'
import { fakeTerminalOutput } from './terminal.ts'

const CID = 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354'
const LINK = `https://example.org/ipfs/${CID}/`
const PUBLISHED: GatewayInfo = { url: 'https://example.org', hasSubdomains: false, isPublishedOnly: true }

/** A cluster with one pin. `files` has the content of each path below it, where '' makes the pin a file. */
async function start(name: string, files: Readonly<Record<string, string>>, gateway = PUBLISHED) {
  const { api, host } = await startCluster()
  const state = { sites: [] as Site[], edit: undefined as PinEdit | undefined, isSharedByOthers: false }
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
      requests: async () => ({ requests: [] }),
    },
    sites: {
      list: async () => state.sites,
      link: async () => ({ cid: CID, isServed: state.isSharedByOthers }),
      async shares() {
        const until = publishedUntil(stored())
        const share = { cid: CID, account: ADMIN_ACCOUNT, name }
        return until === undefined ? [] : [{ ...share, ...(until < Infinity && { expiresAt: until }) }]
      },
    },
    async *entriesAt(_: string, { includesSelf }: FolderOptions) {
      const paths = Object.keys(files)
      yield ('' in files || !includesSelf ? paths : ['./', ...paths]).map(entryOf)
    },
    async dagAt(path: string) {
      const below = path.slice(`/ipfs/${CID}/`.length)
      const text = files[below]
      if (text === undefined && below === '') throw new ClusterError('BAD_REQUEST', { why: 'not a file' })
      if (text === undefined) throw new ClusterError('PATH_NOT_FOUND', { path })
      async function* read({ start = 0, end = text?.length } = {}) {
        yield Buffer.from(text ?? '').subarray(start, end)
      }
      return { file: { ...entryOf(below), read } }
    },
    async *editPins(_: unknown, edit: PinEdit) {
      state.edit = edit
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
    expect(await ctl(`publish --stored ${target}`)).toMatchObject({ code: 0, stdout })
    expect(stored()).toEqual({ ...before, metadata: { [PinKey.published]: CID } })
  })

  it('refuses a link to files that only a site would hide', async () => {
    const { stored, ctl } = await start('shop', { 'draft.html': 'draft', _redirects: '/draft /404.html 404!' })
    expect(await ctl('publish --stored shop')).toMatchObject(
      failure('_redirects hides "draft.html" on a site, but not'),
    )
    expect(publishedUntil(stored())).toBeUndefined()
  })

  it.each([
    [{ '_redirects/': '' }, '_redirects is a directory'],
    [{ '_headers.txt': '/*\n  A: b' }, 'the rules in "_headers.txt" do not apply'],
    [{ _redirects: '/api/* https://api.example/:splat 200' }, 'warning: _redirects: line 1'],
  ])('names the rules of %j that cannot work', async (files, warning) => {
    const { ctl } = await start('shop', { 'index.html': 'home', ...files })
    expect(await ctl('publish --stored shop')).toMatchObject({ code: 0, stderr: expect.stringContaining(warning) })
  })

  it('stops listing at a path that is too deep, which it leaves to the peer to refuse', async () => {
    const files = { _redirects: '/draft /404.html 404!', [`${'d/'.repeat(1_000)}a`]: '', 'draft.html': 'draft' }
    const { ctl } = await start('deep', files)
    // This peer checks nothing, and the draft would be refused if it were listed.
    expect(await ctl('publish --stored deep')).toMatchObject({ code: 0 })
  })

  it('lets the link expire, and not the pin', async () => {
    const { stored, ctl } = await start('a.txt', { '': 'text' })
    expect((await ctl('publish --stored a.txt --expire-in 1h')).stderr).toMatch(/works until \d/)
    expect([publishedUntil(stored()), stored().expireAt]).toEqual([expect.toSatisfy(Number.isFinite), undefined])
  })

  it.each([
    ['papers --expire-in=', 'must be a positive duration'],
    ['papers --expire-in 0s', 'must be a positive duration'],
    ['papers --expire-in 1h --name blog', 'a site cannot expire'],
    ['papers --ignore a', 'nothing can be left out'],
    ['ppaers', '"ppaers" is neither'],
  ])('refuses %s', async (words, why) => {
    const { stored, ctl } = await start('papers', { a: 'a' })
    expect([await ctl(`publish --stored ${words}`), stored().metadata]).toEqual([failure(why), {}])
  })

  it('refuses an expiry that the gateway would ignore', async () => {
    const { ctl } = await start('papers', { a: 'a' }, { ...PUBLISHED, isPublishedOnly: false })
    expect(await ctl('publish --stored papers --expire-in 1h')).toEqual(failure('serves every pin'))
  })

  it.each(['papers', 'papers/a', CID, `${CID}/a`, `/ipfs/${CID}`])(
    'does not take %s for a missing path',
    async (text) => {
      const { stored, ctl } = await start('papers', { a: 'a' })
      expect([await ctl(`publish ${text}`), stored().metadata]).toEqual([failure('add --stored'), {}])
    },
  )

  it('refuses a path through a secret, which the peer does not see', async () => {
    const { ctl } = await start('papers', { a: 'a' })
    expect(await ctl('publish --stored papers/.git/config --hidden')).toEqual(failure('may hold secrets'))
  })

  it('passes --hidden on to the peer', async () => {
    const { state, ctl } = await start('papers', { '.ssh/': '' })
    const stderr = expect.stringContaining(`${LINK}?format=tar&filename=papers.tar`)
    expect(await ctl('publish --stored papers --hidden')).toEqual({ code: 0, stdout: `${LINK}\n`, stderr })
    expect(state.edit?.metadata).toHaveProperty(PinKey.publishHidden, 'true')
  })
})

describe('sites', () => {
  it('lists links in a table on a terminal, and for scripts only with --all', async () => {
    const { state, ctl } = await start('a.txt', { '': 'text' })
    state.sites = [{ host: 'www.example.org', account: ADMIN_ACCOUNT, name: 'blog', cid: CID }]
    await ctl('publish --stored a.txt')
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
      await ctl('publish --stored a.txt')
      expect(await ctl(`sites rm ${text}`)).toEqual({ code: 0, stdout: 'Stopped sharing a.txt\n', stderr: '' })
      expect(stored()).toEqual(before)
    },
  )

  it('"sites rm" warns if a share that the caller cannot see keeps the link working', async () => {
    const { state, ctl } = await start('a.txt', { '': 'text' })
    await ctl('publish --stored a.txt')
    state.isSharedByOthers = true
    expect((await ctl('sites rm a.txt')).stderr).toContain(
      'the link still works, because the same content is shared by',
    )
  })
})
