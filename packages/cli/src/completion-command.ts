import type { Interfaces } from '@oclif/core'
import * as Args from '@oclif/core/args'
import { completionScript, SHELLS } from './completion.ts'
import { GoCommand } from './go-command.ts'
import type { CommandHelp } from './help.ts'
import { withPlugins } from './plugin-host.ts'
import type { CommandClass, PluginHost } from './program.ts'
import { UsageError } from './usage-error.ts'

/**
 * Creates a program's `completion` command. `host` is undefined if the program has no plugins. `baseFlags` are the flags
 * shared by all its commands.
 */
export function completionCommand(
  name: string,
  host: (() => PluginHost) | undefined,
  baseFlags: Interfaces.FlagInput,
): CommandClass & CommandHelp {
  return class Completion extends GoCommand {
    static override summary = 'Print a shell completion script'
    static override description = `
bash, in ~/.bashrc:  source <(${name} completion bash)
zsh, in ~/.zshrc:    source <(${name} completion zsh)
fish:                ${name} completion fish > ~/.config/fish/completions/${name}.fish

${host ? 'Regenerate the script after installing a plugin.' : ''}`
    static override argsUsage = `<${SHELLS.join('|')}>`
    static argValues = SHELLS
    static override args = { shell: Args.string() }
    static override baseFlags = baseFlags

    async run(): Promise<void> {
      const { args } = await this.parse(Completion)
      const shell = SHELLS.find((each) => each === args.shell)
      if (shell === undefined) throw new UsageError(`specify a shell: ${SHELLS.join(', ')}`)
      const warn = (text: string) => process.stderr.write(`${text}\n`)
      const program = host ? await withPlugins(this.program, host(), warn) : this.program
      process.stdout.write(completionScript(shell, program))
    }
  }
}
