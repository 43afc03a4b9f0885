import type { Interfaces } from '@oclif/core'
import { Command } from '@oclif/core/command'
import { parse } from '@oclif/core/parser'
import { type Program, programOf } from './program.ts'
import { asFlagError, readGoSyntax, translate } from './translate.ts'

type FlagDefinitions = Readonly<Record<string, Interfaces.Flag<unknown>>>

/** An oclif command that accepts the flag syntax of Go's flag package, with the same errors (docs/internals/go/cli.md#flags). */
export abstract class GoCommand extends Command {
  /** How the help text shows the command's arguments, such as `<CID|Path>`. By default it shows the argument names. */
  static argsUsage?: string
  /** As in Go, a command accepts more arguments than it declares. One that changes something and would ignore them sets this. */
  static override strict = false

  /** The program to which the command belongs. */
  protected get program(): Program {
    const program = programOf(this.config)
    if (program === undefined) throw new Error('this command was run without a program')
    return program
  }

  /** Whether a flag is on the command line, as opposed to coming from its default or an environment variable. */
  protected isGiven(flag: string): boolean {
    return readGoSyntax(this.argv, this.ctor).given.some(({ name }) => name === flag)
  }

  /**
   * Translates the arguments from Go's syntax, and parses them with oclif. If a command flag and a global flag share a
   * short name, the command's flag wins. Throws FlagError, HelpRequested.
   */
  protected override async parse<
    F extends Interfaces.OutputFlags<FlagDefinitions>,
    B extends Interfaces.OutputFlags<FlagDefinitions>,
    A extends Interfaces.OutputArgs<Interfaces.ArgInput>,
  >(
    options?: Interfaces.Input<F, B, A>,
    words: readonly string[] = this.argv,
  ): Promise<Interfaces.ParserOutput<F, B, A>> {
    const command = options ?? this.ctor
    const { strict = this.ctor.strict, constraints } = command
    const { flags: own, baseFlags, enableJsonFlag, args: declared } = command
    const { argv, flags, args, extra } = translate(words, {
      flags: own,
      baseFlags,
      enableJsonFlag,
      args: declared,
      strict,
    })
    const result = await parse(argv, { flags, args, strict, context: this, ...(constraints && { constraints }) }).catch(
      (err: unknown) => {
        throw asFlagError(err)
      },
    )
    this.warnIfFlagDeprecated(result.flags)
    this.parsed = true
    // oclif omits absent flags. As in Go, give them their zero values, except that `allowNo` flags have three states.
    for (const [name, flag] of Object.entries(flags)) {
      if (flag.type === 'boolean' && !flag.allowNo) result.flags[name] ??= false
      if (flag.type === 'option' && flag.multiple) result.flags[name] ??= []
    }
    // The translated declarations have the types of the original ones, but TypeScript cannot infer that.
    return { ...result, argv: [...result.argv, ...extra] } as Interfaces.ParserOutput<F, B, A>
  }
}
