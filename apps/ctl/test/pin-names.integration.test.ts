import { execFileSync } from 'node:child_process'
import { Readable } from 'node:stream'
import { nanosOf, pinOf, withNamedPins } from '@cluster/interface'
import { comparable } from '@cluster/pinset/import-plan'
import { createClient } from '@cluster/rest-api/client'
import { describe, expect, it } from 'vitest'
import { shellWord } from '../src/format/shell.ts'
import { pinsIn, textOf } from '../src/import/file-pins.ts'
import { Layout } from '../src/import/layout.ts'
import { resolveContent } from '../src/pin-names.ts'
import { similarName } from '../src/similar-name.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'
import { fakeTerminal } from './terminal.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmbFMke1KXqnYyBBWxB74N4c5SBnJMVAiMNRcGu6x1AwQH'

async function setUp(first: string, second: string) {
  const { api, host } = await startCluster()
  for (const [cid, name, day] of [
    [A, first, 1],
    [B, second, 2],
  ] as const) {
    const pin = await api.pin(pinOf(cid, { name }))
    api.pinset.set(cid, { ...pin, timestamp: nanosOf(Date.UTC(2026, 11, day, 20)) })
  }
  const session = { client: createClient({ host }), caller: async () => undefined }
  return { api, host, session, ctl: (line: string, env = {}) => runProgram(['--host', host, ...line.split(' ')], env) }
}

describe('a name in place of a CID', () => {
  it.each([
    ['site', `/ipfs/${A}`],
    ['site/a b/c ', `/ipfs/${A}/a b/c `],
    ['site/old/index.html', `/ipfs/${B}/index.html`],
    [`${B}/x`, `/ipfs/${B}/x`],
  ])('%j is %s', async (text, path) => {
    expect((await resolveContent((await setUp('site', 'site/old')).session, text)).path).toBe(path)
  })

  it.each([
    ['a followed path', { 'pin-resolved-from': '/ipns/docs.example' }, A],
    ['a user', {}, B],
  ])('is read while a version from %s is being fetched', async (_, metadata, cid) => {
    const { session } = await setUp('', '')
    const version = { account: 'admin', name: 'docs', keep: 2, metadata }
    const requests = [
      { ...version, cid: B, createdAt: 2, status: 'pinning' },
      { ...version, cid: A, createdAt: 1, status: 'pinned' },
    ]
    Object.assign(session.client, { requests: async () => ({ requests }) })
    expect((await resolveContent(session, 'docs')).path).toBe(`/ipfs/${cid}`)
  })

  it('may look like a CID, but cannot shadow one', async () => {
    const { session } = await setUp('my-holiday-photos-of-2025', A)
    expect((await resolveContent(session, 'my-holiday-photos-of-2025')).path).toBe(`/ipfs/${A}`)
    expect((await resolveContent(session, A)).path).toBe(`/ipfs/${A}`)
  })

  it.each(['status', 'pin ls', 'recover'])('works with %s', async (command) => {
    const { ctl } = await setUp('site', '')
    expect(await ctl(`${command} site`)).toMatchObject({ code: 0, stdout: expect.stringContaining(A) })
  })

  it.each(['status', 'pin ls', 'pin get'])('means its newest pin in %s', async (command) => {
    const { ctl } = await setUp('site', 'site')
    expect((await ctl(`${command} site`)).stdout.match(/^Qm\w+/gm)).toEqual([B])
  })

  it('lists all its pins as versions, with dates', async () => {
    const { ctl } = await setUp('site', 'site')
    expect((await ctl('pin versions site')).stdout.match(/Qm\w+|2026-12-\d+/g)).toEqual([
      B,
      '2026-12-02',
      A,
      '2026-12-01',
    ])
    expect(JSON.parse((await ctl('pin get --json site')).stdout)).toMatchObject({ cid: B })
  })

  it('is refused if no pin is the newest', async () => {
    const { api, ctl } = await setUp('site', 'site')
    for (const [cid, pin] of api.pinset) api.pinset.set(cid, { ...pin, timestamp: nanosOf(1e12) })
    expect(await ctl('cat site')).toMatchObject({ code: 1, stderr: expect.stringContaining('same second') })
  })

  it.each([
    ['pin rm site', 'other', 0, [B]],
    ['pin rm site', 'site', 1, [A, B]],
    ['pin rm --yes site', 'site', 0, []],
    ['pin rm --dry-run site', 'site', 0, [A, B]],
    [`pin rm site --cid ${B}`, 'site', 0, [A]],
    [`pin rm site --cid ${B}`, 'other', 1, [A, B]],
    ['pin rm site typo', 'other', 1, [A, B]],
  ])('%s, beside a pin named %s, exits with %i', async (line, second, code, left) => {
    const { api, ctl } = await setUp('site', second)
    expect([(await ctl(line)).code, [...api.pinset.keys()]]).toEqual([code, left])
  })

  it('is removed with several pins only once the user agrees', async () => {
    const { api, ctl } = await setUp('site', 'site')
    fakeTerminal('n', 'y')
    expect((await ctl('pin rm site')).stderr).toContain('Remove 2 versions of "site"?')
    expect(api.pinset.size).toBe(2)
    await ctl('pin rm site')
    expect(api.pinset.size).toBe(0)
  })

  it.each(['pin add --rmin 2 site', 'pin add site/', `pin update ${B} site`])('is not lost to %s', async (line) => {
    const { api, ctl } = await setUp('site', '')
    expect(await ctl(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('pin edit') })
    expect(api.pinset.get(A)?.name).toBe('site')
  })

  it('leaves the error of a mistyped CID as it is', async () => {
    const { ctl } = await setUp('site', '')
    expect((await ctl(`status ${A.slice(0, -1)}`)).stderr).toBe(
      'error parsing cid: invalid cid: too short: 45 characters, expected 46\n',
    )
  })

  it.each(['cat', 'get', 'ls', 'diff', 'status', 'pin rm', 'pin versions', 'pin get', 'pin explain'])(
    'gets two lines and the nearest match if it is mistyped in %s',
    async (command) => {
      const { ctl } = await setUp('photos', 'taxes')
      expect(await ctl(`${command} phtoos`)).toEqual({
        code: 1,
        stdout: '',
        stderr: expect.stringMatching(/^error.*"phtoos".*\nDid you mean "photos"\?\n$/),
      })
    },
  )

  it.each([
    ['phtos/a/b.jpg', 'Did you mean "photos"?'],
    ['my-holiday-photos-of-2052', 'Did you mean "my-holiday-photos-of-2025"?'],
    ['letters', 'To find a part of a name, use "pin ls --search letters".'],
  ])('that is unknown, like %s, gets the advice: %s', async (text, advice) => {
    const { ctl } = await setUp('photos', 'my-holiday-photos-of-2025')
    expect((await ctl(`cat ${text}`)).stderr).toBe(
      `error : "${text}" is neither a CID nor the name of a pin\n${advice}\n`,
    )
  })

  it.each(['xhotos', 'photoz'])('is suggested for %s after reading a part of a large pinset', async (typed) => {
    async function* allocations(_: number, { search }: { readonly search?: string | undefined } = {}) {
      if (search !== undefined && 'photos'.includes(search)) yield pinOf(A, { name: 'photos' })
      for (let i = 0; i < 1_000; i++) yield pinOf(B, { name: `other ${i}` })
      throw new Error('read too far')
    }
    expect(await similarName({ allocations }, [typed])).toBe('photos')
  })
})

describe.each(['pin ls', 'status'])('%s', (command) => {
  it('finds a part of a name with --search, to which --name points', async () => {
    const { ctl } = await setUp('Tax return 2025', 'photos')
    expect((await ctl(`${command} --search tax`)).stdout.match(/^Qm\w+/gm)).toEqual([A])
    expect(await ctl(`${command} --name tax`)).toMatchObject({
      code: 0,
      stdout: '',
      stderr: expect.stringContaining('--search tax'),
    })
    expect((await ctl(`${command} --search tax ${B}`)).code).toBe(1)
  })

  it('prints a table that `pin import` refuses, since it would take other columns for the name', async () => {
    const { stdout } = await (await setUp('Tax return 2025', '')).ctl(`${command} --table`)
    const read = async () => Array.fromAsync(pinsIn(textOf(Readable.from([Buffer.from(stdout)])), new Layout(() => {})))
    await expect(read()).rejects.toThrow('save "pin ls --json" instead')
  })

  it('reads dates in local time, and leaves out the day of --before', async () => {
    const { ctl } = await setUp('', '')
    const day = async (TZ: string) =>
      (await ctl(`${command} --after 2026-12-02 --before 2026-12-03`, { TZ })).stdout.match(/^Qm\w+/gm)
    expect([await day('UTC'), await day('Asia/Tokyo')]).toEqual([[B], [A]])
    expect((await ctl(`${command} --after 2026-02-30`)).code).toBe(1)
  })
})

it('an import neither copies nor compares a borrowed name', () => {
  const listed = withNamedPins(pinOf(A), ['website'])
  expect(comparable(listed, listed)).toEqual({ theirs: pinOf(A), ours: pinOf(A) })
})

it('a shell reads printed words back unchanged', () => {
  const words = ['plain', '', "it's $HOME `x` *", 'a\n\u001b[0m\u202e\\é']
  const printed = words.map(shellWord).join(' ')
  expect(printed).not.toMatch(/[\p{Cc}\u202e]/u)
  expect(execFileSync('bash', ['-c', `printf '%s|' ${printed}`], { encoding: 'utf8' })).toBe(`${words.join('|')}|`)
})
