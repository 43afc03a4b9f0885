import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { errorText } from '@cluster/interface'
import type { Command } from '@oclif/core/command'
import { Config, Plugin } from '@oclif/core/config'
import { CommandHelp, HelpFormatter } from '@oclif/core/help'
import { toConfiguredId } from '@oclif/core/util/ids'
import type { PluginHost } from './plugin-host.ts'
import type { CommandClass, ProgramPackage } from './run-command.ts'

/**
 * Loads plugins through oclif, so that all its documented features work: hooks, topics, aliases, manifests and any
 * module format. The programs bundle this module as a separate file.
 */

/** A plugin command. Its help is available without loading its code. */
export interface PluginCommand {
  readonly summary: string
  readonly hidden: boolean
  readonly args: Command.Loadable['args']
  readonly flags: Command.Loadable['flags']
  load(): Promise<CommandClass>
  /** The help as oclif prints it. */
  help(): string
}

export interface LoadedPlugins {
  readonly plugins: readonly { readonly name: string; readonly version: string; readonly ids: readonly string[] }[]
  /** The plugins that could not be loaded. */
  readonly failures: readonly { readonly name: string; readonly why: string }[]
  /** The commands by id. An id is the words of the command, separated by colons. */
  readonly commands: Readonly<Record<string, PluginCommand>>
  /** Descriptions of command groups. */
  readonly topics: Readonly<Record<string, string>>
  /** The configuration that oclif passes to commands and hooks. */
  readonly config: Config
}

/** Maximum width of a help line. */
const WIDTH = 110

const registered = new Set<string>()

/** Registers the program's API as a virtual module for plugins. It shadows any installed package of the same name. */
const registerApi = ({ name, exports }: PluginHost['api']): void => {
  if (registered.has(name)) return
  registered.add(name)
  const address = `cluster-plugin:${name}`
  const key = `Symbol.for(${JSON.stringify(address)})`
  Reflect.set(globalThis, Symbol.for(address), exports)
  const source = `const api = globalThis[${key}]; export const { ${Object.keys(exports).join(', ')} } = api`
  registerHooks({
    resolve: (specifier, context, next) =>
      specifier === name ? { url: address, format: 'module', shortCircuit: true } : next(specifier, context),
    load: (url, context, next) =>
      url === address ? { format: 'module', source, shortCircuit: true } : next(url, context),
  })
}

async function loadPlugin(folder: string, name: string): Promise<Plugin> {
  const plugin = new Plugin({
    name,
    root: join(folder, 'node_modules', name),
    type: 'user',
    errorOnManifestCreate: true,
  })
  await plugin.load()
  if (plugin.commands.length === 0 && Object.keys(plugin.hooks).length === 0)
    throw new Error('`oclif` in its package.json declares neither commands nor hooks')
  return plugin
}

/** Loads a program's plugins by name. A plugin that fails does not prevent the others from loading. */
export async function loadPlugins(
  { folder, api }: PluginHost,
  names: readonly string[],
  { name, version, oclif }: ProgramPackage,
): Promise<LoadedPlugins> {
  registerApi(api)
  const pjson = { name, version, oclif: { ...oclif, plugins: [], topicSeparator: ' ' as const } }
  const root = new Plugin({ isRoot: true, pjson, root: folder })
  await root.load()
  const loaded = await Promise.allSettled(names.map((each) => loadPlugin(folder, each)))
  const plugins = loaded.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
  const config = await Config.load({
    root: folder,
    pjson,
    plugins: new Map([root, ...plugins].map((plugin) => [plugin.name, plugin])),
  })
  const { render } = new HelpFormatter(config)
  return {
    plugins: plugins.map((plugin) => ({
      name: plugin.name,
      version: plugin.version,
      ids: plugin.commands.map(({ id }) => id),
    })),
    failures: loaded.flatMap((each, i) =>
      each.status === 'rejected' ? [{ name: names[i] ?? '', why: errorText(each.reason) }] : [],
    ),
    commands: Object.fromEntries(config.commands.map((command) => [command.id, commandOf(command, config)])),
    topics: Object.fromEntries(config.topics.map(({ name: topic, description = '' }) => [topic, render(description)])),
    config,
  }
}

function commandOf(command: Command.Loadable, config: Config): PluginCommand {
  const { id, description = '', hidden, args, flags } = command
  const shown = { ...command, id: toConfiguredId(id, config) }
  const help = new CommandHelp(shown, config, { maxWidth: WIDTH, stripAnsi: !process.stdout.isTTY })
  const [summary = ''] = help.render(command.summary ?? description).split('\n', 1)
  return { summary, hidden, args, flags, load: () => command.load(), help: () => `${summary}\n\n${help.generate()}\n` }
}
