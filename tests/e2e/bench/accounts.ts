import { hash } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { parseArgs } from 'node:util'
import { createClient } from '@cluster/rest-api/client'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import { startWith, untilIdle } from './clusters.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { load } from './http-load.ts'

/**
 * Measures account queries with many and with few requests, and pins with a token against pins without. The load
 * alternates between the two clusters, so that changes in machine speed affect both equally. Needs a build.
 * `pnpm bench accounts [--only queries,pins] [--requests N] [--rounds N]`
 */
const { values } = parseArgs({
  options: {
    only: { type: 'string', default: 'queries,pins' },
    requests: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '7' },
  },
})
const ROUNDS = Number(values.rounds)
const ACCOUNTS = 1_000
const FEW = 10_000
const PINS_PER_ROUND = 4_000
const USERS = { 'api.restapi.basic_auth_credentials': { root: 'secret' } }
/** The imported requests are allocated to this peer, which is not a member, so they cause no IPFS work. */
const ELSEWHERE = '12D3KooWHHzSeKaY8xuZVzkLbKFfvNgPPeKhFBGrMbNzbm5akpqu'

const adminOf = ({ restUrl }: Peer) => createClient({ host: restUrl, auth: { user: 'root', password: 'secret' } })
const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1] ?? Number.NaN

async function bearerOf(peer: Peer, account: string): Promise<string> {
  const { token } = await adminOf(peer).createToken({ account, scopes: ['read', 'pin', 'unpin'] })
  return `Bearer ${token}`
}

/** Runs both measurements in each round, in alternating order, and prints the medians. */
async function compare(
  what: string,
  unit: string,
  pair: readonly ((round: number) => Promise<number>)[],
): Promise<void> {
  const results = pair.map((): number[] => [])
  for (let round = -1; round < ROUNDS; round++)
    for (const i of round % 2 === 0 ? [0, 1] : [1, 0]) {
      const value = (await pair[i]?.(round)) ?? Number.NaN
      // The first round warms up.
      if (round >= 0) results[i]?.push(value)
    }
  const [subject = [], baseline = []] = results
  const ratio = median(subject.map((value, round) => value / (baseline[round] ?? Number.NaN)))
  console.log(
    `${what}: ${median(subject).toPrecision(3)} against ${median(baseline).toPrecision(3)} ${unit}, ratio ${ratio.toFixed(2)}`,
  )
}

function* exportLines(requests: number): Generator<string> {
  for (let n = 0; n < ACCOUNTS; n++)
    yield `${JSON.stringify({ account: { name: `a${n}`, createdAt: 1, quota: {} } })}\n`
  for (let n = 0; n < requests; n++) {
    const request = {
      ...{ id: hash('md5', `${n}`), account: `a${n % ACCOUNTS}`, cid: cidOf(`pin ${n}`), name: `pin-${n}` },
      ...{ metadata: {}, origins: [], mode: 'recursive', replicationFactorMin: 1, replicationFactorMax: 1 },
      createdAt: 1_700_000_000_000 + n,
    }
    yield `${JSON.stringify({ request, allocations: [ELSEWHERE] })}\n`
  }
}

async function withRequests(running: AsyncDisposableStack, requests: number) {
  const [api = ''] = running.use(await startFakeKubos(1)).apis
  const cluster = running.use(await TestCluster.create())
  const peer = await cluster.addPeer({ ipfs: { kubo: api } })
  await peer.configure({ ...USERS, 'cluster.disable_repinning': true })
  const file = join(cluster.folder, 'export.json')
  await pipeline(exportLines(requests), createWriteStream(file))
  await startWith(file, [peer])
  return { peer, authorization: await bearerOf(peer, 'a7') }
}

async function queries(): Promise<void> {
  await using running = new AsyncDisposableStack()
  const peers = [await withRequests(running, Number(values.requests)), await withRequests(running, FEW)]
  const paths = {
    'a page of 10': '/requests?limit=10&count=true',
    'a search by name': '/requests?name=pin-5007',
    'a search that finds nothing': '/requests?name=none',
  }
  for (const [what, path] of Object.entries(paths)) {
    const latency = peers.map(({ peer, authorization }) => async () => {
      const options = { url: peer.restUrl, connections: 1, count: 500, authorization, path: () => path }
      return (await load(options)).p50Ms
    })
    await compare(`${what}, ${values.requests} requests against ${FEW}`, 'ms', latency)
  }
}

async function pinRate(running: AsyncDisposableStack, hasToken: boolean): Promise<(round: number) => Promise<number>> {
  const fakes = running.use(await startFakeKubos(3))
  const cluster = running.use(await TestCluster.create())
  for (const api of fakes.apis) await (await cluster.addPeer({ ipfs: { kubo: api } })).configure(hasToken ? USERS : {})
  await cluster.startFixed()
  const { leader } = JSON.parse(await (await fetch(`${cluster.peers[0]?.restUrl}/health/ready`)).text())
  const peer = cluster.peers.find(({ id }) => id === leader)
  if (peer === undefined) throw new Error('there is no leader')
  if (hasToken) await adminOf(peer).createAccount('bench')
  const credentials = hasToken ? { authorization: await bearerOf(peer, 'bench') } : {}
  return async (round) => {
    const path = (n: number) => `/pins/${cidOf(`pin ${round} ${n}`)}?name=pin-${n}`
    const options = { url: peer.restUrl, connections: 64, count: PINS_PER_ROUND, path, ...credentials }
    const { perSecond } = await load({ ...options, method: 'POST' })
    await untilIdle(cluster)
    return perSecond
  }
}

async function pins(): Promise<void> {
  await using running = new AsyncDisposableStack()
  await compare('pins with a token against none', 'per second', [
    await pinRate(running, true),
    await pinRate(running, false),
  ])
}

if (values.only.includes('pins')) await pins()
if (values.only.includes('queries')) await queries()
