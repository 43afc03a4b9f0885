import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { freePorts } from '../src/ports.ts'

it('reads secrets from files and keeps them out of logs, errors, metrics and the process list', async () => {
  await using cluster = await TestCluster.create()
  const [password, wrong] = [randomBytes(16).toString('hex'), randomBytes(16).toString('hex')]
  const guesses = Array.from({ length: 12 }, (_, n) => `ada:${wrong}${n}`)
  const file = async (name: string, text: string): Promise<string> => {
    const path = join(cluster.folder, name)
    await writeFile(path, `${text}\n`, { mode: 0o600 })
    return path
  }
  const secret = cluster.secret
  const [metricsPort] = await freePorts(1)
  const peer = await cluster.addPeer({
    secret: undefined,
    ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' },
    env: {
      CLUSTER_SECRET_FILE: await file('secret', secret),
      CLUSTER_RESTAPI_BASICAUTHCREDENTIALS_FILE: await file('users', `ada:${password}`),
      CLUSTER_RESTAPI_HTTPLOGFILE: 'http.log',
      CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${metricsPort}`,
      IPFS_CLUSTER_LOG_LEVEL: 'debug',
    },
  })
  peer.start({ args: ['--stats'] })
  await peer.ready()
  const ctl = (given: string, ...args: string[]) =>
    runCommand(CTL, ['--host', `/ip4/127.0.0.1/tcp/${peer.setup.ports.rest}`, '--force-http', ...args], {
      env: { CLUSTER_CREDENTIALS_FILE: given },
    })
  const right = await file('ada', `ada:${password}`)
  expect((await ctl(right, 'id')).code).toBe(0)
  const refused = await Promise.all(guesses.map(async (guess, n) => ctl(await file(`bad${n}`, guess), '--debug', 'id')))
  for (const { code } of refused) expect(code).not.toBe(0)
  expect(refused.filter(({ stdout }) => stdout.includes('Code: 429'))).not.toHaveLength(0)
  expect((await ctl(right, 'log', 'level', 'error')).stdout).toMatch(/^error\n/)
  const { length } = peer.log
  expect((await ctl(right, 'id')).code).toBe(0)
  expect(peer.log.slice(length)).toBe('')

  const access = await within(5_000, [peer], async () => {
    const text = await readFile(join(peer.setup.folder, 'http.log'), 'utf8')
    expect(text).toMatch(/^127\.0\.0\.1 - ada \[.*"GET \/id HTTP\/1\.1" 200 \d+ \d+\.\d{3}$/m)
    return text
  })
  const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
  expect(metrics).toContain('ipfscluster_pins')
  const processes = await readFile(`/proc/${peer.pid}/cmdline`, 'utf8')
  const seen = [
    peer.log,
    access,
    metrics,
    processes,
    ...refused.flatMap(({ stdout, stderr }) => [stdout, stderr]),
  ].join()
  for (const hidden of [secret, password, wrong, btoa(`ada:${password}`), ...guesses.map(btoa)])
    expect(seen.includes(hidden)).toBe(false)
})
