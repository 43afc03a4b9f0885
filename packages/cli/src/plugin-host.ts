import { userInfo } from 'node:os'
import { join } from 'node:path'
import { errorText } from '@cluster/interface'
import { type Invocation, readCommandLine } from './command-line.ts'
import type { CommandHelp, ProgramHelp } from './help.ts'
import { installed } from './installed.ts'
import type { LoadedPlugins, PluginCommand } from './plugins.ts'
import type { CommandClass } from './run-command.ts'

/** What a program offers its plugins. */
export interface PluginHost {
  /** The directory in which npm installs the plugins. */
  readonly folder: string
  /** A module through which plugins can import parts of the program, such as its base class for commands. */
  readonly api: { readonly name: string; readonly exports: Readonly<Record<string, unknown>> }
}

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

/** A program whose commands can be run. */
export interface Program extends ProgramHelp {
  readonly commands: Readonly<Record<string, CommandHelp & (CommandClass | PluginCommand)>>
  /** The oclif configuration passed to plugin commands and hooks. Unset if there are no plugins. */
  readonly config?: LoadedPlugins['config']
}

/** Formats command ids as users type them. */
export const wordsOf = (ids: readonly string[]): string => ids.map((id) => id.replaceAll(':', ' ')).join(', ')

/** Loads a program's plugins. Returns undefined, without loading oclif, if none are installed. */
export async function pluginsOf(
  { name, version }: Pick<Program, 'name' | 'version'>,
  host: PluginHost,
): Promise<LoadedPlugins | undefined> {
  const names = Object.keys(installed(host.folder))
  if (names.length === 0) return undefined
  const { loadPlugins } = await import('./plugins.ts')
  return loadPlugins(host, names, { name, version, oclif: { bin: name } })
}

/**
 * Adds the commands of the installed plugins to a program. A plugin's command never overrides a built-in command.
 * `warn` is called for each plugin that fails to load.
 */
export async function withPlugins<P extends Program>(
  program: P,
  host: PluginHost,
  warn: (text: string) => void,
): Promise<Program> {
  const loaded = await pluginsOf(program, host).catch((err: unknown) => {
    warn(`the plugins cannot be loaded: ${errorText(err)}`)
  })
  if (loaded === undefined) return program
  const { failures, commands, topics, config } = loaded
  for (const { name, why } of failures) warn(`the plugin ${name} cannot be loaded: ${why}`)
  return {
    ...program,
    // If two commands have the same name, the built-in one wins over the plugin's. Built-in commands are also listed
    // first in the help.
    commands: { ...program.commands, ...commands, ...program.commands },
    topics: { ...topics, ...program.topics },
    config,
  }
}

/** Finds the command in a command line. `extend` adds the plugin commands. Throws FlagError, UnknownCommand. */
export async function readProgramLine(
  words: readonly string[],
  _program: Program,
  extend: () => Promise<Program>,
): Promise<{ asked: Invocation; program: Program }> {
  const program = await extend()
  const asked = readCommandLine(words, { commands: Object.keys(program.commands), globals: program.globals })
  return { asked, program }
}
