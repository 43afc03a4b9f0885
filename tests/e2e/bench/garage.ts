import { spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import { runCommand } from '../src/command.ts'
import { freePorts } from '../src/ports.ts'
import type { S3Endpoint } from '../src/s3-cluster.ts'
import type { Measured } from './process-stats.ts'
import { REGION } from './s3-client.ts'

const NODES = 3

/** Running servers that share their buckets. */
export interface S3Servers extends AsyncDisposable {
  readonly peers: readonly Measured[]
  readonly endpoints: readonly S3Endpoint[]
}

export const hasGarage = (): boolean => spawnSync('garage', ['--version']).status === 0

async function startNode(stack: AsyncDisposableStack, secret: string) {
  const folder = await mkdtemp(join(tmpdir(), 'bench-garage-'))
  stack.defer(() => rm(folder, { recursive: true }))
  const [rpc, s3] = await freePorts(2)
  const settings = {
    metadata_dir: join(folder, 'meta'),
    data_dir: join(folder, 'data'),
    replication_factor: NODES,
    data_fsync: true,
    metadata_fsync: true,
    rpc_secret: secret,
    rpc_bind_addr: `127.0.0.1:${rpc}`,
    rpc_public_addr: `127.0.0.1:${rpc}`,
    's3_api.api_bind_addr': `127.0.0.1:${s3}`,
    's3_api.s3_region': REGION,
  }
  const config = join(folder, 'garage.toml')
  const lines = Object.entries(settings).map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`)
  await writeFile(config, lines.join(''), { mode: 0o600 })
  const env = { ...process.env, RUST_LOG: 'off' }
  const server = spawn('garage', ['-c', config, 'server'], { env, stdio: ['ignore', 'ignore', 'inherit'] })
  const closed = once(server, 'close')
  stack.defer(async () => {
    server.kill('SIGKILL')
    await closed
  })
  const garage = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runCommand('garage', ['-c', config, ...args])
    if (code !== 0) throw new Error(`garage ${args.join(' ')} exited with code ${code}: ${stderr}`)
    return stdout.trim()
  }
  await eventually(() => garage('status'), { intervalMs: 200 })
  return { pid: server.pid, url: `http://127.0.0.1:${s3}`, address: await garage('node', 'id', '-q'), garage }
}

/** Three nodes on loopback, which keep three copies and sync them to disk. All other settings have their defaults. */
export async function startGarage(): Promise<S3Servers> {
  await using starting = new AsyncDisposableStack()
  const secret = randomBytes(32).toString('hex')
  const first = await startNode(starting, secret)
  const peers = [first]
  while (peers.length < NODES) {
    const node = await startNode(starting, secret)
    for (const { address } of peers) await node.garage('node', 'connect', address)
    peers.push(node)
  }
  for (const [zone, { address }] of peers.entries())
    await first.garage('layout', 'assign', '--zone', `${zone}`, '--capacity', '100G', address.replace(/@.*/, ''))
  await first.garage('layout', 'apply', '--version', '1')
  const key = { accessKeyId: `GK${randomBytes(12).toString('hex')}`, secretAccessKey: randomBytes(32).toString('hex') }
  await first.garage('key', 'import', '--yes', key.accessKeyId, key.secretAccessKey)
  await first.garage('key', 'allow', '--create-bucket', key.accessKeyId)
  for (const { garage } of peers) await eventually(() => garage('key', 'info', key.accessKeyId), { intervalMs: 200 })
  const running = starting.move()
  const endpoints = peers.map(({ url }) => ({ url, key }))
  return { peers, endpoints, [Symbol.asyncDispose]: () => running.disposeAsync() }
}
