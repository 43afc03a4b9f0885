import { copyFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo, kuboProgram } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { commandsOf, pageText } from '../src/pages.ts'

it('the guide leads from nothing to `ipfs pin remote add` with a token, behind TLS', async () => {
  await using behind = await Kubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: behind.api } })
  const { folder, ports } = peer.setup
  const here = (text: string) =>
    text
      .replace('DNS:pins.example.org', 'IP:127.0.0.1')
      .replaceAll(/pins\.example\.org|0\.0\.0\.0/g, '127.0.0.1')
      .replaceAll(/\b909[47]\b/g, (port) => String(port === '9094' ? ports.rest : ports.pinsvc))
      .replaceAll('~/.ipfs-cluster', folder)
      .replace(/revoke ID$/, 'revoke $(ipfs-cluster-ctl tokens ls alice | cut -d" " -f1)')
  const lines = (await commandsOf('pinning-service')).map(here)
  const [openssl = '', daemon, ...rest] = lines.slice(3)
  // The harness runs these four.
  expect([...lines.slice(0, 3), daemon]).toEqual([
    'ipfs init',
    'ipfs daemon',
    'ipfs-cluster-service init',
    'ipfs-cluster-service daemon',
  ])

  expect(await runCommand('sh', ['-c', openssl])).toMatchObject({ code: 0 })
  const [, json = ''] = /```json\n([\s\S]*?)```/.exec(await pageText('pinning-service')) ?? []
  const sections: Record<string, object> = JSON.parse(here(json)).api
  for (const [api, keys] of Object.entries(sections))
    await peer.configure(Object.fromEntries(Object.entries(keys).map(([key, value]) => [`api.${api}.${key}`, value])))
  peer.start()
  vi.stubEnv('SSL_CERT_FILE', join(folder, 'pins.pem'))
  onTestFinished(() => void vi.unstubAllEnvs())
  await using alice = await Kubo.start()
  // The service tells Alice's node where to connect, but it never advertises loopback addresses.
  for (const address of await behind.swarmAddresses()) await alice.ipfs('swarm', 'connect', address)
  expect((await peer.service(['status', '--wait', '30s'])).stdout, peer.tail()).toMatch(/^READY/)

  await writeFile(join(cluster.folder, 'notes.txt'), 'notes')
  await writeFile(join(cluster.folder, 'photo.jpg'), 'photo')
  await copyFile(join(folder, 'pins.pem'), join(cluster.folder, 'pins.pem'))
  const fromAlice = rest.findIndex((line) => line.startsWith('ipfs pin remote service add'))
  const fromOperator = rest.indexOf('ipfs-cluster-ctl ipfs gc')
  const script = [
    `ipfs() { "${await kuboProgram()}" "$@"; }`,
    `ipfs-cluster-ctl() { "${CTL}" --host "$IPFS_CLUSTER_HOST" "$@"; }`,
    ...rest.slice(0, fromAlice),
    // Alice has the token and the certificate, but none of the operator's settings.
    '(unset CLUSTER_CREDENTIALS NODE_EXTRA_CA_CERTS IPFS_CLUSTER_HOST',
    ...rest.slice(fromAlice, fromOperator),
    'echo "removed $CID")',
    ...rest.slice(fromOperator),
  ]
  const options = { cwd: cluster.folder, env: { IPFS_PATH: alice.folder } }
  const { code, stdout, stderr } = await runCommand('bash', ['-euc', script.join('\n')], options)
  expect(code, stdout + stderr + peer.tail()).toBe(0)
  expect(stderr).toContain('anonymous access has ended')
  const [, cid = 'none'] = /^(\w+)\tpinned\tnotes$/m.exec(stdout) ?? []
  expect(await behind.ipfs('pin', 'ls', '--type=recursive', '--quiet')).toContain(cid)
  expect(await readFile(join(cluster.folder, 'copy.jpg'), 'utf8')).toBe('photo')
  const [, removed = ''] = /^removed (\w+)$/m.exec(stdout) ?? []
  await expect(behind.ipfs('--offline', 'block', 'stat', removed)).rejects.toThrow('not found')
  expect(stdout).toContain('alice | Pins: 1 of 1000 | Size: 13 B of 10 GB')
  expect(stdout).toContain(`| alice | ${cid} | notes | PINNED`)
  expect(stdout).toContain('| alice | laptop | REVOKED')
  await expect(alice.ipfs('pin', 'remote', 'ls', '--service=mine')).rejects.toThrow('revoked')
})
