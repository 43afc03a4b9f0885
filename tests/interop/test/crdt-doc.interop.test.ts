import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { cidOf } from '@cluster/e2e/pins.ts'
import { freePorts } from '@cluster/e2e/ports.ts'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { GO_SERVICE, GoService, NEEDS_GO_SERVICE } from '../src/go-service.ts'
import { type PinFields, pin, pinset, type RestPeer, unpin, Writer } from '../src/rest.ts'

const ROOT = join(import.meta.dirname, '../../..')
const PINS = 10_000
const PARALLEL = 50
const run = promisify(execFile)

/** Blanks the fields that differ by design: the new cluster has other peer IDs, timestamps and marks of adoption. */
const comparable = (pins: ReadonlyMap<string, PinFields>) =>
  new Map(
    [...pins].map(([cid, fields]) => [
      cid,
      { ...fields, allocations: [], timestamp: 0, metadata: { ...fields.metadata, 'pin-adopted': cid } },
    ]),
  )

async function pinMany(go: RestPeer): Promise<void> {
  let next = 0
  const worker = async () => {
    for (let n = next++; n < PINS; n = next++) {
      const expiry = n % 10 === 0 ? { 'expire-at': '2096-10-02T07:06:40Z' } : {}
      const replication = n % 3 === 0 ? '-1' : '1'
      await pin(go, cidOf(`old ${n}`), {
        name: `old ${n}`,
        'meta-number': String(n),
        'replication-min': replication,
        'replication-max': replication,
        ...expiry,
      })
    }
  }
  await Promise.all(Array.from({ length: PARALLEL }, worker))
}

async function interrupt(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  child.kill('SIGINT')
  await once(child, 'close')
}

it('the commands in replacing-go.md move a Go crdt cluster to raft under write load', {
  ...NEEDS_GO_SERVICE,
  timeout: 600_000,
}, async () => {
  const page = await readFile(join(ROOT, 'docs/operations/replacing-go.md'), 'utf8')
  const [, section = ''] = page.split('## Moving a crdt cluster to raft\n')
  const lines = [...(section.split('\n## ')[0] ?? '').matchAll(/^ *\$ (.*)$/gm)].map(([, line = '']) => line)
  const exported = lines.filter((line) => line.startsWith('export '))
  const [init = '', plan = '', follow = '', rest = '', status = '', ...more] = lines.filter(
    (line) => !exported.includes(line),
  )
  expect(more).toEqual([])

  const home = await mkdtemp(join(tmpdir(), 'crdt-doc-'))
  const secret = randomBytes(32).toString('hex')
  const go = await GoService.create(GO_SERVICE ?? '', { name: 'old', secret, consensus: 'crdt' })
  const goPort = new URL(go.restUrl).port
  const ports = new Map([['9094', Number(goPort)]])
  for (const [i, port] of (await freePorts(4)).entries()) ports.set(String(9194 + i), port)
  const local = (line: string) =>
    line.replaceAll('0.0.0.0', '127.0.0.1').replaceAll(/\b9[01]9\d\b/g, (port) => String(ports.get(port) ?? port))
  const env = {
    ...process.env,
    HOME: home,
    PATH: [join(ROOT, 'node_modules/.bin'), process.env.PATH].join(delimiter),
    CLUSTER_SECRET: randomBytes(32).toString('hex'),
    CLUSTER_IPFSHTTP_NODEMULTIADDRESS: go.ipfs,
    CLUSTER_MDNSINTERVAL: '0s',
  }
  const script = (line: string) => ['-c', [...exported, `exec ${line}`].map(local).join('\n')]
  const sh = async (line: string) => (await run('sh', script(line), { env, maxBuffer: 1e9 })).stdout
  const started: ChildProcess[] = []
  const start = (line: string) => {
    const child = spawn('sh', script(line), { env, stdio: ['ignore', 'inherit', 'inherit'] })
    started.push(child)
    return child
  }
  const fresh: RestPeer = { name: 'new', restUrl: `http://127.0.0.1:${ports.get('9194')}` }
  try {
    await go.found([])
    // Go cannot allocate until it has its own first metrics.
    await eventually(() => pin(go, cidOf('old 1'), { 'replication-min': '1', 'replication-max': '1' }), {
      timeoutMs: 60_000,
    })
    await pinMany(go)
    await sh(init)
    start('ipfs-cluster-service daemon')
    await eventually(async () => expect((await fetch(`${fresh.restUrl}/health/ready`)).status).toBe(200), {
      timeoutMs: 60_000,
    })

    const writer = new Writer(() => [go], cidOf, 'meanwhile')
    expect(await sh(plan)).toMatch(/^\d+ read: \d+ to be pinned, 0 unchanged, 0 failed$/m)
    const following = start(follow)
    await eventually(async () => expect((await pinset(fresh)).size).toBeGreaterThan(PINS), { timeoutMs: 400_000 })
    await unpin(go, cidOf('old 1'))
    const acknowledged = await writer.stop()
    await interrupt(following)

    expect(await sh(rest)).toMatch(/ 0 failed$/m)
    const [before, after] = [await pinset(go), await pinset(fresh)]
    expect([...acknowledged].filter((cid) => !after.has(cid))).toEqual([])
    expect(after.size).toBe(PINS - 1 + acknowledged.size)
    expect(comparable(after)).toEqual(comparable(before))
    await eventually(async () => expect(await sh(status)).toBe(''), { timeoutMs: 60_000 })
  } finally {
    for (const child of started.reverse()) await interrupt(child)
    await go.kill()
    await rm(home, { recursive: true, force: true })
  }
})
