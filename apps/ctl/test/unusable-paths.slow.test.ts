import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { needs } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { startCluster } from './server.ts'

const CTL = join(import.meta.dirname, '../bin/ipfs-cluster-ctl')

/** Runs a shell command in a folder with one file. `$0` is the built program. A hung command has the code null. */
async function run(command: string, env: Record<string, string> = {}) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'unusable-'))
  writeFileSync(join(folder.path, 'file'), 'text')
  const { host } = await startCluster()
  const options = { cwd: folder.path, env: { ...process.env, IPFS_CLUSTER_HOST: host, ...env }, timeout: 20_000 }
  return await new Promise((resolve) => {
    const child = execFile(
      'sh',
      ['-c', `exec ${command}`, CTL],
      { ...options, killSignal: 'SIGKILL' },
      (_, __, stderr) => resolve({ code: child.exitCode, stderr }),
    )
  })
}

it.each(['add -', 'pin add -', 'pin rm -', 'pin edit --no-expiry -', 'pin import -'])(
  '%s fails if the standard input is a directory',
  async (words) => {
    expect(await run(`"$0" ${words} < .`)).toEqual({ code: 1, stderr: expect.stringContaining('is a directory') })
  },
)

it('fails where the plugin directory cannot be created', needs('/proc', process.platform === 'linux'), async () => {
  expect(await run('"$0" plugins link .', { IPFS_CLUSTER_CTL_DATA_DIR: '/proc/none' })).toEqual({
    code: 1,
    stderr: expect.stringContaining('/proc/none'),
  })
})
