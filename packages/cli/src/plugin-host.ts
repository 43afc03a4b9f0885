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
  /** The folder in which npm installs the plugins. */
  readonly folder: string
  /** A module that plugins can import. It has parts of the program, such as its base command. */
  readonly api: { readonly name: string; readonly exports: Readonly<Record<string, unknown>> }
}

/** The home folder, as in Go. If HOME is empty, Node's `homedir` would give the working directory. */
export const homeFolder = (env: Readonly<Record<string, string | undefined>>): string => env.HOME || userInfo().homedir

/** The folder for the plugins of a program: `PROGRAM_DATA_DIR`, or a folder in the user's data folder. */
export const pluginFolder = (program: string, env: Readonly<Record<string, string | undefined>>): string =>
  env[`${program.toUpperCase().replaceAll('-', '_')}_DATA_DIR`] ||
  join(env.XDG_DATA_HOME || join(homeFolder(env), '.local/share'), program)

/** A program whose commands can be run. */
export interface Program extends ProgramHelp {
  readonly commands: Readonly<Record<string, CommandHelp & (CommandClass | PluginCommand)>>
  /** The configuration that oclif gives to the commands and hooks of plugins. Missing without plugins. */
  readonly config?: LoadedPlugins['config']
}

/** Commands as users type them. */
export const wordsOf = (ids: readonly string[]): string => ids.map((id) => id.replaceAll(':', ' ')).join(', ')

/** Loads the plugins of a program. Undefined if none is installed: oclif is not loaded then. */
export async function pluginsOf(
  { name, version }: Pick<Program, 'name' | 'version'>,
  host: PluginHost,
): Promise<LoadedPlugins | undefined> {
  const names = Object.keys(installed(host.folder))
  if (names.length === 0) return undefined
  const { loadPlugins } = await import('./plugins.ts')
  return loadPlugins(host, names, { name, version, oclif: { bin: name } })
}

/** Adds the commands of plugins to a program, but does not replace its own. `warn` gets the errors of plugins that fail. */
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
    // The commands of the program override those of plugins, and come first in the help.
    commands: { ...program.commands, ...commands, ...program.commands },
    topics: { ...topics, ...program.topics },
    config,
  }
}

/** Finds the command in a command line. `extend` adds the commands of plugins. Throws FlagError, UnknownCommand. */
export async function readProgramLine(
  words: readonly string[],
  _program: Program,
  extend: () => Promise<Program>,
): Promise<{ asked: Invocation; program: Program }> {
  const program = await extend()
  const asked = readCommandLine(words, { commands: Object.keys(program.commands), globals: program.globals })
  return { asked, program }
}
