import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { measureDisk } from '@cluster/runtime/files'
import { eventually, Kubo, kuboMissing, kuboProgram, skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'

const canMount = spawnSync('unshare', ['-rm', 'true']).status === 0
const missing = canMount ? await kuboMissing() : 'needs mount namespaces'

it.for([
  ['a leftover ~/.ipfs on a small disk', 'mkdir "$HOME/.ipfs"'],
  ['no ~/.ipfs', 'true'],
])('measures the disk of --repo-dir, with %s', skipFor(missing), async ([, prepare]) => {
  const daemon = await Kubo.start()
  const home = await mkdtemp(join(tmpdir(), 'kubo-home-'))
  onTestFinished(async () => {
    await daemon[Symbol.asyncDispose]()
    await rm(home, { recursive: true })
  })
  const program = await kuboProgram()
  await daemon.kill('SIGTERM')
  const script = `mount -t tmpfs -o size=1m tmpfs "$HOME" && ${prepare} && exec "$0" daemon --repo-dir "$1"`
  const env = { PATH: process.env.PATH, HOME: home, IPFS_TELEMETRY: 'off' }
  const child = spawn('unshare', ['-rm', 'sh', '-c', script, program, daemon.folder], { env, stdio: 'ignore' })
  const exited = once(child, 'exit')
  const kubo = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: daemon.api }) })
  onTestFinished(async () => {
    await kubo.stop()
    child.kill('SIGKILL')
    await exited
  })
  await eventually(() => kubo.repoStat(), { timeoutMs: 60_000 })
  const { free } = await measureDisk(daemon.folder)
  // Other processes write to the disk at the same time.
  expect(Number(await kubo.freeBytes()) / free).toBeCloseTo(1, 1)
})
