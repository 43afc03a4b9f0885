import { completionCommand, type Program, prepareEnvironment, readCommandLine, watchOutput } from '@cluster/cli'
import pjson from '../../package.json' with { type: 'json' }
import { EXIT } from '../exit-codes.ts'
import type { Fixes } from '../failure.ts'
import { FOLLOWER_IPFS_FIX } from '../ipfs-fix.ts'
import { perform, report } from '../program.ts'
import { Clusters, Doctor, FollowCommand, Info, Init, List, Run } from './commands.ts'
import { NAME } from './follower.ts'

const ABOUT = `${NAME} runs a follower peer of a collaborative cluster. A follower
stores the content that the cluster's trusted peers pin. It cannot change the
pinset, and cannot trigger actions in other peers.

You can follow several clusters, each under a name that you choose. The
identity, configuration and data of each are kept in
~/.ipfs-cluster-follow/<clusterName>.`

const EXAMPLES = `List the configured clusters:

$ ${NAME}

Follow a cluster with the IPFS daemon on this machine:

$ ${NAME} <clusterName> run --init https://example.org/service.json

Follow a cluster without an IPFS daemon, and store up to 50 GB:

$ ${NAME} <clusterName> run --init https://example.org/service.json --ipfs embedded --storage-max 50GB

Show whether a follower is running, and list its pins:

$ ${NAME} <clusterName> info
$ ${NAME} <clusterName> list`

const PROGRAM: Program = {
  name: NAME,
  title: 'IPFS Cluster Follower',
  version: pjson.version,
  usage: '[global options] <clusterName> [subcommand]...',
  about: ABOUT,
  examples: EXAMPLES,
  topics: {},
  groups: {
    'Follow a cluster': ['init', 'run'],
    'Check a follower': ['info', 'list', 'doctor'],
    'Set up this program': ['completion', 'help'],
  },
  commands: {
    info: Info,
    init: Init,
    run: Run,
    list: List,
    doctor: Doctor,
    completion: completionCommand(NAME, undefined, FollowCommand.baseFlags),
    clusters: Clusters,
  },
  globals: FollowCommand.baseFlags,
}

const FIXES: Fixes = {
  CONFIG_INVALID:
    "correct your own settings; if the template is at fault, check its URL or tell the cluster's operator",
  IPFS_UNREACHABLE: FOLLOWER_IPFS_FIX,
}

const COMMANDS = ['info', 'init', 'run', 'list', 'doctor', 'help', 'h']

/** Returns the index of the first word from `from` on that is neither a global flag nor the value of one. */
function nextWord(argv: readonly string[], from: number): number {
  const takesValue = (word: string) =>
    Object.entries(FollowCommand.baseFlags).some(
      ([name, { type, char }]) => type === 'option' && [name, char].includes(word.replace(/^--?/, '')),
    )
  let index = from
  for (let word = argv[index]; word?.startsWith('-'); word = argv[index]) index += takesValue(word) ? 2 : 1
  return index
}

/**
 * Turns `NAME COMMAND` into `--clusterName=NAME COMMAND`, and adds the default command. A command is read as a name only
 * if another command follows it, so that `init --help` and `completion bash` need no name.
 */
function withNameAsFlag(argv: readonly string[]): readonly string[] {
  const at = nextWord(argv, 0)
  const name = argv[at]
  if (name === undefined) return at > argv.length ? argv : [...argv, 'clusters']
  const command = argv[nextWord(argv, at + 1)]
  if ([...COMMANDS, 'completion'].includes(name) && (name === 'help' || !COMMANDS.includes(command ?? ''))) return argv
  return [...argv.with(at, `--clusterName=${name}`), ...(command === undefined ? ['info'] : [])]
}

/** Runs a command line of ipfs-cluster-follow and returns the exit code. */
export async function main(argv: readonly string[]): Promise<number> {
  watchOutput(EXIT.io)
  try {
    prepareEnvironment(process.env)
    const grammar = { commands: Object.keys(PROGRAM.commands), globals: PROGRAM.globals }
    return await perform(PROGRAM, readCommandLine(withNameAsFlag(argv), grammar))
  } catch (err) {
    return report(err, FIXES)
  }
}
