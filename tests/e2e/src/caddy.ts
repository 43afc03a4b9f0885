import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually, needs } from '@cluster/testkit'
import { expect } from 'vitest'

export const NEEDS_CADDY = needs('caddy on the PATH', spawnSync('caddy', ['version']).status === 0)

/** These global options keep Caddy on loopback, and away from public authorities and the system's trust store. */
const CONFINED = ['admin off', 'default_bind 127.0.0.1', 'local_certs', 'skip_install_trust']

/** Runs a Caddyfile, which must start with a block of global options. All that Caddy stores is in `folder`. */
export async function startCaddy(folder: string, caddyfile: string, options: readonly string[] = []) {
  const config = join(folder, 'Caddyfile')
  expect(caddyfile).toMatch(/^\{\n/)
  await writeFile(config, ['{', ...CONFINED, ...options, caddyfile.slice(2)].join('\n'))
  const env = { PATH: process.env.PATH, HOME: folder, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder }
  const child = spawn('caddy', ['run', '--config', config], { env, stdio: ['ignore', 'ignore', 'pipe'] })
  const closed = once(child, 'close')
  let log = ''
  child.stderr.on('data', (chunk) => {
    log += chunk
  })
  const stop = async () => {
    child.kill('SIGKILL')
    await closed
  }
  try {
    await eventually(() => expect(log).toContain('serving initial configuration'))
  } catch (err) {
    await stop()
    throw err
  }
  return { rootCertificate: join(folder, 'caddy/pki/authorities/local/root.crt'), [Symbol.asyncDispose]: stop }
}
