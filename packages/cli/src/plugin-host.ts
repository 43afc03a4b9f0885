import { userInfo } from 'node:os'
import { join } from 'node:path'
import { errorText } from '@cluster/interface'
import { type Invocation, readCommandLine } from './command-line.ts'
import { installed } from './installed.ts'
import { loadPlugins } from './plugins.ts'
import type { PluginHost, Program } from './program.ts'
import { UnknownCommand } from './usage-error.ts'

/**
 * Returns the user's home directory. An empty HOME counts as unset, as in Go. Node's `homedir` would return the empty
 * string, which resolves to the working directory.
 */
export const homeFolder = (env: Readonly<Record<string, string | undefined>>): string => env.HOME || userInfo().homedir

/**
 * Returns a program's plugin directory: the value of its `<PROGRAM_NAME>_DATA_DIR` environment variable, or else a
 * subdirectory of the user's XDG data directory.
 */
export const pluginFolder = (program: string, env: Readonly<Record<string, string | undefined>>): string =>
  env[`${program.toUpperCase().replaceAll('-', '_')}_DATA_DIR`] ||
  join(env.XDG_DATA_HOME || join(homeFolder(env), '.local/share'), program)

/**
 * Adds the commands of the installed plugins to a program. A plugin's command never overrides a built-in command. A
 * plugin that fails to load is skipped with a warning, which goes to `warn` unless oclif has printed it.
 */
export async function withPlugins<P extends Program>(
  program: P,
  host: PluginHost,
  warn: (text: string) => void,
): Promise<Program> {
  try {
    const plugins = program.config === undefined ? installed(host.folder) : []
    return plugins.length === 0 ? program : await loadPlugins(program, host, plugins, warn)
  } catch (err) {
    warn(`the plugins cannot be loaded: ${errorText(err)}`)
    return program
  }
}

/**
 * Finds the command in a command line. `extend` adds the plugin commands. Throws FlagError. Throws UnknownCommand,
 * unless a plugin has a `command_not_found` hook, which `dispatch` then calls.
 */
export async function readProgramLine(
  words: readonly string[],
  builtIn: Program,
  extend: () => Promise<Program>,
): Promise<{ asked: Invocation; program: Program }> {
  const program = await extend()
  try {
    // In oclif, a command with subcommands may take arguments, and plugins rely on that.
    const topics = Object.keys(builtIn.topics).filter((topic) => topic in builtIn.commands)
    const asked = readCommandLine(words, { commands: Object.keys(program.commands), globals: program.globals, topics })
    // Run the `plugins` commands without hooks, so that a plugin whose hook fails can be replaced or removed.
    const managesPlugins = asked.type === 'command' && asked.id.startsWith('plugins:') && asked.id in builtIn.commands
    if (managesPlugins) for (const plugin of program.config?.getPluginsList() ?? []) plugin.hooks = {}
    return { asked, program }
  } catch (err) {
    const hasHook = program.config?.getPluginsList().some(({ hooks }) => 'command_not_found' in hooks)
    if (!(err instanceof UnknownCommand) || !hasHook) throw err
    const id = err.command.replaceAll(' ', ':')
    return { asked: { type: 'command', id, words: words.slice(words.indexOf(err.word) + 1) }, program }
  }
}
