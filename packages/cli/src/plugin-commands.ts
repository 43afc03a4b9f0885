import { errorText } from '@cluster/interface'
import type { Interfaces } from '@oclif/core'
import * as Flags from '@oclif/core/flags'
import { GoCommand } from './go-command.ts'
import type { CommandHelp } from './help.ts'
import { installed } from './installed.ts'
import { type Action, managePlugins } from './plugin-manager.ts'
import { commandsOf, loadPlugin, registerApi } from './plugins.ts'
import type { CommandClass, PluginHost } from './program.ts'
import { UsageError } from './usage-error.ts'

/**
 * Creates a program's `plugins` commands. `baseFlags` are the flags shared by all its commands. Except for `ls`, they
 * run the commands of `@oclif/plugin-plugins`, which is only loaded then. `isJson` tells from the flags whether `ls`
 * and `inspect` print JSON.
 */
export function pluginCommands(
  host: () => PluginHost,
  baseFlags: Interfaces.FlagInput,
  isJson?: (flags: Record<string, unknown>, isGiven: (flag: string) => boolean) => boolean,
): Readonly<Record<`plugins:${'ls' | Action}`, CommandClass & CommandHelp>> {
  abstract class Base extends GoCommand {
    static override baseFlags = baseFlags

    protected async printsJson(): Promise<boolean> {
      const { flags } = await this.parse()
      return isJson?.(flags, (flag) => this.isGiven(flag)) ?? false
    }

    /** Returns the arguments. Throws UsageError if there are none. */
    protected async required(what: string): Promise<string[]> {
      const { argv } = await this.parse()
      if (argv.length === 0) throw new UsageError(`specify ${what}`)
      return argv.map(String)
    }
  }

  class Ls extends Base {
    static override strict = true
    static override summary = 'List the installed plugins and their commands'

    async run(): Promise<void> {
      const printsJson = await this.printsJson()
      const { folder, api } = host()
      registerApi(api)
      for (const each of installed(folder)) {
        const { name, link } = each
        const linked = link === undefined ? '' : ` (linked to ${link})`
        const { line, ...facts } = await loadPlugin(folder, each).then(
          (plugin) => ({
            line: `${name} ${plugin.version}${linked}: ${commandsOf(plugin)}`,
            version: plugin.version,
            commands: plugin.commands.map(({ id }) => id.replaceAll(':', ' ')),
          }),
          (err: unknown) => ({ line: `${name}${linked}: cannot be loaded: ${errorText(err)}`, error: errorText(err) }),
        )
        process.stdout.write(`${printsJson ? JSON.stringify({ name, link, ...facts }, undefined, 4) : line}\n`)
      }
    }
  }

  class Install extends Base {
    static override summary = 'Install or upgrade a plugin from npm, a git URL, a tarball or a directory'
    static override description = `
A plugin is a package of oclif commands. Its code runs with
your permissions, so only install plugins that you trust.

If the new version cannot be loaded, the installed one stays.`
    static override argsUsage = '<package>'

    async run(): Promise<void> {
      await managePlugins(this.config, host(), 'install', await this.required('a package, a tarball or a directory'))
    }
  }

  class Link extends Base {
    static override summary = 'Run a plugin from its directory, for development'
    static override argsUsage = '[directory]'
    static override flags = {
      install: Flags.boolean({ description: "also install the plugin's dependencies in its directory" }),
    }

    async run(): Promise<void> {
      const { argv, flags } = await this.parse(Link)
      await managePlugins(this.config, host(), 'link', [
        ...argv.map(String),
        flags.install ? '--install' : '--no-install',
      ])
    }
  }

  class Update extends Base {
    static override summary = 'Upgrade all installed plugins'
    static override description = 'If any new version cannot be loaded, all installed versions stay.'
    static override strict = true

    async run(): Promise<void> {
      await this.parse(Update)
      await managePlugins(this.config, host(), 'update', [])
    }
  }

  class Inspect extends Base {
    static override summary = 'Show the location, commands and dependencies of a plugin'
    static override argsUsage = '<package>'

    async run(): Promise<void> {
      const names = await this.required('a plugin name from `plugins ls`')
      await managePlugins(this.config, host(), 'inspect', (await this.printsJson()) ? ['--json', ...names] : names)
    }
  }

  class Uninstall extends Base {
    static override summary = 'Remove an installed or linked plugin'
    static override argsUsage = '<package>'

    async run(): Promise<void> {
      await managePlugins(this.config, host(), 'uninstall', await this.required('a plugin name from `plugins ls`'))
    }
  }

  return {
    'plugins:ls': Ls,
    'plugins:install': Install,
    'plugins:link': Link,
    'plugins:update': Update,
    'plugins:inspect': Inspect,
    'plugins:uninstall': Uninstall,
  }
}

/** The description of the `plugins` group in the help. */
export const PLUGINS_TOPIC = { plugins: 'Manage plugins' } as const
