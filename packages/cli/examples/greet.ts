import {
  Args,
  FlagError,
  Flags,
  GoCommand,
  HelpRequested,
  helpText,
  type ProgramHelp,
  readCommandLine,
  runCommand,
} from '@cluster/cli'

abstract class Base extends GoCommand {
  static override baseFlags = { loud: Flags.boolean({ char: 'l', description: 'say it loudly' }) }
}

class Greet extends Base {
  static override summary = 'Prints a greeting'
  static override argsUsage = '<name>'
  static override args = { name: Args.string() }
  static override flags = { times: Flags.integer({ aliases: ['tm'], default: 1, description: 'how often' }) }

  async run(): Promise<string> {
    const { args, flags } = await this.parse(Greet)
    const greeting = `hello ${args.name ?? 'world'}\n`.repeat(flags.times)
    return flags.loud ? greeting.toUpperCase() : greeting
  }
}

const program: ProgramHelp = {
  name: 'greeter',
  title: 'says hello',
  version: '1.0.0',
  about: 'It greets.',
  topics: {},
  commands: { greet: Greet },
  globals: Base.baseFlags,
}
const pjson = { name: 'greeter', version: '1.0.0', oclif: { bin: 'greeter' } }

/** Returns the output of a command line. */
export async function main(words: readonly string[]): Promise<string> {
  const invocation = readCommandLine(words, { commands: Object.keys(program.commands), globals: program.globals })
  if (invocation.type === 'version') return `${program.version}\n`
  if (invocation.type === 'help') return helpText(program, invocation.topic)
  try {
    return String(await runCommand(Greet, invocation.words, pjson))
  } catch (err) {
    if (err instanceof FlagError) return `Incorrect Usage: ${err.message}\n`
    if (err instanceof HelpRequested) return helpText(program, invocation.id)
    throw err
  }
}
