import { statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { Flags, GoCommand, homeFolder, UsageError } from '@cluster/cli'
import { errorText, type Logger } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { Bursts } from '../bursts.ts'
import type { LoadedConfig } from '../config/load.ts'
import { LogTail } from '../log-tail.ts'
import { type LevelRules, Levels, LineLogger, lineFormat, parseLevels } from '../logging.ts'

/** The context that a command runs in. */
export interface Session {
  /** Absolute path of the configuration directory. */
  folder: string
  force: boolean
  logger: Logger
  /**
   * Applies the log levels from service.json. Levels given on the command line or in the environment take precedence.
   * Tests leave this function undefined.
   */
  setLogLevels?: (levels: string) => void
  /** The most recent log lines. Unset in tests. */
  logTail?: LogTail
  env: Readonly<Record<string, string | undefined>>
  /** Replaces the daemon's way of loading the configuration. */
  loadConfig?: () => Promise<LoadedConfig>
  /** Set if the directory is that of `ipfs-cluster-follow`. */
  isFollower?: boolean
  /** Adapts the commands in a piece of advice to this peer. Set for a follower. */
  reword?: ((text: string) => string) | undefined
}

interface GlobalFlags {
  config: string | undefined
  debug: boolean
  loglevel: string | undefined
  force: boolean
}

export const defaultFolder = (): string => join(homeFolder(process.env), '.ipfs-cluster')

export abstract class BaseCommand extends GoCommand {
  static override baseFlags = {
    config: Flags.string({
      char: 'c',
      helpValue: 'FOLDER',
      helpGroup: 'GLOBAL',
      env: 'IPFS_CLUSTER_PATH',
      description: 'path to the configuration and data FOLDER (default: ~/.ipfs-cluster)',
    }),
    force: Flags.boolean({
      char: 'f',
      helpGroup: 'GLOBAL',
      description: 'forcefully proceed with some actions. i.e. overwriting configuration',
    }),
    debug: Flags.boolean({
      char: 'd',
      helpGroup: 'GLOBAL',
      description: 'enable full debug logging (very verbose)',
    }),
    loglevel: Flags.string({
      char: 'l',
      helpGroup: 'GLOBAL',
      env: 'IPFS_CLUSTER_LOG_LEVEL',
      helpValue: ['error', 'warning', 'info', 'debug'],
      description: 'set overall and component-wise log levels',
    }),
  }

  protected session(flags: GlobalFlags, reword?: Session['reword']): Session {
    const bursts = new Bursts(systemClock)
    const logTail = new LogTail()
    process.once('exit', () => bursts.end())
    const levels = new Levels(levelsOf(flags))
    return {
      folder: folderOf(flags.config),
      force: flags.force,
      logger: new LineLogger({
        levels,
        format: lineFormat(process.env, process.stderr.isTTY === true),
        clock: systemClock,
        bursts,
        reword,
        write: (line) => {
          logTail.add(line)
          process.stderr.write(line)
        },
      }),
      setLogLevels: (text) => levels.reset(levelsOf(flags, text)),
      logTail,
      env: process.env,
      reword,
    }
  }

  /** Prints a message for the user to stderr. */
  protected say(text: string): void {
    process.stderr.write(`${text}\n`)
  }
}

/**
 * Resolves the path of the configuration directory. Throws if the path is a file, because users often pass the path of
 * service.json by mistake.
 */
function folderOf(path: string | undefined): string {
  const folder = resolve(path || defaultFolder())
  const isFile = statSync(folder, { throwIfNoEntry: false })?.isFile() ?? basename(folder) === 'service.json'
  if (isFile) throw new UsageError(`--config must be a directory, not a file. Fix: use --config ${dirname(folder)}`)
  return folder
}

function levelsOf({ debug, loglevel }: GlobalFlags, fromFile = ''): LevelRules {
  if (debug) return { overall: 'debug', facilities: new Map() }
  const before = parseLevels(fromFile)
  try {
    return parseLevels(loglevel ?? '', before)
  } catch (err) {
    throw new UsageError(`Incorrect Usage: --loglevel: ${errorText(err)}`)
  }
}
