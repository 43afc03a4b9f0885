import type { Interfaces } from '@oclif/core'
import * as Args from '@oclif/core/args'
import { GoCommand } from './go-command.ts'
import type { CommandHelp } from './help.ts'
import { type PluginHost, pluginsOf, wordsOf } from './plugin-host.ts'
import type { CommandClass } from './run-command.ts'
import { UsageError } from './usage-error.ts'

/**
 * Creates a program's `plugins ls`, `plugins install` and `plugins uninstall` commands. `baseFlags` are the flags
 * shared by all its commands.
 */
export function pluginCommands(
  host: () => PluginHost,
  baseFlags: Interfaces.FlagInput,
): Readonly<Record<`plugins:${'ls' | 'install' | 'uninstall'}`, CommandClass & CommandHelp>> {
  class PluginsLs extends GoCommand {
    static override summary = 'List the installed plugins and their commands'
    static override baseFlags = baseFlags

    async run(): Promise<void> {
      await this.parse(PluginsLs)
      const { plugins = [], failures = [] } = (await pluginsOf(this.program, host())) ?? {}
      for (const { name, version, ids } of plugins) process.stdout.write(`${name} ${version}: ${wordsOf(ids)}\n`)
      for (const { name, why } of failures) process.stdout.write(`${name}: cannot be loaded: ${why}\n`)
    }
  }

  class PluginsInstall extends GoCommand {
    static override summary = 'Install a plugin from the npm registry, a tarball or a directory'
    static override description = `
A plugin is a package of oclif commands. Its code runs with
your permissions, so only install plugins that you trust.`
    static override argsUsage = '<package>'
    static override args = { package: Args.string() }
    static override baseFlags = baseFlags

    async run(): Promise<void> {
      const { args } = await this.parse(PluginsInstall)
      const wanted = args.package
      if (wanted === undefined) throw new UsageError('specify a package, a tarball or a directory')
      const { install } = await import('./npm.ts')
      await install(this.program, host(), wanted)
    }
  }

  class PluginsUninstall extends GoCommand {
    static override summary = 'Remove a plugin'
    static override argsUsage = '<package>'
    static override args = { package: Args.string() }
    static override baseFlags = baseFlags

    async run(): Promise<void> {
      const { args } = await this.parse(PluginsUninstall)
      if (args.package === undefined) throw new UsageError('specify a plugin name from `plugins ls`')
      const { uninstall } = await import('./npm.ts')
      await uninstall(host(), args.package)
    }
  }

  return { 'plugins:ls': PluginsLs, 'plugins:install': PluginsInstall, 'plugins:uninstall': PluginsUninstall }
}

/** The description of the `plugins` group in the help. */
export const PLUGINS_TOPIC = { plugins: 'Manage plugins' } as const
