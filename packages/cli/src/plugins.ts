import { registerHooks } from 'node:module'
import { join, resolve } from 'node:path'
import { errorText } from '@cluster/interface'
import { configureOtherClients } from '@cluster/runtime/http'
import type { Command } from '@oclif/core/command'
import { Config, Plugin } from '@oclif/core/config'
import { CommandHelp, HelpFormatter } from '@oclif/core/help'
import { toConfiguredId } from '@oclif/core/util/ids'
import type { InstalledPlugin } from './installed.ts'
import { helpWidth } from './layout.ts'
import { loadOptions, type PluginCommand, type PluginHost, type Program, ProgramPlugin } from './program.ts'

/**
 * Every project of `oclif generate` includes these plugins. The program has its own `help`, and its own `plugins`
 * commands, whose rollback theirs would bypass.
 */
const BUILT_IN = ['@oclif/plugin-help', '@oclif/plugin-plugins']

const registered = new Set<string>()

/** Registers the program's API as a virtual module for plugins. It shadows any installed package of the same name. */
export function registerApi({ name, exports }: PluginHost['api']): void {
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

/** Loads one plugin. Unlike oclif's loader, which only warns, this throws if the plugin is unusable. */
export async function loadPlugin(
  folder: string,
  { name, link }: InstalledPlugin,
  { ignoreManifest = false } = {},
): Promise<Plugin> {
  const place =
    link === undefined ? { type: 'user', root: join(folder, 'node_modules', name) } : { type: 'link', root: link }
  const plugin = new Plugin({ name, ...place, ignoreManifest, errorOnManifestCreate: true })
  await plugin.load()
  if (plugin.commands.length === 0 && Object.keys(plugin.hooks).length === 0)
    throw new Error('`oclif` in its package.json declares neither commands nor hooks, or they have not been built')
  return plugin
}

/** Formats a plugin's commands as users type them. */
export const commandsOf = ({ commands }: Plugin): string => commands.map(({ id }) => id.replaceAll(':', ' ')).join(', ')

/** Returns the program with its plugins. A plugin that fails does not prevent the others from loading. */
export async function loadPlugins(
  program: Program,
  host: PluginHost,
  plugins: readonly InstalledPlugin[],
  warn: (text: string) => void,
): Promise<Program> {
  registerApi(host.api)
  const folder = resolve(host.folder)
  // oclif loads the plugins in its own list, below.
  const unregistered: Plugin[] = []
  for (const plugin of plugins.filter(({ isRegistered }) => !isRegistered)) {
    await loadPlugin(folder, plugin).then(
      (loaded) => unregistered.push(loaded),
      (err: unknown) => warn(`the plugin ${plugin.name} cannot be loaded: ${errorText(err)}`),
    )
  }
  const root = new ProgramPlugin(program, folder)
  const all = await Config.load(await loadOptions(root, unregistered))
  all.dataDir = folder
  await all.loadPluginsAndCommands({ force: true })
  for (const name of BUILT_IN) all.plugins.delete(name)
  const config = await Config.load(all)

  const { render } = new HelpFormatter(config)
  const added = config.commands.filter(({ id }) => !Object.hasOwn(program.commands, id))
  const topics = config.topics.map(({ name, description = '' }) => [name, render(description)])
  root.program = {
    ...program,
    commands: { ...program.commands, ...Object.fromEntries(added.map((each) => [each.id, commandOf(each, config)])) },
    topics: { ...Object.fromEntries(topics), ...program.topics },
    config,
  }
  return root.program
}

function commandOf(command: Command.Loadable, config: Config): PluginCommand {
  const { id, description = '', hidden, args, flags } = command
  const shown = { ...command, id: toConfiguredId(id, config) }
  const help = new CommandHelp(shown, config, { maxWidth: helpWidth(), stripAnsi: !process.stdout.isTTY })
  const [summary = ''] = help.render(command.summary ?? description).split('\n', 1)
  const load = () => {
    // Only now, because reading the certificate authorities would slow down every command.
    configureOtherClients()
    return command.load()
  }
  return { summary, hidden, args, flags, load, help: () => `${summary}\n\n${help.generate()}\n` }
}
