import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { errorText } from '@cluster/interface'
import { installed } from './installed.ts'
import { type PluginHost, type Program, pluginsOf, wordsOf } from './plugin-host.ts'
import { UsageError } from './usage-error.ts'

/** Runs npm in the plugin directory, with its output redirected to stderr. */
async function npm(folder: string, args: readonly string[]): Promise<void> {
  const child = spawn('npm', [...args, '--prefix', folder, '--no-audit', '--no-fund', '--loglevel=error'], {
    stdio: ['ignore', 2, 2],
  })
  const [code] = await once(child, 'close').catch((err: unknown) => {
    throw new UsageError(`cannot run npm: ${errorText(err)}`)
  })
  if (code !== 0) throw new UsageError(`npm exited with code ${code}`)
}

/** Installs a plugin, and uninstalls it again if it cannot be loaded. Throws UsageError. */
export async function install(program: Program, host: PluginHost, wanted: string): Promise<void> {
  const { folder } = host
  mkdirSync(folder, { recursive: true })
  const file = join(folder, 'package.json')
  if (!existsSync(file)) writeFileSync(file, '{\n  "private": true\n}\n')
  const before = installed(folder)
  // Tell npm to skip the plugin's `peerDependencies`: this program provides them, and they are not in a registry. A
  // plugin given as a directory is copied rather than linked.
  const spec = existsSync(wanted) ? resolve(wanted) : wanted
  await npm(folder, ['install', '--legacy-peer-deps', '--install-links', '--save-exact', spec])
  const isNew = ([name, version]: readonly [string, string]) => before[name] !== version
  const [name = wanted] = Object.entries(installed(folder)).filter(isNew).flat()
  const { plugins = [], failures = [] } = (await pluginsOf(program, host)) ?? {}
  const failure = failures.find((each) => each.name === name)
  if (failure !== undefined) {
    await npm(folder, ['uninstall', name])
    throw new UsageError(`${name} is not a usable plugin: ${failure.why}`)
  }
  process.stderr.write(`installed ${name}: ${wordsOf(plugins.find((each) => each.name === name)?.ids ?? [])}\n`)
}

/** Throws UsageError if the plugin is not installed. */
export async function uninstall({ folder }: PluginHost, name: string): Promise<void> {
  if (!Object.hasOwn(installed(folder), name)) throw new UsageError(`${name} is not installed; see \`plugins ls\``)
  await npm(folder, ['uninstall', name])
}
