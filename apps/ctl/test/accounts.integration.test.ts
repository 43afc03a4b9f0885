import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RestError, type Transport, type TransportRequest } from '@cluster/rest-api/client'
import { describe, expect, it, onTestFinished } from 'vitest'
import { uploadWithinRate, withinRate } from '../src/rate-limit.ts'
import { runProgram } from './run-program.ts'
import { fakeTerminal } from './terminal.ts'

const TOKEN = 'ipfsc_hunter2'
const BEARER = `Bearer ${TOKEN}`
const BASIC = `Basic ${btoa('ada:pass')}`

/** A server that records each request, and responds with the JSON that `answer` returns. */
async function startApi(answer: (url: URL) => object = () => ({})) {
  const seen: { line: string; body: string; authorization: unknown; account: unknown }[] = []
  const server = createServer(async (request, response) => {
    const { authorization, 'x-cluster-account': account } = request.headers
    const body = (await request.toArray()).join('')
    seen.push({ line: `${request.method} ${request.url}`, body, authorization, account })
    response.end(JSON.stringify(answer(new URL(request.url ?? '', 'http://api'))))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const folder = mkdtempSync(join(tmpdir(), 'ctl-accounts-'))
  onTestFinished(() => {
    server.close()
    rmSync(folder, { recursive: true })
  })
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const run = (line: string, env = {}) => runProgram(line.split(' '), { XDG_CONFIG_HOME: folder, ...env })
  return { seen, folder, run, ctl: (line: string, env = {}) => run(`--host ${host} --force-http ${line}`, env), host }
}

describe('credentials', () => {
  it.each([
    [`--token ${TOKEN} version`, { CLUSTER_CREDENTIALS: 'ada:pass' }, BEARER],
    ['--token= version', { CLUSTER_CREDENTIALS: 'ada:pass' }, undefined],
    ['--basic-auth ada:pass version', { IPFS_CLUSTER_TOKEN: TOKEN }, BASIC],
    ['version', { IPFS_CLUSTER_TOKEN: TOKEN }, BEARER],
  ])('%s with %o', async (line, env, expected) => {
    const { ctl, seen } = await startApi()
    await ctl(line, env)
    expect(seen).toMatchObject([{ authorization: expected }])
  })

  it('a token can be in a file, and implies https', async () => {
    const { ctl, run, host, folder, seen } = await startApi()
    const env = { IPFS_CLUSTER_TOKEN_FILE: join(folder, 'token') }
    writeFileSync(env.IPFS_CLUSTER_TOKEN_FILE, `${TOKEN}\n`)
    expect((await run(`--host ${host} version`, env)).stdout).toContain('add --force-http')
    await ctl('version', env)
    expect(seen).toMatchObject([{ authorization: BEARER }])
  })

  it('a context stores a token and an account, and ignores the variables', async () => {
    const { ctl, run, seen } = await startApi()
    await ctl(`context set with --token ${TOKEN} --account alice`, { CLUSTER_CREDENTIALS: 'ada:pass' })
    await ctl('context set without')
    for (const flags of ['with', 'with --basic-auth ada:pass', 'without'])
      await run(`--context ${flags} version`, { IPFS_CLUSTER_TOKEN: 'other' })
    expect(seen.map(({ authorization, account }) => [authorization, account])).toEqual([
      [BEARER, 'alice'],
      [BASIC, 'alice'],
      [undefined, undefined],
    ])
  })

  it.each(['alice', 'alice --upload --max-bytes 1'])('--debug tokens create %s logs no token', async (words) => {
    const { ctl } = await startApi(({ pathname }) => (pathname === '/account' ? {} : { token: 'ipfsc_new' }))
    const { stdout, stderr } = await ctl(`--debug --token ${TOKEN} tokens create ${words}`)
    expect([stdout, stderr]).toEqual(['ipfsc_new\n', expect.stringContaining('Response body: (hidden)')])
    expect(stderr).not.toContain('ipfsc_')
  })
})

it.each([
  [`--token ${TOKEN} --basic-auth ada:pass version`, 'both a password'],
  ['--account= pin ls', '--account is empty'],
  ['accounts update alice', 'need at least one of --max-pins'],
  ['accounts create alice --max-bytes 10XB', 'expected a size such as 10GB'],
  ['accounts create alice --max-pins=', 'expected a whole number'],
  ['tokens create alice --scopes read,write', 'expected one or more of read, pin'],
  ['tokens create alice --expire-in=', '--expire-in is empty'],
  ['tokens create', 'the name of an account'],
  ['tokens create alice --upload', 'needs both --upload and --max-bytes'],
  ['tokens create alice --max-bytes 1MB', 'needs both --upload and --max-bytes'],
  ['tokens create alice --upload --max-bytes 0', 'expected a size above zero'],
  ['tokens create alice --upload --max-bytes 1MB --scopes read', 'an upload token has no scopes'],
  ['tokens create alice --publish', '--publish needs --upload'],
  ['tokens create alice --s3 --upload --max-bytes 1MB', '--upload and --s3 cannot be combined'],
  ['--json accounts ls --csv', 'cannot be combined'],
  [`tokens revoke ${TOKEN}`, 'this is a token, not its ID'],
  ['requests ls --cid=', 'invalid cid'],
  ['status --wait', '--wait needs the CIDs'],
])('%s is refused without a request', async (line, message) => {
  const { ctl, seen } = await startApi()
  const { code, stdout, stderr } = await ctl(line)
  expect([code, stdout + stderr, seen]).toEqual([1, expect.stringContaining(message), []])
})

it.each([
  ['--max-bytes 10GB --max-pins 0', { pins: 0, bytes: 1e10 }],
  ['--max-bytes 1.5kib --max-rate unlimited', { bytes: 1536, rate: null }],
  ['--max-bytes 7 --max-replication 2', { bytes: 7, replication: 2 }],
])('accounts update %s', async (flags, quota) => {
  const { ctl, seen } = await startApi(() => ({ usage: {} }))
  await ctl(`accounts update alice ${flags}`)
  expect(JSON.parse(seen[0]?.body ?? '')).toEqual({ quota })
})

it('accounts rm --force removes nothing if the user declines', async () => {
  const { ctl, seen } = await startApi(() => ({ usage: { pinned: 2, failed: 1 } }))
  fakeTerminal('n')
  const { code, stderr } = await ctl('accounts rm --force alice')
  expect([code, stderr]).toEqual([1, expect.stringContaining('Remove alice with 3 pin requests')])
  expect(seen).toMatchObject([{ line: 'GET /accounts/alice' }])
})

it('requests ls marks only a final failure', async () => {
  const { ctl } = await startApi(() => ({ requests: [{ status: 'failed', final: true }, { status: 'failed' }] }))
  const lines = (await ctl('requests ls')).stdout.trimEnd().split('\n')
  expect(lines.map((line) => line.endsWith(' | Final: yes'))).toEqual([true, false])
})

it('tokens create --s3 prints only two variables on stdout, and tokens ls marks the key', async () => {
  const key = { access_key_id: 'IPFSC01', secret_access_key: TOKEN }
  const { ctl, seen } = await startApi(({ pathname }) => (pathname === '/tokens' ? [key, {}] : key))
  const { stdout, stderr } = await ctl('tokens create alice --s3')
  expect(stdout).toBe(`AWS_ACCESS_KEY_ID=IPFSC01\nAWS_SECRET_ACCESS_KEY=${TOKEN}\n`)
  expect(stderr).not.toContain(TOKEN)
  expect(JSON.parse(seen[0]?.body ?? '')).toEqual({ account: 'alice', scopes: ['read', 'pin', 'unpin', 'add'] })
  expect((await ctl('tokens ls')).stdout.match(/S3 key: \w+/g)).toEqual(['S3 key: IPFSC01'])
})

it('only an upload token is used up by its use', async () => {
  const used = { last_used_at: '2020-01-02T12:00:00Z' }
  const { ctl } = await startApi(() => [used, { max_bytes: 5 }, { ...used, max_bytes: 5 }])
  expect((await ctl('tokens ls')).stdout.match(/ACTIVE|USED/g)).toEqual(['ACTIVE', 'ACTIVE', 'USED'])
})

it('requests ls follows cursors, and --limit applies to all pages together', async () => {
  const { ctl } = await startApi(({ searchParams }) => {
    const start = Number(searchParams.get('cursor'))
    const end = Math.min(start + Number(searchParams.get('limit')), 2_500)
    const requests = Array.from({ length: end - start }, (_, n) => ({ id: String(start + n) }))
    return { requests, next: end < 2_500 ? String(end) : null }
  })
  const first = await ctl('requests ls --limit 1200')
  expect(first.stderr).toContain('--cursor 1200\n')
  const ids = (first.stdout + (await ctl('requests ls --cursor 1200')).stdout).match(/^\d+/gm)
  expect(ids).toEqual(Array.from({ length: 2_500 }, (_, n) => String(n)))
})

describe("the account's rate", () => {
  /** Sends a request for each path at once, to a peer that serves `rate` requests between two pauses. */
  async function send(paths: readonly string[], rate: number) {
    let [left, pauses] = [rate, 0]
    const peer: Transport = async () => {
      const isServed = left-- > 0
      const body = (async function* () {})()
      return {
        status: isServed ? 200 : 429,
        header: () => (isServed ? undefined : 'RATE_LIMITED'),
        body,
        trailer: () => [],
      }
    }
    const transport = withinRate(peer, async () => {
      left = rate
      pauses++
    })
    const responses = await Promise.all(paths.map((path) => transport({ path } as TransportRequest)))
    return { statuses: new Set(responses.map(({ status }) => status)), pauses }
  }

  it('slows concurrent requests down, and starves none', async () => {
    expect(await send(Array(64).fill('/'), 2)).toEqual({ statuses: new Set([200]), pauses: 31 })
  })

  it('fails a request in the end if others use it up', async () => {
    expect(await send(['/'], 0)).toEqual({ statuses: new Set([429]), pauses: 29 })
  })

  it('restarts an upload, but not after another error', async () => {
    const codes = ['RATE_LIMITED', 'QUOTA_EXCEEDED'] as const
    let attempts = 0
    const upload = () => {
      throw new RestError(429, 'refused', codes[attempts++])
    }
    await expect(Array.fromAsync(uploadWithinRate(upload, async () => {}))).rejects.toMatchObject({ code: codes[1] })
  })
})
