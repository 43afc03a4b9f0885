import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kubo, kuboMissing, kuboProgram } from '@cluster/testkit'
import { expect } from 'vitest'
import { LabCluster, type LabPeer } from '../lab/cluster.ts'
import { labObstacle } from '../lab/namespace.ts'
import { row } from '../lab/row.ts'
import { within } from '../src/checks.ts'
import { runCommand } from '../src/command.ts'
import { CREATE_TENANT, joinTokenIn, listSites, PATH, WITH_GATEWAY } from '../src/guide-shell.ts'
import { commandsOf, pageText } from '../src/pages.ts'

type Json = { [key: string]: Json | string | string[] | number | boolean }

const isSection = (value: Json[string] | undefined): value is Json => typeof value === 'object' && !Array.isArray(value)

const merged = (into: Json, from: Json): Json => {
  const result = { ...into }
  for (const [key, value] of Object.entries(from)) {
    const old = result[key]
    result[key] = isSection(value) && isSection(old) ? merged(old, value) : value
  }
  return result
}

/** Merges a JSON snippet from the tutorial into a peer's service.json. */
async function addKeys({ setup }: LabPeer, keys = ''): Promise<void> {
  const file = join(setup.folder, 'service.json')
  await writeFile(file, JSON.stringify(merged(JSON.parse(await readFile(file, 'utf8')), JSON.parse(keys))))
}

type OnHost = { readonly setup: Pick<LabPeer['setup'], 'enter'> }

const obstacle = (await labObstacle()) ?? (await kuboMissing())

row('the tutorial builds a cluster and restores its pins, accounts and sites on a new machine', obstacle, async () => {
  await using resources = new AsyncDisposableStack()
  const cluster = resources.use(await LabCluster.create())
  // The other IPFS node, which outlives the three machines.
  const { namespace: elsewhere } = await cluster.lab.addHost('10.0.0.9/24')
  const survivor = resources.use(await Kubo.start({ enter: elsewhere.enter }))
  const workdir = await mkdtemp(join(tmpdir(), 'workdir-'))
  resources.defer(() => rm(workdir, { recursive: true }))
  await writeFile(join(workdir, 'notes.txt'), 'notes')
  const text = (await pageText('whole-cluster'))
    .replace('/mnt/backup', join(workdir, 'backup'))
    .replace('NODE_ID', (await survivor.ipfs('id', '-f', '<id>')).trim())
  const [settings, users, nightly, peering] = [...text.matchAll(/```json\n([\s\S]*?)```/g)].map(([, json]) => json)
  const kubo = await kuboProgram()
  const env: Record<string, string> = { PATH }

  const run = async ({ setup }: OnHost, program: string, ...args: readonly string[]): Promise<string> => {
    // Set the working directory with `env -C`, because entering a host's mount namespace resets it to `/`.
    const enter = [...(setup.enter ?? []), 'env', '-C', workdir]
    const { code, stdout, stderr } = await runCommand(program, args, { env, enter })
    expect(code, `${args.join(' ')}: ${stdout}${stderr}`).toBe(0)
    return stdout
  }
  const ctl = (peer: LabPeer, line: string) => run(peer, 'sh', '-c', line)
  const ipfs = (line: string) =>
    run({ setup: elsewhere }, 'sh', '-c', line.replace(/^ipfs/, `${kubo} --api /ip4/127.0.0.1/tcp/5001`))
  const started = async (peer: LabPeer, ...args: string[]) => {
    const ip = peer.tcpAddress.split('/')[2] ?? ''
    for (const name of ['cluster.pem', 'cluster.key', 'ca.pem'])
      await cp(join(workdir, name), join(peer.setup.folder, name))
    await addKeys(peer, settings?.replace('10.0.0.1', ip))
    if (args.length === 0) for (const keys of [users, peering]) await addKeys(peer, keys)
    // Each `init` generates its own secret. The gateway is for the tenant's site.
    await peer.configure({ 'cluster.secret': ip.slice(-1).repeat(64), ...WITH_GATEWAY })
    peer.start({ args })
    await within(30_000, [peer], async () => expect(peer.log).toContain('READY'))
  }
  // addPeer runs `init`, so that command of the tutorial is a no-op below.
  const [first, second, third] = await Promise.all([1, 2, 3].map((n) => cluster.addPeer(`10.0.0.${n}/24`)))
  if (!first || !second || !third) throw new Error('expected three peers')
  const all = [first, second, third]
  let [fresh, token, tenant, notes] = [first, '', '', '']
  const addFresh = async () => {
    // The survivor gets all content except for notes.txt, which the tutorial adds again.
    const cids = (await ctl(first, 'ipfs-cluster-ctl pin ls')).match(/^\w+/gm) ?? []
    for (const cid of cids) if (cid !== notes) await ipfs(`ipfs pin add ${cid}`)
    for (const peer of all) await peer.kill()
    fresh = await cluster.addPeer('10.0.0.4/24')
    await started(fresh)
    const folder = join(workdir, 'backup')
    const [latest = ''] = (await readdir(folder)).sort().reverse()
    await cp(join(folder, latest), join(workdir, 'pins.backup'))
  }
  const inShell = (line: string) => run(first, 'sh', '-c', line)
  const nothing = async () => undefined
  const exportStep = [
    'export NODE_EXTRA_CA_CERTS=$HOME/.ipfs-cluster/ca.pem CLUSTER_CREDENTIALS="alice:a long password"',
    async () => {
      const ca = join(first.setup.folder, 'ca.pem')
      Object.assign(env, { NODE_EXTRA_CA_CERTS: ca, CLUSTER_CREDENTIALS: 'alice:a long password' })
    },
  ] as const

  const steps: readonly (readonly [start: string, run: (line: string) => Promise<unknown>])[] = [
    ...['req -x509', 'req -newkey'].map((start) => [`openssl ${start}`, inShell] as const),
    ['echo "subjectAltName=', inShell],
    ['openssl x509 -req', inShell],
    ['ipfs-cluster-service init --ipfs embedded', nothing],
    ['ipfs-cluster-service daemon', () => started(first)],
    exportStep,
    [
      'ipfs-cluster-ctl peers invite',
      async (line) => {
        token = joinTokenIn(await ctl(first, line)) ?? ''
      },
    ],
    [
      'ipfs-cluster-service daemon --join TOKEN',
      () => Promise.all([second, third].map((peer) => started(peer, '--join', token))),
    ],
    [
      'ipfs-cluster-ctl add --wait notes.txt',
      async (line) => {
        notes = /^added (\w+)/.exec(await ctl(second, line))?.[1] ?? ''
      },
    ],
    [
      'ipfs-cluster-ctl --host /ip4/10.0.0.1/tcp/9094 status',
      async (line) => {
        expect((await ctl(third, line)).match(/: PINNED/g)).toHaveLength(3)
        const scrape = "fetch('http://10.0.0.1:8888/metrics').then((res) => res.text()).then(console.log)"
        expect(await run(third, process.execPath, '-e', scrape)).toMatch(/^ipfscluster_pins 1$/m)
        const anonymous =
          "fetch('http://127.0.0.1:9095/api/v0/id', { method: 'POST' }).then((res) => console.log(res.status))"
        expect(await run(third, process.execPath, '-e', anonymous)).toContain('401')
        tenant = await ctl(third, CREATE_TENANT)
      },
    ],
    [
      'ipfs-cluster-ctl config reload',
      async (line) => {
        await addKeys(first, nightly)
        expect(await ctl(first, line)).toContain('cluster.backup_folder')
        await within(10_000, all, async () => expect(first.log).toContain('the backup is pinned in the cluster'))
      },
    ],
    [
      'ipfs-cluster-ctl restore --dry-run pins.backup',
      async (line) => {
        await addFresh()
        expect(await ctl(fresh, line)).toMatch(/^add /m)
      },
    ],
    ['ipfs-cluster-ctl restore pins.backup', (line) => ctl(fresh, line)],
    ['ipfs-cluster-ctl add notes.txt', async (line) => expect(await ctl(fresh, line)).toContain(`added ${notes} `)],
    [
      'ipfs-cluster-ctl status',
      (line) =>
        within(30_000, [fresh], async () => expect((await ctl(fresh, line)).match(/: PINNED/g)).toHaveLength(3)),
    ],
  ]
  const lines = await commandsOf('whole-cluster')
  expect(lines.map((line, n) => line.slice(0, steps[n]?.[0].length))).toEqual(steps.map(([start]) => start))
  for (const [n, [, step]] of steps.entries()) await step(lines[n] ?? '')
  expect(await ctl(fresh, listSites(tenant))).toContain('blog')

  // Also run the commands in backup.md that fetch a pinned backup from IPFS.
  const [, cid = ''] = /the backup is pinned in the cluster\t\{"cid":"(\w+)"/.exec(first.log) ?? []
  const saved = await readFile(join(workdir, 'pins.backup'))
  await rm(join(workdir, 'pins.backup'))
  for (const line of await commandsOf('backup')) if (line.startsWith('ipfs ')) await ipfs(line.replace('CID', cid))
  expect(await readFile(join(workdir, 'pins.backup'))).toEqual(saved)
  expect(await readFile(join(workdir, 'pins.car'))).toSatisfy((car: Buffer) => car.includes(saved))
})
