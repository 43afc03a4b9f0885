import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { errorText } from '@cluster/interface'
import { installed } from './installed.ts'
import { type PluginHost, type Program, pluginsOf, wordsOf } from './plugin-host.ts'
import { UsageError } from './usage-error.ts'

/** Runs npm in the folder of the plugins. Its output goes to stderr. */
async function npm(folder: string, words: readonly string[]): Promise<void> {
  const child = spawn('npm', [...words, '--prefix', folder, '--no-audit', '--no-fund', '--loglevel=error'], {
    stdio: ['ignore', 2, 2],
  })
  const [code] = await once(child, 'close').catch((err: unknown) => {
    throw new UsageError(`npm cannot be run: ${errorText(err)}`)
  })
  if (code !== 0) throw new UsageError(`npm ended with ${code}`)
}

/** Installs a plugin. If it has no commands, removes it again. Throws UsageError. */
export async function install(program: Program, host: PluginHost, wanted: string): Promise<void> {
  const { folder } = host
  mkdirSync(folder, { recursive: true })
  const file = join(folder, 'package.json')
  if (!existsSync(file)) writeFileSync(file, '{\n  "private": true\n}\n')
  const before = installed(folder)
  // Peer dependencies of a plugin are parts of this program, which are not in a registry, so that they must not be
  // installed. If the plugin is a folder, it is copied and not linked.
  const spec = existsSync(wanted) ? resolve(wanted) : wanted
  await npm(folder, ['install', '--legacy-peer-deps', '--install-links', '--save-exact', spec])
  const isNew = ([name, version]: readonly [string, string]) => before[name] !== version
  const [name = wanted] = Object.entries(installed(folder)).filter(isNew).flat()
  const { plugins = [], failures = [] } = (await pluginsOf(program, host)) ?? {}
  const failure = failures.find((each) => each.name === name)
  if (failure !== undefined) {
    await npm(folder, ['uninstall', name])
    throw new UsageError(`${name} is no plugin that can be used: ${failure.why}`)
  }
  process.stderr.write(`installed ${name}: ${wordsOf(plugins.find((each) => each.name === name)?.ids ?? [])}\n`)
}

/** Throws UsageError if the plugin is not installed. */
export async function uninstall({ folder }: PluginHost, name: string): Promise<void> {
  if (!Object.hasOwn(installed(folder), name)) throw new UsageError(`${name} is not installed; see \`plugins ls\``)
  await npm(folder, ['uninstall', name])
}
