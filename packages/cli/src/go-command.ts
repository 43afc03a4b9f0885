import type { Interfaces } from '@oclif/core'
import { Command } from '@oclif/core/command'
import { type FlagNames, flagNames, type GivenFlag, readWords } from './go-flags.ts'
import type { Program } from './plugin-host.ts'
import { FlagError, HelpRequested } from './usage-error.ts'

type FlagDefinition = Interfaces.Flag<unknown>
type FlagDefinitions = Readonly<Record<string, FlagDefinition>>

/** An oclif command that parses flags as Go's flag package does, with the same errors (docs/go/cli.md#flags). */
export abstract class GoCommand extends Command {
  /** How the help text shows the command's arguments, such as `<CID|Path>`. By default it shows the argument names. */
  static argsUsage?: string

  #program: Program | undefined

  /**
   * Runs the command through oclif's lifecycle. Avoids the static `run`, which would first scan the disk for plugins.
   */
  async execute(program?: Program): Promise<unknown> {
    this.#program = program
    let result: unknown
    let failure: Error | undefined
    try {
      await this.init()
      result = await this.run()
    } catch (err) {
      // The cast is safe: oclif's types only allow an `Error` here, but it handles any thrown value.
      failure = err as Error
      await this.catch(failure)
    } finally {
      await this.finally(failure)
    }
    if (result && this.jsonEnabled()) this.logJson(this.toSuccessJson(result))
    return result
  }

  /** The program to which the command belongs. */
  protected get program(): Program {
    if (this.#program === undefined) throw new Error('this command was run without a program')
    return this.#program
  }

  /**
   * Parses the arguments. If a command flag and a global flag share a short name, the command's flag wins. Throws
   * FlagError, HelpRequested.
   */
  protected override async parse<
    F extends Interfaces.OutputFlags<FlagDefinitions>,
    B extends Interfaces.OutputFlags<FlagDefinitions>,
    A extends Interfaces.OutputArgs<Interfaces.ArgInput>,
  >(
    options?: Interfaces.Input<F, B, A>,
    argv: readonly string[] = this.argv,
  ): Promise<Interfaces.ParserOutput<F, B, A>> {
    const { flags = {}, baseFlags = {}, args: expected = {} } = options ?? {}
    const names: FlagNames = flagNames(flags, baseFlags)
    const { given, args } = readWords(argv, names)
    if (given.some(({ name }) => name === 'help')) throw new HelpRequested()
    this.parsed = true
    const result = {
      argv: args,
      args: Object.fromEntries(Object.keys(expected).map((name, index) => [name, args[index]])),
      flags: await this.#values({ ...baseFlags, ...flags }, given),
      metadata: { flags: {} },
      nonExistentFlags: [],
      raw: [],
    }
    // The values come from `flag.parse`, so they have these types, but TypeScript cannot infer that.
    return result as unknown as Interfaces.ParserOutput<F, B, A>
  }

  async #values(definitions: FlagDefinitions, given: readonly GivenFlag[]): Promise<Record<string, unknown>> {
    const values: Record<string, unknown> = {}
    for (const [name, flag] of Object.entries(definitions)) {
      values[name] = await this.#value(
        flag,
        given.filter((each) => each.name === name),
      )
    }
    return values
  }

  /** Resolves a flag's value from its last occurrence on the command line, its environment variable, or its default. */
  async #value(flag: FlagDefinition, given: readonly GivenFlag[]): Promise<unknown> {
    const last = given.at(-1)
    if (flag.type === 'boolean') return last?.value ?? flag.default ?? false
    const read = async ({ value, written }: Pick<GivenFlag, 'value' | 'written'>) => {
      const input = String(value)
      const token = { type: 'flag', flag: flag.name, input } as const
      try {
        return await flag.parse(input, Object.assign(this, { token }), flag)
      } catch {
        throw new FlagError(`invalid value ${JSON.stringify(input)} for flag -${written}: parse error`)
      }
    }
    if (flag.multiple) return Promise.all(given.map(read))
    if (last !== undefined) return read(last)
    const variable = flag.env === undefined ? undefined : process.env[flag.env]
    if (variable) return read({ value: variable, written: flag.name })
    return flag.default
  }
}
