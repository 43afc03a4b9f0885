import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { ROOT } from './commands.ts'

const PROXY = 'http://127.0.0.1:1'
const REMOVED = {
  CLUSTER_SECRET: 'secret',
  IPFS_CLUSTER_PATH: 'folder',
  AWS_PROFILE: 'profile',
  HTTPS_PROXY: PROXY,
  no_proxy: 'example.test',
}
const KEPT = { GO_CLUSTER_SERVICE_PROBE: 'kept' }

const node = async (args: readonly string[], env = {}): Promise<string> =>
  (await promisify(execFile)(process.execPath, args, { cwd: ROOT, env: { ...process.env, ...env } })).stdout

// The test starts Vitest on this file with the variables above, and makes its assertions in that second run.
it("neither a test nor its child processes get the caller's settings of the programs", async () => {
  if (process.env.GO_CLUSTER_SERVICE_PROBE === undefined) {
    const args = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--project=integration', import.meta.filename]
    const output = await node(args, { ...REMOVED, ...KEPT, npm_config_https_proxy: undefined, NO_COLOR: '1' })
    return expect(output).toMatch(/Tests +1 passed/)
  }
  for (const env of [process.env, JSON.parse(await node(['--print', 'JSON.stringify(process.env)']))]) {
    expect(Object.keys(REMOVED).filter((name) => name in env)).toEqual([])
    expect({ ...env }).toMatchObject({ ...KEPT, npm_config_https_proxy: PROXY })
  }
})
