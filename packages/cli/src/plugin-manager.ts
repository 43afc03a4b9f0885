import { existsSync, realpathSync, rmSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { errorText } from '@cluster/interface'
import { makeFolder } from '@cluster/runtime/files'
import { configureOtherClients } from '@cluster/runtime/http'
import type { Config } from '@oclif/core/config'
import { type InstalledPlugin, installed, registerAll } from './installed.ts'
import { commandsOf, loadPlugin, registerApi } from './plugins.ts'
import type { PluginHost } from './program.ts'
import { copyPackages, withRollback } from './rollback.ts'
import { UsageError } from './usage-error.ts'

export type Action = 'install' | 'link' | 'update' | 'uninstall' | 'inspect'

/**
 * Runs a command of `@oclif/plugin-plugins`, and adds what it lacks: it neither checks that a new version loads, nor
 * keeps the old one if npm fails. Throws UsageError.
 */
export async function managePlugins(
  config: Config,
  host: PluginHost,
  action: Action,
  words: readonly string[],
): Promise<void> {
  const { commands, ModuleLoader } = await import('./oclif-plugins.ts')
  await makeFolder(host.folder, 0o777)
  const folder = realpathSync(host.folder)
  process.env[config.scopedEnvVarKey('DATA_DIR')] = folder
  configureOtherClients()
  if (action !== 'link') {
    // Skip `peerDependencies`, which the program provides. Copy a directory instead of linking it.
    Object.assign(process.env, { npm_config_legacy_peer_deps: 'true', npm_config_install_links: 'true' })
  }
  const command: { run(argv: string[], config: Config): Promise<unknown> } = commands[`plugins:${action}`]
  const run = (argv: readonly string[]) =>
    command.run([...argv], config).catch((err: unknown) => {
      const fix = errorText(err) === 'not found: npm' ? '. Fix: install npm, which manages the plugins' : ''
      throw new UsageError(`${errorText(err)}${fix}`, { cause: err })
    })
  if (action === 'inspect') return void (await run(words))

  registerApi(host.api)
  await withRollback(folder, async (temporary) => {
    registerAll(folder)
    const before = installed(folder).map((plugin) => fingerprint(folder, plugin))
    await run(action === 'install' ? words.map((word) => specOf(folder, word)) : words)
    // Among several plugins from directories or URLs, oclif may register the wrong one.
    registerAll(folder)
    const changed = installed(folder).filter((plugin) => !before.includes(fingerprint(folder, plugin)))
    if (changed.length === 0 || action === 'uninstall') return
    // Load a copy, because Node and oclif have cached the old version under the real path.
    await copyPackages(folder, temporary)
    const lines: string[] = []
    for (const each of changed) {
      try {
        const plugin = await loadPlugin(temporary, each, { ignoreManifest: true })
        for (const { target } of Object.values(plugin.hooks).flat())
          await ModuleLoader.load(plugin, join(plugin.root, target))
        lines.push(`${each.link === undefined ? 'installed' : 'linked'} ${each.name}: ${commandsOf(plugin)}\n`)
      } catch (err) {
        const why = errorText(err).replaceAll(temporary, folder)
        throw new UsageError(`${each.name} is not a usable plugin, so nothing was changed: ${why}`, { cause: err })
      }
    }
    process.stderr.write(lines.join(''))
  })
}

/** Returns a text that changes whenever a plugin is replaced, even by the same version. */
function fingerprint(folder: string, { name, link }: InstalledPlugin): string {
  const stats = statSync(join(folder, 'node_modules', name, 'package.json'), { throwIfNoEntry: false })
  return `${name} ${link ?? stats?.ctimeMs}`
}

/**
 * Turns a path into a `file:` URL, since oclif would take it for a GitHub repository. Also removes the copy that was
 * installed from that path, since npm would keep it although the source has changed.
 */
function specOf(folder: string, word: string): string {
  const path = word.replace(/^file:(\/\/)?/, '')
  if (!existsSync(path)) return word
  const source = realpathSync(path)
  for (const { name, spec } of installed(folder)) {
    if (spec?.startsWith('file:') && resolve(folder, spec.slice('file:'.length)) === source)
      rmSync(join(folder, 'node_modules', name), { recursive: true, force: true })
  }
  return `file:${source}`
}
