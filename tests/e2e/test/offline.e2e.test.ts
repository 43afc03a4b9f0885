import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { Lab } from '../lab/hosts.ts'
import { labObstacle } from '../lab/namespace.ts'
import { TestCluster } from '../src/cluster.ts'

/* Tests tools/test/offline.cjs. "Outside" is a second host of a lab, so even a broken guard reaches only mocks. */

const GUARD = join(import.meta.dirname, '../../../tools/test/offline.cjs')
const GO_GUARD = join(import.meta.dirname, '../../../packages/testkit/src/go-cluster.ts')
const SERVER = `require('http').createServer((_, response) => response.end()).listen(8000, () => console.log())`
/** Prints the ways of communicating that work. */
const PROBE = `
  const dns = require('dns'), { promisify } = require('util')
  const tcp = (...args) => require('events').once(new (require('net').Socket)().connect(...args), 'connect')
  const udp = require('dgram').createSocket('udp4')
  for (const port of [8000, 3128]) require('http').createServer((_, response) => response.end()).listen(port)
  const ways = {
    loopback: fetch('http://localhost:8000'),
    own: fetch('http://10.0.0.1:8000'),
    proxy: fetch('http://127.0.0.1:3128'),
    namedProxy: tcp(3128),
    ip4: fetch('http://10.0.0.2:8000'),
    ip6: fetch('http://[fd00::2]:8000'),
    socket: tcp(8000, '10.0.0.2'),
    ownLookup: tcp({ port: 8000, host: 'localhost', family: 4, lookup: (_, ...rest) => dns.lookup('10.0.0.2', ...rest) }),
    udp: promisify(udp.send).call(udp, 'x', 8000, '10.0.0.2'),
    lookup: promisify(dns.lookup)('outside.test'),
    promisedLookup: dns.promises.lookup('outside.test'),
    query: new dns.promises.Resolver().resolve4('outside.test'),
    defaultQuery: promisify(dns.resolve4)('outside.test'),
  }
  Promise.all(Object.entries(ways).map(([name, way]) => way.then(() => name, () => []))).then((names) =>
    process.stdout.write(names.flat().join(' '), () => process.exit()))`
const ALL_WAYS = 'loopback own proxy namedProxy ip4 ip6 socket ownLookup udp lookup promisedLookup query defaultQuery'

it('tests run under the guard', () => {
  expect(process.env).toHaveProperty('NODE_OPTIONS', expect.stringContaining(GUARD))
})

it('under the guard, only package managers reach another host', skipFor(await labObstacle()), async () => {
  const folder = await mkdtemp(join(tmpdir(), 'offline-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const [probe, npm] = [join(folder, 'probe.cjs'), join(folder, 'npm-cli.cjs')]
  for (const file of [probe, npm]) await writeFile(file, PROBE)
  await using lab = await Lab.create()
  const { namespace } = await lab.addHost('10.0.0.1/24', 'fd00::1/64')
  const [nsenter, ...outside] = (await lab.addHost('10.0.0.2/24', 'fd00::2/64')).namespace.enter
  await lab.setNames({ 'outside.test': '10.0.0.2' })
  await once(spawn(nsenter, [...outside, process.execPath, '-e', SERVER]).stdout, 'data')
  const guarded = (...args: string[]) =>
    namespace.run('env', '-i', 'HTTPS_PROXY=http://127.0.0.1:3128', process.execPath, '-r', GUARD, ...args)

  expect(await guarded(npm)).toBe(ALL_WAYS)
  expect(await guarded(probe)).toBe('loopback own')
  const child = `child_process.spawn('sh', ['-c', '"$0" "$1"', ...process.argv], { stdio: 'inherit' })`
  expect(await guarded('-e', child, probe), 'a child').toBe('loopback own')
  expect(await namespace.run(process.execPath, probe), "in a test's namespace").toBe(ALL_WAYS)
})

it("Go's service is available only where there is no route out", skipFor(await labObstacle()), async () => {
  await using lab = await Lab.create()
  const { namespace } = await lab.addHost('10.0.0.1/24')
  const guard = `require(${JSON.stringify(GO_GUARD)})`
  // `ip` stands in for the service, and prints the routes that it has.
  const start = `child_process.execFileSync(${guard}.goClusterService('again'), ['route'], { stdio: 'inherit' })`
  const run = (...command: string[]) => namespace.run('env', 'GO_CLUSTER_SERVICE=ip', ...command)

  await expect(run(process.execPath, '-e', start)).rejects.toThrow(
    'sudo env PATH="$PATH" GO_CLUSTER_SERVICE="ip" again',
  )
  const node: string[] = JSON.parse(await run(process.execPath, '-p', `JSON.stringify(${guard}.isolatedNode())`))
  expect((await run(...node, '-e', start)).trim()).toBe('224.0.0.0/4 dev dead-end0 scope link')
})

it('the peers of a test have no routers and no bootstrap peers', async () => {
  await using cluster = await TestCluster.create()
  for (const { setup } of await cluster.addPeers(2)) {
    const { ipfs_connector } = JSON.parse(await readFile(join(setup.folder, 'service.json'), 'utf8'))
    expect(ipfs_connector.embedded).toMatchObject({ network: 'fetching', routers: [], bootstrap: [] })
  }
})
