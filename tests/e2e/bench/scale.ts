import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { eventually } from '@cluster/testkit'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'
import { startFakeKubos } from './fake-kubos.ts'
import { cpuMs, seconds, timed } from './process-stats.ts'
import { WrittenPins } from './read-pins.ts'

/**
 * `pnpm bench scale [--sizes 3,10,30] [--idle SECONDS] [--no-failures]`. Real peers join by tokens, in turn. At each
 * size, measures the last joins and the idle cluster. Then switches off most non-voters and one voter. Needs a build,
 * and Linux. See docs/internals/scaling.md#an-idle-cluster.
 */
const { values } = parseArgs({
  options: {
    sizes: { type: 'string', default: '3,10,30' },
    idle: { type: 'string', default: '30' },
    failures: { type: 'boolean', default: true },
  },
  allowNegative: true,
})
const SIZES = values.sizes.split(',').map(Number)
const IDLE_MS = Number(values.idle) * 1_000
/** One ping interval, and the time in which V8 collects the garbage of a start. */
const SETTLE_MS = 20_000
const READY_WITHIN_MS = 60_000
const REPLACED_WITHIN_MS = 180_000
const NON_VOTERS_OFF = 20

type Role = 'leader' | 'follower' | 'non-voter'

interface Row {
  readonly size: number
  readonly readyMs: number
  /** The mean for each role, in percent of a core. */
  readonly cpu: Readonly<Record<Role, number>>
}

const mean = (numbers: readonly number[]): number => numbers.reduce((sum, n) => sum + n, 0) / numbers.length
const shown = (value: number, digits = 2): string => (Number.isNaN(value) ? '-' : value.toFixed(digits))
const get = async <T>(peer: Peer, path: string): Promise<T> =>
  JSON.parse(await (await fetch(`${peer.restUrl}${path}`)).text())

async function withRole(peers: readonly Peer[], ...wanted: readonly Role[]): Promise<readonly Peer[]> {
  const statuses = await Promise.all(peers.map((peer) => get<{ role: string }>(peer, '/health/ready')))
  return peers.filter((_, i) => wanted.some((role) => role === statuses[i]?.role))
}

/** The bytes that a peer has sent and received so far, by protocol. */
async function bytesOf(peer: Peer): Promise<ReadonlyMap<string, number>> {
  const protocols = await get<Record<string, { total_in: number; total_out: number }>>(peer, '/health/bandwidth')
  return new Map(Object.entries(protocols).map(([name, bytes]) => [name, bytes.total_in + bytes.total_out]))
}

/** The established TCP connections that the peers have accepted on their cluster ports. */
function connectionsOf(peers: readonly Peer[]): number {
  const ports = new Set(peers.map(({ setup }) => setup.ports.cluster))
  const sockets = readFileSync('/proc/net/tcp', 'utf8').matchAll(/^ *\d+: \w+:(\w+) \S+ 01 /gm)
  return [...sockets].filter(([, port = '']) => ports.has(Number.parseInt(port, 16))).length
}

/**
 * Starts one more peer. Returns the time from the start of its process until it is ready, and the CPU time that it and
 * the leader have used meanwhile. Other work on the machine distorts CPU time much less.
 */
async function join(cluster: TestCluster, kubo: string): Promise<{ ms: number; cpuMs: number }> {
  const [first] = cluster.peers
  const invitation = await first?.ctlOk('peers', 'invite')
  const initArgs = invitation?.trim().split(' ').slice(-2) ?? []
  const peer = await cluster.addPeer({ ipfs: { kubo }, secret: undefined, initArgs })
  const leaderCpuMs = () => (first === undefined ? 0 : cpuMs(first))
  const before = leaderCpuMs()
  const { ms } = await timed(() => {
    peer.start()
    return peer.ready(READY_WITHIN_MS).catch(async (cause: unknown) => {
      throw new Error(`${peer.name} did not join: the logs are in ${await cluster.keepLogs()}`, { cause })
    })
  })
  return { ms, cpuMs: cpuMs(peer) + leaderCpuMs() - before }
}

async function measureIdle(peers: readonly Peer[]): Promise<Row['cpu']> {
  await sleep(SETTLE_MS)
  const bytesBefore = await Promise.all(peers.map(bytesOf))
  const cpuBefore = peers.map(cpuMs)
  await sleep(IDLE_MS)
  const cpu = peers.map((peer, i) => (100 * (cpuMs(peer) - (cpuBefore[i] ?? 0))) / IDLE_MS)
  const bytes = await Promise.all(peers.map(bytesOf))
  const report = async (role: Role): Promise<number> => {
    const indexes = (await withRole(peers, role)).map((peer) => peers.indexOf(peer))
    const percent = mean(indexes.map((i) => cpu[i] ?? 0))
    if (indexes.length === 0) return percent
    const rates = [...new Set(bytes.flatMap((protocols) => [...protocols.keys()]))].map((name) => ({
      name,
      rate: mean(indexes.map((i) => (bytes[i]?.get(name) ?? 0) - (bytesBefore[i]?.get(name) ?? 0))) / IDLE_MS,
    }))
    const total = rates.reduce((sum, { rate }) => sum + rate, 0)
    const parts = rates.filter(({ rate }) => rate >= 0.005).map(({ name, rate }) => `${name} ${shown(rate)}`)
    console.log(
      `  ${role} (${indexes.length}): ${shown(percent)} % of a core, ${shown(total)} kB/s: ${parts.join(', ')}`,
    )
    return percent
  }
  return { leader: await report('leader'), follower: await report('follower'), 'non-voter': await report('non-voter') }
}

function check(what: string, isMet: boolean): void {
  console.log(`${isMet ? 'ok    ' : 'MISSED'} ${what}`)
  if (!isMet) process.exitCode = 1
}

function compare(small: Row, large: Row): void {
  const ratio = (what: string, value: number, max: number) =>
    check(`${what}, ${large.size} peers against ${small.size}: ${shown(value)} times (at most ${max})`, value <= max)
  ratio('time until READY', large.readyMs / small.readyMs, 3)
  // In a small cluster every peer votes, so a non-voter is compared with a follower.
  ratio('idle CPU of a non-voter', large.cpu['non-voter'] / small.cpu.follower, 1.5)
  ratio('idle CPU of the leader', large.cpu.leader / small.cpu.leader, 4)
}

async function switchOff(peers: readonly Peer[]): Promise<void> {
  const followers = await withRole(peers, 'follower')
  const nonVoters = await withRole(peers, 'non-voter')
  // Two non-voters stay: one takes the vote, and the other shows that writes are still forwarded.
  const off = [...nonVoters.slice(2, 2 + NON_VOTERS_OFF), ...followers.slice(0, 1)]
  const [writer] = nonVoters
  if (writer === undefined) return check('the cluster has non-voters', false)
  await Promise.all(off.map((peer) => peer.kill()))
  const left = peers.filter((peer) => !off.includes(peer))
  const written = new WrittenPins()
  let writes = 0
  let failed = 0
  let slowestMs = 0
  const writeAndCount = async () => {
    const url = `${writer.restUrl}/pins/${cidOf(`scale ${writes++}`)}`
    const { ms, value } = await timed(() => fetch(url, { method: 'POST' }))
    await value.arrayBuffer()
    if (value.ok) written.note(url)
    else failed++
    slowestMs = Math.max(slowestMs, ms)
    return (await withRole(left, 'follower')).length >= followers.length
  }
  const { ms, value: isReplaced } = await timed(() =>
    eventually(writeAndCount, { timeoutMs: REPLACED_WITHIN_MS, intervalMs: 1_000 }).catch((err: unknown) => {
      console.error(err)
      return false
    }),
  )
  await written.check(left)
  const outcome = `${failed} of ${writes} failed, the slowest took ${seconds(slowestMs)}`
  check(`writes go on without ${off.length - 1} non-voters and one voter: ${outcome}`, failed === 0)
  check(`a non-voter takes the lost vote: ${isReplaced ? 'after' : 'not within'} ${seconds(ms)}`, isReplaced)
}

using kubos = await startFakeKubos(Math.max(...SIZES))
await using cluster = await TestCluster.create()
const { peers } = cluster
const rows: Row[] = []
const joins: { ms: number; cpuMs: number }[] = []
for (const kubo of kubos.apis) {
  joins.push(await join(cluster, kubo))
  if (!SIZES.includes(peers.length)) continue
  // The first peer does not join.
  const last = joins.slice(1).slice(-2)
  const readyMs = mean(last.map(({ ms }) => ms))
  const cpu = seconds(mean(last.map((one) => one.cpuMs)))
  console.log(`${peers.length} peers: the last two were ready after ${seconds(readyMs)} on average, with ${cpu} of CPU`)
  rows.push({ size: peers.length, readyMs, cpu: await measureIdle(peers) })
  console.log(`  ${connectionsOf(peers)} connections`)
}
console.log(`seconds until each peer was ready: ${joins.map(({ ms }) => shown(ms / 1_000, 1)).join(' ')}`)
const [small, large] = [rows[0], rows.at(-1)]
if (small !== undefined && large !== undefined && small !== large) compare(small, large)
// The first peer elected itself. Any later election makes it log another leader, or itself again.
const elections = [...(peers[0]?.log ?? '').matchAll(/\tnew leader/g)].length - 1
check(`the leader stayed the same: ${elections} elections`, elections === 0)
if (values.failures) await switchOff(peers)
if (process.exitCode === 1) console.log(`the logs are in ${await cluster.keepLogs()}`)
