import {
  dispatch,
  FlagError,
  HelpRequested,
  hideSecrets,
  type Invocation,
  PLUGINS_TOPIC,
  PluginExit,
  type Program,
  prepareEnvironment,
  programHelp,
  readProgramLine,
  watchOutput,
  withPlugins,
} from '@cluster/cli'
import pjson from '../package.json' with { type: 'json' }
import { BaseCommand } from './commands/base-command.ts'
import { COMMANDS } from './commands/index.ts'
import { EXIT, exitCodeOf } from './exit-codes.ts'
import { type Fixes, failureLine, rootCauseOf } from './failure.ts'
import { pluginHost } from './plugin-host.ts'

const ABOUT = `ipfs-cluster-service runs a peer of an IPFS Cluster: a group of peers that
agree on a shared pinset using Raft or a CRDT, each managing one IPFS node.

It needs a configuration and an identity, which "init" writes to
~/.ipfs-cluster/service.json and ~/.ipfs-cluster/identity.json.`

const EXAMPLES = `Initial configuration:

$ ipfs-cluster-service init

Launch a cluster:

$ ipfs-cluster-service daemon

Launch a peer and join an existing cluster, with a token from
"ipfs-cluster-ctl peers invite":

$ ipfs-cluster-service daemon --join TOKEN

Set log levels, overall and per facility. The levels are critical,
error, warning, notice, info and debug:

$ ipfs-cluster-service --loglevel info,cluster:debug,pintracker:debug daemon

Diagnose problems with the setup:

$ ipfs-cluster-service doctor`

/** The commands and help texts of the program. */
export const PROGRAM: Program = {
  name: 'ipfs-cluster-service',
  title: 'IPFS Cluster peer',
  version: pjson.version,
  about: ABOUT,
  examples: EXAMPLES,
  topics: {
    config: 'Inspects and validates the configuration',
    state: "Manages the peer's persistent state (pinset)",
    'state:crdt': 'CRDT-state commands',
    ...PLUGINS_TOPIC,
  },
  groups: {
    'Run a peer': ['init', 'daemon'],
    'Check a peer': ['status', 'doctor', 'config', 'upgrade-check'],
    'Back up and repair': ['state', 'reset'],
    'Set up this program': ['plugins', 'completion', 'version', 'help'],
  },
  commands: COMMANDS,
  globals: BaseCommand.baseFlags,
}

/** Runs a command line and returns the exit code. Errors are printed on stderr. */
export async function main(argv: readonly string[]): Promise<number> {
  watchOutput(EXIT.io)
  hideSecrets(PROGRAM.name, argv, ['identity-seed', 'join'])
  try {
    prepareEnvironment(process.env)
    const { asked, program } = await readProgramLine(argv, PROGRAM, programWithPlugins)
    return await perform(program, asked)
  } catch (err) {
    return report(err)
  }
}

/** Does what a command line asks for, and returns the exit code. */
export async function perform(program: Program, asked: Invocation): Promise<number> {
  if (asked.type === 'command') return run(program, asked.id, asked.words)
  if (asked.type === 'version') {
    process.stdout.write(`${program.name} version ${program.version}\n`)
    return EXIT.ok
  }
  process.stdout.write(await programHelp(program, asked.topic))
  return asked.asked ? EXIT.ok : EXIT.config
}

const programWithPlugins = (): Promise<Program> =>
  withPlugins(PROGRAM, pluginHost(), (text) => process.stderr.write(`warning: ${text}\n`))

async function run(program: Program, id: string, argv: readonly string[]): Promise<number> {
  try {
    const code = await dispatch(program, id, argv)
    return typeof code === 'number' ? code : EXIT.ok
  } catch (err) {
    if (!(err instanceof HelpRequested)) throw err
    process.stdout.write(await programHelp(program, id))
    return EXIT.ok
  }
}

/** Prints an error, and returns its exit code. */
export function report(err: unknown, fixes?: Fixes): number {
  if (err instanceof PluginExit) {
    if (err.message !== '') process.stderr.write(`error: ${err.message}\n`)
    return err.exitCode
  }
  const text = failureLine(err, fixes)
  process.stderr.write(err instanceof FlagError ? `Incorrect Usage: ${text}\n${err.advice}\n` : `${text}\n`)
  if (process.env.DEBUG !== undefined && err instanceof Error) process.stderr.write(`${err.stack}\n`)
  return exitCodeOf(rootCauseOf(err))
}
