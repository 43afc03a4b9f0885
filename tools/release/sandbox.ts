import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { NO_ROUTERS } from '@cluster/testkit'
import { afterAll, expect, onTestFinished } from 'vitest'

export const ROOT = join(import.meta.dirname, '../..')
export const LOOPBACK = '/ip4/127.0.0.1/tcp/0'

/** Creates an empty directory, with helpers that run programs there in isolation from the checkout. */
export async function sandbox(variables: Readonly<Record<string, string>> = {}) {
  const directory = await mkdtemp(join(tmpdir(), 'install with spaces-'))
  const ended = new AbortController()
  afterAll(() => {
    ended.abort()
    return rm(directory, { recursive: true, force: true })
  })
  const at = (...path: readonly string[]) => join(directory, ...path)
  const env = {
    ...process.env,
    PATH: (process.env.PATH ?? '')
      .split(delimiter)
      .filter((folder) => !folder.startsWith(ROOT))
      .join(delimiter),
    npm_config_loglevel: 'error',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
    pnpm_config_update_notifier: 'false',
    npm_config_prefix: at('global'),
    IPFS_CLUSTER_PATH: at('peer'),
    CLUSTER_LISTENMULTIADDRESS: LOOPBACK,
    CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: LOOPBACK,
    CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: LOOPBACK,
    CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: LOOPBACK,
    CLUSTER_EMBEDDED_LISTENMULTIADDRESS: LOOPBACK,
    CLUSTER_MDNSINTERVAL: '0s',
    ...NO_ROUTERS,
    ...variables,
  }
  const runIn = (cwd: string, program: string, ...args: readonly string[]): Promise<string> =>
    new Promise((resolve, reject) => {
      execFile(program, args, { cwd, env, maxBuffer: 2 ** 26, signal: ended.signal }, (err, stdout) =>
        // tsc prints its errors to stdout, which the message of a failed command omits.
        err ? reject(new Error(err.message + stdout)) : resolve(stdout),
      )
    })
  const run = (program: string, ...args: readonly string[]) => runIn(directory, program, ...args)

  /** Smoke-tests the programs in `bin`: starts a peer and adds a file. */
  const smokeTest = async (bin: string): Promise<void> => {
    const { version }: { version: string } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'))
    const service = join(bin, 'ipfs-cluster-service')
    const ctl = (...args: readonly string[]) => run(join(bin, 'ipfs-cluster-ctl'), ...args)
    expect(await ctl('--version')).toBe(`ipfs-cluster-ctl version ${version}\n`)
    expect(await run(service, '--version')).toBe(`ipfs-cluster-service version ${version}\n`)
    expect(await run(join(bin, 'ipfs-cluster-follow'), '--version')).toBe(`ipfs-cluster-follow version ${version}\n`)

    await run(service, 'init', '--ipfs', 'embedded')
    const daemon = spawn(service, ['daemon'], { env, stdio: ['ignore', 'ignore', 'pipe'] })
    onTestFinished(() => void daemon.kill())
    let host = ''
    for await (const line of createInterface(daemon.stderr)) {
      host = /RESTAPI \(HTTP\): (\S+)/.exec(line)?.[1] ?? host
      if (line.includes('READY')) break
    }
    daemon.stderr.resume()
    expect(JSON.parse(await ctl('--host', host, '--enc', 'json', 'version'))).toEqual({ version })
    await writeFile(at('hello'), 'hello')
    const [, cid = ''] = (await ctl('--host', host, 'add', '--wait', 'hello')).split(' ')
    expect(await ctl('--host', host, 'status', cid)).toContain(': PINNED')
    daemon.kill()
    expect(await once(daemon, 'close')).toEqual([0, null])
  }
  return { at, env, run, runIn, smokeTest }
}
