import { existsSync } from 'node:fs'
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
  readCommandLine,
  readProgramLine,
  UnknownCommand,
  UsageError,
  watchOutput,
  withPlugins,
} from '@cluster/cli'
import { errorText } from '@cluster/interface'
import pjson from '../package.json' with { type: 'json' }
import { ClientError, EXIT, SilentExit } from './client-error.ts'
import { BaseCommand } from './commands/base-command.ts'
import { COMMANDS, loadCommands } from './commands/index.ts'
import { pluginHost } from './plugin-host.ts'

const ABOUT = `ipfs-cluster-ctl is a tool to manage IPFS Cluster nodes.

Use "ipfs-cluster-ctl help" to list all available commands and
"ipfs-cluster-ctl help <command>" to get usage information for a
specific one.

It connects to the REST API of a peer, by default the local one
(/ip4/127.0.0.1/tcp/9094); use --host or a context to select another. If there are several
addresses (comma-separated, or resolved from a DNS name), they are tried in turn
until one responds.

Global options can be given before or after the command.`

const PROGRAM: Omit<Program, 'commands'> = {
  name: 'ipfs-cluster-ctl',
  title: 'CLI for IPFS Cluster',
  version: pjson.version,
  about: ABOUT,
  topics: {
    peers: 'List and manage IPFS Cluster peers',
    pin: 'Pin and unpin and list items in IPFS Cluster',
    files: 'Add, replace or remove one path in a stored folder',
    buckets: 'List the buckets of the S3 API',
    sites: 'Serve named pins as websites, and roll them back',
    denylist: 'Block content on the gateways of all peers',
    'public-backups': 'Allow or refuse backups on IPFS nodes that serve strangers',
    moves: 'Show, pause or limit the copying of pins between peers',
    replication: 'Show or set the default replication of the cluster',
    accounts: 'Manage accounts and their quotas',
    tokens: 'Manage the access tokens and S3 keys of accounts',
    requests: 'List and remove the pin requests of accounts',
    health: 'Say whether the cluster is healthy, and show monitoring information',
    ipfs: 'Manage IPFS daemon',
    log: 'Manage log levels',
    config: 'Configuration of the contacted peer',
    context: 'Manage named connections to clusters',
    ...PLUGINS_TOPIC,
  },
  groups: {
    'Add and read content': ['add', 'files', 'ls', 'diff', 'cat', 'get', 'buckets'],
    'Publish websites': ['publish', 'sites', 'denylist'],
    'Manage pins': ['pin', 'status', 'recover', 'verify'],
    'Back up and undo': ['save', 'find', 'backup', 'restore', 'history', 'undo', 'public-backups'],
    'Operate the cluster': ['peers', 'replication', 'rebalance', 'moves', 'config', 'ipfs', 'finalize-upgrade'],
    'Monitor the cluster': ['health', 'dashboard', 'id', 'version', 'log'],
    'Share the cluster': ['accounts', 'tokens', 'requests'],
    'Set up this program': ['context', 'plugins', 'completion', 'help'],
  },
  globals: BaseCommand.baseFlags,
}

/** The advice for commands that another program has, or that no longer exist although scripts and guides use them. */
const ADVICE: Readonly<Record<string, string>> = {
  doctor:
    'Run "ipfs-cluster-service doctor" on the machine of a peer. For a verdict on the whole cluster, run "ipfs-cluster-ctl health".',
  sync: 'Use "recover" instead: it queries IPFS again and retries failed operations.',
  'peers add':
    'A new peer adds itself: start it with "ipfs-cluster-service daemon --join TOKEN". "peers invite" prints a token.',
}

/** Runs a command line and returns the exit code. */
export async function main(words: readonly string[]): Promise<number> {
  watchOutput(EXIT.client)
  hideSecrets(PROGRAM.name, words, ['secret', 'basic-auth', 'token'])
  let topic: string | undefined
  let program: Program | undefined
  try {
    prepareEnvironment(process.env)
    const read = await readLine(words)
    program = read.program
    if (read.asked.type === 'command') topic = read.asked.id
    await execute(read.asked, program)
    return EXIT.ok
  } catch (err) {
    return report(err, program ?? (await loadProgram()), topic)
  }
}

const loadProgram = async (only?: string): Promise<Program> => ({ ...PROGRAM, commands: await loadCommands(only) })

/** Finds the command in a command line, and loads as much of the program as it needs. */
async function readLine(words: readonly string[]): Promise<{ asked: Invocation; program: Program }> {
  const host = pluginHost()
  if (existsSync(host.folder)) {
    // A plugin may run any built-in command.
    const program = await loadProgram()
    const warn = (text: string) => process.stderr.write(`warning: ${text}\n`)
    return readProgramLine(words, program, () => withPlugins(program, host, warn))
  }
  const grammar = { commands: Object.keys(COMMANDS), globals: PROGRAM.globals, topics: Object.keys(PROGRAM.topics) }
  const asked = readCommandLine(words, grammar)
  return { asked, program: await loadProgram(asked.type === 'command' ? asked.id : undefined) }
}

async function execute(asked: Invocation, program: Program): Promise<void> {
  if (asked.type === 'version') process.stdout.write(`${program.name} version ${program.version}\n`)
  else if (asked.type === 'help') process.stdout.write(await programHelp(program, asked.topic))
  else {
    // Only plugins use oclif's colour theme. Looking for its file would start Node's thread pool.
    if (program.config === undefined) process.env.IPFS_CLUSTER_CTL_DISABLE_THEME ??= 'true'
    await dispatch(program, asked.id, asked.words)
  }
}

/** Prints an error as in Go (docs/internals/go/cli.md#flags) and returns the exit code. */
async function report(err: unknown, program: Program, topic: string | undefined): Promise<number> {
  if (err instanceof SilentExit) return err.exitCode
  if (err instanceof PluginExit) {
    if (err.message !== '') process.stderr.write(`error: ${err.message}\n`)
    return err.exitCode
  }
  if (err instanceof HelpRequested) {
    process.stdout.write(await programHelp(program, topic))
    return EXIT.ok
  }
  if (err instanceof FlagError) {
    const mark = topic === undefined ? '.' : ':'
    process.stdout.write(`Incorrect Usage${mark} ${err.message}\n${err.advice}\n`)
    return EXIT.client
  }
  if (err instanceof UnknownCommand) {
    const hint = ADVICE[err.command] ?? (err.like === undefined ? undefined : `Did you mean "${err.like}"?`)
    process.stderr.write(`No help topic for '${err.word}'\n${hint === undefined ? '' : `${hint}\n`}`)
    return EXIT.unknownCommand
  }
  if (process.env.DEBUG !== undefined && err instanceof Error) process.stderr.write(`${err.stack}\n`)
  // Go prints "error : …" when it names no action. Usage errors, such as those about plugins, have no counterpart there.
  const label = err instanceof UsageError ? 'error' : `error ${err instanceof ClientError ? err.doing : ''}`
  process.stderr.write(`${label}: ${errorText(err)}\n`)
  return err instanceof ClientError ? err.exitCode : EXIT.client
}
