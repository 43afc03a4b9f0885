import type { Interfaces } from '@oclif/core'
import type { Command } from '@oclif/core/command'
import { type Config, Plugin } from '@oclif/core/config'
import type { CommandHelp, ProgramHelp } from './help.ts'

/** A command class: a GoCommand or any other oclif command. */
export type CommandClass = typeof Command

/** A plugin command. Its help is available without loading its code. */
export interface PluginCommand {
  readonly summary: string
  readonly hidden: boolean
  readonly args: Command.Loadable['args']
  readonly flags: Command.Loadable['flags']
  load(): Promise<CommandClass>
  /** The help as oclif prints it. */
  help(): string
}

/** A program whose commands can be run. */
export interface Program extends ProgramHelp {
  readonly commands: Readonly<Record<string, CommandHelp & (CommandClass | PluginCommand)>>
  /** oclif's configuration, with the built-in commands and the plugins. Unset if there are no plugins. */
  readonly config?: Config
}

/** What a program offers its plugins. */
export interface PluginHost {
  /** The directory in which npm installs the plugins. */
  readonly folder: string
  /** A module through which plugins can import parts of the program, such as its base class for commands. */
  readonly api: { readonly name: string; readonly exports: Readonly<Record<string, unknown>> }
}

export const classOf = async (command: CommandClass | PluginCommand): Promise<CommandClass> =>
  'load' in command ? command.load() : command

/** Presents a program to oclif as its root plugin. The commands are already in memory, so none is looked up on disk. */
export class ProgramPlugin extends Plugin {
  program: Program

  constructor(program: Program, root: string) {
    const { name, version } = program
    const topics = Object.fromEntries(Object.entries(program.topics).map(([id, description]) => [id, { description }]))
    super({
      isRoot: true,
      root,
      ignoreManifest: true,
      pjson: { name, version, oclif: { bin: name, topicSeparator: ' ', topics } },
    })
    this.program = program
  }

  override async load(): Promise<void> {
    await super.load()
    this.commandIDs = Object.keys(this.program.commands)
    this.commands = Object.entries(this.program.commands).map(([id, command]) => ({
      id,
      aliases: [],
      hiddenAliases: [],
      summary: command.summary,
      description: command.description,
      hidden: command.hidden === true,
      strict: 'strict' in command && command.strict,
      // Getters, because running one command needs nothing of the others.
      get args() {
        return named(command.args)
      },
      get flags() {
        return named({ ...('baseFlags' in command && command.baseFlags), ...command.flags })
      },
      pluginName: this.name,
      // oclif prefers a core command to a plugin's command of the same name.
      pluginType: 'core',
      load: async () => Object.assign(await classOf(command), { id }),
    }))
  }
}

const named = <T extends object>(declarations: Readonly<Record<string, T>> = {}) =>
  Object.fromEntries(Object.entries(declarations).map(([name, each]) => [name, { ...each, name }]))

/** Returns the options with which oclif loads a program and the given plugins, without searching for others. */
export async function loadOptions(root: ProgramPlugin, plugins: readonly Plugin[] = []): Promise<Interfaces.Options> {
  // Without SHELL, oclif reads the user's passwd entry, and fails if there is none, as is common in containers.
  process.env.SHELL ??= '/bin/sh'
  await root.load()
  return { root: root.root, pjson: root.pjson, plugins: new Map([root, ...plugins].map((each) => [each.name, each])) }
}

/** Returns the program of an oclif configuration. oclif copies the configuration, but keeps its plugins. */
export const programOf = (config: Config): Program | undefined =>
  config.getPluginsList().find((plugin) => plugin instanceof ProgramPlugin)?.program
