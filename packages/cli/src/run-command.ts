import { run } from '@oclif/core/run'
import { GoCommand } from './go-command.ts'
import { flagWord } from './go-flags.ts'
import { helpText } from './help.ts'
import { helpWidth } from './layout.ts'
import { type CommandClass, classOf, loadOptions, type PluginCommand, type Program, ProgramPlugin } from './program.ts'
import { readGoSyntax } from './translate.ts'
import { HelpRequested, PluginExit } from './usage-error.ts'

/** The required fields of package.json. */
export interface ProgramPackage {
  name: string
  version: string
  oclif: { bin: string }
}

/**
 * Lets oclif run one of a program's commands, with the hooks of its plugins. Returns the command's result, and rethrows
 * its errors. Throws HelpRequested, PluginExit.
 */
export async function dispatch(program: Program, id: string, words: readonly string[]): Promise<unknown> {
  const command = program.commands[id]
  const argv = command === undefined ? words : withoutHelp(await classOf(command), words)
  const options = program.config ?? (await loadOptions(new ProgramPlugin(program, import.meta.dirname)))
  // oclif's commands report some failures only through `process.exitCode`, for example with `--json`.
  const { exitCode } = process
  process.exitCode = undefined
  try {
    const result = await run([id, ...argv], options)
    if (process.exitCode) throw new PluginExit(Number(process.exitCode), '')
    return result
  } catch (err) {
    throw exitOf(err) ?? err
  } finally {
    process.exitCode = exitCode
  }
}

/** Like `dispatch`, for a command class. Without `program`, the command forms a program of its own. */
export function runCommand(
  command: CommandClass | PluginCommand,
  words: readonly string[],
  { version, oclif }: ProgramPackage,
  program?: Program,
): Promise<unknown> {
  const id = Object.keys(program?.commands ?? {}).find((each) => program?.commands[each] === command)
  if (program !== undefined && id !== undefined) return dispatch(program, id, words)
  const name = ('id' in command && command.id) || 'command'
  const texts = { name: oclif.bin, version, title: '', about: '', topics: {}, globals: {} }
  return dispatch({ ...texts, commands: { [name]: command } }, name, words)
}

/**
 * Throws HelpRequested if the arguments ask for help, so that the program prints it in its own layout. Otherwise
 * returns arguments in which oclif finds no such request either.
 */
function withoutHelp(Class: CommandClass, words: readonly string[]): readonly string[] {
  if (!words.includes('--help') && !words.includes('-h')) return words
  if (Class.prototype instanceof GoCommand) {
    const { given, args } = readGoSyntax(words, Class)
    // Here `--help` or `-h` is the value of a flag, or an argument.
    return [...given.map(flagWord), '--', ...args]
  }
  const flags = words.includes('--') ? words.slice(0, words.indexOf('--')) : words
  const ownsH = Object.values({ ...Class.baseFlags, ...Class.flags }).some(({ char }) => char === 'h')
  if (flags.includes('--help') || (flags.includes('-h') && !ownsH)) throw new HelpRequested()
  return words
}

/** Recognizes the error that `this.exit` or `this.error` throws, in any version of oclif. */
function exitOf(err: unknown): PluginExit | undefined {
  if (!(err instanceof Error) || !('oclif' in err) || typeof err.oclif !== 'object' || err.oclif === null)
    return undefined
  const code = 'exit' in err.oclif ? err.oclif.exit : undefined
  const isQuiet = 'code' in err && err.code === 'EEXIT'
  return new PluginExit(typeof code === 'number' ? code : 1, isQuiet ? '' : err.message, { cause: err })
}

/**
 * Returns the help for a command, a topic or the whole program, as wide as the terminal. Plain oclif commands use
 * oclif's layout.
 */
export async function programHelp(program: Program, topic: string | undefined): Promise<string> {
  const command = topic === undefined ? undefined : program.commands[topic]
  if (topic === undefined || command === undefined || !('load' in command)) return helpText(program, topic, helpWidth())
  const Class = await command.load()
  if (!(Class.prototype instanceof GoCommand)) return command.help()
  return helpText({ ...program, commands: { ...program.commands, [topic]: Class } }, topic, helpWidth())
}
