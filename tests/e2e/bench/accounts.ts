import { parseArgs } from 'node:util'
import { createClient } from '@cluster/rest-api/client'
import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import { cidOf } from '../src/pins.ts'
import { untilIdle } from './clusters.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { load } from './http-load.ts'
import { WrittenPins } from './read-pins.ts'

/**
 * Compares pins with a token against pins on a cluster without accounts. The load alternates between two clusters of
 * three peers, so that changes in machine speed affect both equally. `pnpm bench accounts [--rounds N]`. Needs a build.
 */
const { values } = parseArgs({ options: { rounds: { type: 'string', default: '5' } }, strict: false })
const PINS_PER_ROUND = 4_000
const ROOT = { user: 'root', password: 'secret' }

await using running = new AsyncDisposableStack()

async function bearerOf(host: string): Promise<string> {
  const admin = createClient({ host, auth: ROOT })
  await admin.createAccount('bench')
  return `Bearer ${(await admin.createToken({ account: 'bench', scopes: ['read', 'pin', 'unpin'] })).token}`
}

/** Waits until all requests are `pinned`. Returns how many of this round got there per second. */
async function confirmationRate(host: string, startedAt: number): Promise<number> {
  const admin = createClient({ host, auth: ROOT })
  const isDone = () => admin.account('bench').then(({ usage }) => usage.pinned === usage.pins)
  await eventually(isDone, { timeoutMs: 120_000, intervalMs: 250 })
  return (1_000 * PINS_PER_ROUND) / (performance.now() - startedAt)
}
const confirmed: number[] = []
/** For each cluster, reads back its pins. */
const checks: (() => Promise<void>)[] = []

/** Starts a cluster, and returns a function that measures one round in pins per second. */
async function startCluster(hasToken: boolean): Promise<(round: number) => Promise<number>> {
  const fakes = running.use(await startFakeKubos(3))
  const cluster = running.use(await TestCluster.create())
  const users = hasToken ? { 'api.restapi.basic_auth_credentials': { [ROOT.user]: ROOT.password } } : {}
  for (const api of fakes.apis) await (await cluster.addPeer({ ipfs: { kubo: api } })).configure(users)
  await cluster.startFixed()
  const { leader } = JSON.parse(await (await fetch(`${cluster.peers[0]?.restUrl}/health/ready`)).text())
  const url = cluster.peers.find(({ id }) => id === leader)?.restUrl ?? ''
  const credentials = hasToken ? { authorization: await bearerOf(url) } : {}
  const written = new WrittenPins()
  checks.push(() => written.check(cluster.peers, credentials))
  return async (round) => {
    const path = (n: number) => written.note(`/pins/${cidOf(`pin ${round} ${n}`)}?name=pin-${n}`)
    const startedAt = performance.now()
    const { perSecond } = await load({
      url,
      method: 'POST',
      connections: 64,
      count: PINS_PER_ROUND,
      path,
      ...credentials,
    })
    if (hasToken) confirmed.push(await confirmationRate(url, startedAt))
    await untilIdle(cluster, 3)
    return perSecond
  }
}

const [withToken, without] = [await startCluster(true), await startCluster(false)]
// A first round warms up.
for (const pinRound of [withToken, without]) await pinRound(-1)
const rounds: (readonly [number, number])[] = []
for (let round = 0; round < Number(values.rounds); round++) rounds.push([await withToken(round), await without(round)])
for (const check of checks) await check()
const [ours = 0, theirs = 0] = rounds.sort(([a, b], [c, d]) => a / b - c / d)[rounds.length >> 1] ?? []
console.log(
  `pins per second with a token: ${ours.toFixed(0)} against ${theirs.toFixed(0)}, ratio ${(ours / theirs).toFixed(2)}`,
)
console.log(`the ratios of all rounds: ${rounds.map(([a, b]) => (a / b).toFixed(2)).join(' ')}`)
console.log(
  `requests that become pinned per second: ${confirmed.sort((a, b) => a - b)[confirmed.length >> 1]?.toFixed(0)}`,
)
