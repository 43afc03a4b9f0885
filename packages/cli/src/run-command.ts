import type { Command } from '@oclif/core/command'
import { Config } from '@oclif/core/config'
import { GoCommand } from './go-command.ts'
import { helpText } from './help.ts'
import type { Program } from './plugin-host.ts'
import type { PluginCommand } from './plugins.ts'
import { HelpRequested, PluginExit } from './usage-error.ts'

/** A command class: a GoCommand or any other oclif command. */
export type CommandClass = typeof Command

/** The required fields of package.json. */
export interface ProgramPackage {
  name: string
  version: string
  oclif: { bin: string }
}

/** The oclif configuration for a program without plugins. Reads nothing from disk. */
function plainConfig({ name, version, oclif }: ProgramPackage): Config {
  const config = new Config({ root: process.cwd(), pjson: { name, version, oclif } })
  config.bin = oclif.bin
  config.version = version
  return config
}

/** Runs a command with the hooks of the program's plugins. Rethrows the command's errors. */
export async function runCommand(
  command: CommandClass | PluginCommand,
  words: readonly string[],
  pjson: ProgramPackage,
  program?: Program,
): Promise<unknown> {
  const Class = 'load' in command ? await command.load() : command
  const argv = [...words]
  const config = program?.config ?? plainConfig(pjson)
  const run = async () => {
    // `new Class` does not compile: oclif types every command class as its abstract `Command`.
    const instance: unknown = Reflect.construct(Class, [argv, config])
    if (instance instanceof GoCommand) return instance.execute(program)
    // For a plain oclif command, intercept `--help` and `-h`. The help is then printed by the calling program, not by
    // oclif.
    if (argv.some((word) => word === '--help' || word === '-h')) throw new HelpRequested()
    return Reflect.apply(Class.run, Class, [argv, config])
  }
  if (program?.config === undefined) return run()
  const id = Object.keys(program.commands).find((each) => program.commands[each] === command) ?? ''
  return withHooks(program.config, { id, argv, Command: Class }, run)
}

/** Runs plugin hooks around a command, in the same order as oclif. */
async function withHooks(
  config: Config,
  { id, argv, Command: Class }: { id: string; argv: string[]; Command: CommandClass },
  run: () => Promise<unknown>,
): Promise<unknown> {
  let error: Error | undefined
  try {
    await config.runHook('init', { id, argv })
    await config.runHook('prerun', { Command: Class, argv })
    const result = await run()
    await config.runHook('postrun', { Command: Class, argv, result })
    return result
  } catch (err) {
    error = err instanceof Error ? err : new Error(String(err))
    throw exitOf(error) ?? error
  } finally {
    await config.runHook('finally', { id, argv, Command: config.findCommand(id), error })
  }
}

/** Recognizes the error that a plugin's `this.exit` or `this.error` throws, in any version of oclif. */
function exitOf(err: Error): PluginExit | undefined {
  if (!('oclif' in err) || typeof err.oclif !== 'object' || err.oclif === null) return undefined
  const code = 'exit' in err.oclif ? err.oclif.exit : undefined
  const isQuiet = 'code' in err && err.code === 'EEXIT'
  return new PluginExit(typeof code === 'number' ? code : 1, isQuiet ? '' : err.message, { cause: err })
}

/** Returns the help for a command, a command group or the whole program. Plain oclif commands use oclif's layout. */
export async function programHelp(program: Program, topic: string | undefined): Promise<string> {
  const command = topic === undefined ? undefined : program.commands[topic]
  if (topic === undefined || command === undefined || !('load' in command)) return helpText(program, topic)
  const Class = await command.load()
  if (!(Class.prototype instanceof GoCommand)) return command.help()
  return helpText({ ...program, commands: { [topic]: Class } }, topic)
}
