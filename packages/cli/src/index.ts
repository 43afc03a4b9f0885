/**
 * Command lines that behave like those of Go's IPFS Cluster: flags, help, completion, exit codes, plugins.
 *
 * @example
 * ```ts
 * import { Args, Flags, GoCommand, runCommand } from '@cluster/cli'
 *
 * class Greet extends GoCommand {
 *   static args = { name: Args.string() }
 *   static flags = { loud: Flags.boolean({ char: 'l' }) }
 *
 *   async run() {
 *     const { args, flags } = await this.parse(Greet)
 *     return flags.loud ? args.name.toUpperCase() : args.name
 *   }
 * }
 * const program = { name: 'greeter', version: '1.0.0', oclif: { bin: 'greeter' } }
 * console.log(await runCommand(Greet, ['-l', 'ada'], program)) // ADA
 * ```
 */

export { closestMatch } from './closest-match.ts'
export { type Invocation, readCommandLine } from './command-line.ts'
export { completionScript, type Shell } from './completion.ts'
export { completionCommand } from './completion-command.ts'
export { emptyVariablesOf, prepareEnvironment } from './environment.ts'
export { parseGoBool } from './go-bool.ts'
export { GoCommand } from './go-command.ts'
export type { FlagShape, FlagShapes } from './go-flags.ts'
export { type CommandHelp, helpText, type ProgramHelp } from './help.ts'
export { watchOutput } from './lost-output.ts'
export { Args, Flags } from './oclif.ts'
export { PLUGINS_TOPIC, pluginCommands } from './plugin-commands.ts'
export { homeFolder, pluginFolder, readProgramLine, withPlugins } from './plugin-host.ts'
export type { CommandClass, PluginHost, Program } from './program.ts'
export { dispatch, type ProgramPackage, programHelp, runCommand } from './run-command.ts'
export { narrowStdout } from './secret-output.ts'
export { hideSecrets, readSecret, readSecretFile } from './secrets.ts'
export { FlagError, HelpRequested, PluginExit, UnknownCommand, UsageError } from './usage-error.ts'
