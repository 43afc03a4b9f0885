import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { Access, shellWord } from './access.ts'
import { clusterAddress, initPeer, PeerProcess, peerIdOf } from './peer-process.ts'
import { countPeers, isInitialised, memberToJoin, PEERS_MAX, type PeerPlan, planPeers, takenPort } from './plan.ts'

/** Runs a cluster of real peers on this machine: `pnpm start [--peers N] [--port-offset N] [--data DIR] [--account NAME]`. */

const USAGE = `usage: pnpm start [--peers N] [--port-offset N] [--data DIR] [--account NAME]

  --peers N         number of peers (default 3, or the existing cluster's size if larger; maximum ${PEERS_MAX})
  --port-offset N   offset added to every port (default 0: REST API on 9094, 9194, 9294, ...)
  --data DIR        data directory (default .cluster); an existing cluster there is resumed
  --account NAME    create this account and an S3 key. From then on, the cluster needs the credentials in DIR/env`

const ROOT = join(import.meta.dirname, '../..')

function readOptions() {
  const values = parseFlags()
  if (values.help) fail(USAGE, 0)
  const data = resolve(values.data)
  const known = countPeers(data)
  const peers = Number(values.peers ?? Math.max(3, known))
  const portOffset = Number(values['port-offset'])
  if (!Number.isInteger(peers) || peers < 1 || peers > PEERS_MAX)
    fail(`--peers ${values.peers}: expected a number from 1 to ${PEERS_MAX}`)
  if (peers < known)
    fail(
      `--peers ${peers}: the cluster in ${data} has ${known} peers and needs a quorum of them.\n` +
        `Omit --peers to start them all, or create a separate cluster: npx pnpm start --peers ${peers} --data .cluster-small`,
    )
  if (!Number.isInteger(portOffset) || portOffset < 0 || portOffset > 55_000)
    fail(`--port-offset ${values['port-offset']}: expected a number from 0 to 55000`)
  return { peers, portOffset, data, account: values.account }
}

function parseFlags() {
  try {
    return parseArgs({
      args: process.argv.slice(2).filter((arg) => arg !== '--'),
      options: {
        peers: { type: 'string' },
        'port-offset': { type: 'string', default: '0' },
        data: { type: 'string', default: '.cluster' },
        account: { type: 'string' },
        help: { type: 'boolean', short: 'h', default: false },
      },
    }).values
  } catch (err) {
    return fail(`${err instanceof Error ? err.message : err}\n\n${USAGE}`)
  }
}

function fail(text: string, code = 2): never {
  if (code === 0) console.log(text)
  else console.error(text)
  process.exit(code)
}

/** Initializes any missing peers, reusing the cluster secret of the existing ones. */
async function setUp(plans: readonly PeerPlan[]): Promise<void> {
  const known = plans.find(isInitialised)
  const secret = known ? secretOf(known) : randomBytes(32).toString('hex')
  for (const plan of plans) {
    if (isInitialised(plan)) continue
    console.log(`setting up ${plan.name} in ${plan.folder}`)
    await initPeer(plan, secret)
  }
}

function secretOf(plan: PeerPlan): string {
  return String(JSON.parse(readFileSync(join(plan.folder, 'service.json'), 'utf8')).cluster.secret)
}

async function describePeer(peer: PeerProcess, access: Access): Promise<string[]> {
  const readJson = async (path: string): Promise<unknown> => (await access.call(peer.plan, path)).json()
  const id = await readJson('/id')
  const status = await readJson('/health/ready')
  const ipfs = field(id, 'ipfs', 'id') ?? field(id, 'ipfs', 'error') ?? 'unknown'
  // As in `peers ls`. The API uses raft's term, which here means a peer of `ipfs-cluster-follow`.
  const role = field(status, 'role')?.replace('follower', 'voter') ?? ''
  const rest = `127.0.0.1:${peer.plan.rest}`
  return [peer.plan.name, peerIdOf(peer.plan), role, rest, `embedded ${ipfs}`]
}

function field(value: unknown, ...path: readonly string[]): string | undefined {
  let found = value
  for (const key of path)
    found = typeof found === 'object' && found !== null && key in found ? Reflect.get(found, key) : undefined
  return typeof found === 'string' && found !== '' ? found : undefined
}

function printTable(rows: readonly string[][]): void {
  const table = [['PEER', 'ID', 'ROLE', 'REST API', 'IPFS'], ...rows]
  const widths = table[0]?.map((_, column) => Math.max(...table.map((row) => row[column]?.length ?? 0))) ?? []
  console.log()
  for (const row of table)
    console.log(
      row
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join('  ')
        .trimEnd(),
    )
}

/** `needsPassword` is set if the user has added credentials to service.json, which may hold only their hash. */
function printAdvice({ rest, gateway, s3 }: PeerPlan, { login, account, file }: Access, needsPassword: boolean): void {
  const host = rest === 9094 || login !== undefined ? '' : ` --host /ip4/127.0.0.1/tcp/${rest}`
  const commands = [
    `export PATH=${shellWord(join(ROOT, 'node_modules/.bin'))}:"$PATH"`,
    ...(login === undefined ? [] : [`. ${shellWord(file)}    # the credentials for ipfs-cluster-ctl and S3 clients`]),
    ...(needsPassword ? ['export CLUSTER_CREDENTIALS=USER:PASSWORD    # a user in basic_auth_credentials'] : []),
    `ipfs-cluster-ctl${host} peers ls`,
    `ipfs-cluster-ctl${host} add --wait --name readme ${shellWord(join(ROOT, 'README.md'))}`,
    `ipfs-cluster-ctl${host} publish --name docs ${shellWord(join(ROOT, 'docs'))}`,
    `ipfs-cluster-ctl${host} status`,
    `ipfs-cluster-ctl${host} health`,
  ]
  const user = login === undefined ? '' : `  (log in with CLUSTER_CREDENTIALS from ${file})`
  const key = account === undefined ? 'for a key, restart with --account NAME' : `the key of ${account} is in ${file}`
  console.log(`
Dashboard: http://127.0.0.1:${rest}/ui/${user}
Gateway:   http://SITE.localhost:${gateway}/
S3:        http://127.0.0.1:${s3}  (${key})

Try these in another terminal:
  ${commands.join('\n  ')}

Press Ctrl-C to stop all peers. The next start resumes this cluster.`)
}

async function main(): Promise<void> {
  const { peers: count, portOffset, data, account } = readOptions()
  const plans = planPeers(count, data, portOffset)
  const taken = await takenPort(plans)
  if (taken)
    fail(
      `port ${taken.port} (${taken.what}) is already in use.\n` +
        `Stop the program that uses it, or run a cluster on other ports: npx pnpm start --port-offset 1000 --data .cluster-1000`,
      1,
    )
  await mkdir(data, { recursive: true })
  await setUp(plans)
  const [first = fail('the cluster has no peers')] = plans
  const access = new Access(data, first)
  if (account !== undefined) access.requireLogin()
  const targets = plans.map((plan) => memberToJoin(plan, plans))
  const processes: PeerProcess[] = []
  const stop = stopOnce(processes)
  // SIGHUP means that the terminal was closed. The peers are detached and would otherwise keep running.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => void stop(0))

  for (const [index, plan] of plans.entries()) {
    console.log(`starting ${plan.name} (REST on 127.0.0.1:${plan.rest}, log in ${join(plan.folder, 'daemon.log')})`)
    const target = targets[index]
    processes.push(new PeerProcess(plan, target && clusterAddress(target), access.login))
  }
  try {
    await Promise.all(processes.map((peer) => peer.ready().then(() => console.log(`${peer.plan.name} is ready`))))
    printTable(await Promise.all(processes.map((peer) => describePeer(peer, access))))
  } catch (err) {
    console.error(err instanceof Error ? err.message : err)
    await stop(1)
  }
  if (account !== undefined)
    await access.addKey(account).catch((err: unknown) => {
      console.error(`\ncannot create an S3 key for ${account}: ${err instanceof Error ? err.message : err}`)
    })
  printAdvice(first, access, (await access.call(first, '/id')).status === 401)
  for (const peer of processes)
    void peer.closed.then((code) => {
      if (!stop.started) console.error(`${peer.plan.name} exited with code ${code}: see ${peer.logFile}`)
    })
}

function stopOnce(processes: readonly PeerProcess[]) {
  const state = { started: false }
  const stop = async (code: number): Promise<never> => {
    if (!state.started) {
      state.started = true
      console.log('\nstopping all peers')
      const codes = await Promise.all(processes.map((peer) => peer.stop()))
      const clean = codes.every((each) => each === 0)
      if (!clean) console.error(`not all peers stopped cleanly; exit codes: ${codes.join(', ')}`)
      process.exit(clean ? code : 1)
    }
    return new Promise(() => {})
  }
  return Object.defineProperty(stop, 'started', { get: () => state.started }) as typeof stop & {
    readonly started: boolean
  }
}

await main()
