import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { Lab } from '../lab/hosts.ts'
import { labObstacle } from '../lab/namespace.ts'

/* Tests tools/test/offline.cjs. "Outside" is a second host of a lab, so even a broken guard reaches only mocks. */

const GUARD = join(import.meta.dirname, '../../../tools/test/offline.cjs')
const SERVER = `require('http').createServer((_, response) => response.end()).listen(8000, () => console.log())`
/** Prints the ways of communicating that work. */
const PROBE = `
  const dns = require('dns'), { promisify } = require('util')
  const udp = require('dgram').createSocket('udp4')
  for (const port of [8000, 3128]) require('http').createServer((_, response) => response.end()).listen(port)
  const ways = {
    loopback: fetch('http://localhost:8000'),
    own: fetch('http://10.0.0.1:8000'),
    proxy: fetch('http://127.0.0.1:3128'),
    ip4: fetch('http://10.0.0.2:8000'),
    ip6: fetch('http://[fd00::2]:8000'),
    udp: promisify(udp.send).call(udp, 'x', 8000, '10.0.0.2'),
    lookup: promisify(dns.lookup)('outside.test'),
    promisedLookup: dns.promises.lookup('outside.test'),
    query: new dns.promises.Resolver().resolve4('outside.test'),
  }
  Promise.all(Object.entries(ways).map(([name, way]) => way.then(() => name, () => []))).then((names) =>
    process.stdout.write(names.flat().join(' '), () => process.exit()))`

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

  expect(await guarded(npm)).toBe('loopback own proxy ip4 ip6 udp lookup promisedLookup query')
  expect(await guarded(probe)).toBe('loopback own')
  for (const scrubbed of [
    `spawn('sh', ['-c', '"$0" "$1"', ...process.argv], { env: {}, stdio: 'inherit' })`,
    `spawnSync('env', ['-i', ...process.argv], { stdio: 'inherit' })`,
  ])
    expect(await guarded('-e', `child_process.${scrubbed}`, probe), scrubbed).toBe('loopback own')
})
