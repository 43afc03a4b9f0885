import { existsSync, readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Args, Flags, UsageError } from '@cluster/cli'
import type { Interfaces } from '@oclif/core'
import { BaseCommand, type Session } from '../commands/base-command.ts'
import { withSignals } from '../daemon/signals.ts'
import { EXIT, type ExitCode } from '../exit-codes.ts'
import { rewordFor } from './advice.ts'
import { defaultRoot, type Follower, NAME, print } from './follower.ts'

type GlobalFlags = Interfaces.InferredFlags<typeof FollowCommand.baseFlags>

const rootOf = ({ config }: GlobalFlags): string => resolve(config || defaultRoot())

export abstract class FollowCommand extends BaseCommand {
  static subject = '<clusterName>'
  static override baseFlags = {
    ...BaseCommand.baseFlags,
    config: Flags.string({
      char: 'c',
      helpValue: 'FOLDER',
      env: 'IPFS_CLUSTER_PATH',
      description: "path to the followers' configuration and data FOLDER (default: ~/.ipfs-cluster-follow)",
    }),
    force: Flags.boolean({ hidden: true }),
    clusterName: Flags.string({ hidden: true }),
  }

  protected follower(flags: GlobalFlags): Follower & Session {
    const name = flags.clusterName
    if (name === undefined)
      throw new UsageError(
        `the cluster's name is missing. Fix: use ${NAME} <clusterName> ${this.id?.replace(':', ' ')}`,
      )
    if (/^\.{0,2}$|\//.test(name))
      throw new UsageError(
        `${JSON.stringify(name)} cannot be a folder's name. Fix: choose another name for the cluster`,
      )
    const folder = join(rootOf(flags), name)
    return { ...this.session({ ...flags, config: folder }, rewordFor(folder)), name }
  }

  /** Runs an action on a follower that has been initialized. */
  protected async ifInitialized(
    { name, folder }: Follower,
    action: () => Promise<ExitCode> | Promise<void>,
  ): Promise<ExitCode> {
    if (!isInitialized(folder)) {
      print('', 'This cluster peer has not been initialized.', '')
      print(`Try running "${NAME} ${name} init <config-url>" first.`)
      return EXIT.config
    }
    return (await action()) ?? EXIT.ok
  }
}

/** `init` writes service.json last, so an interrupted `init` can be repeated. */
const isInitialized = (folder: string): boolean => existsSync(join(folder, 'service.json'))

const setupFlags = {
  ipfs: Flags.option({
    options: ['kubo', 'embedded'] as const,
    description: "IPFS node of this peer: 'kubo' (a separate daemon, the default) or 'embedded' (in-process)",
  })(),
  'storage-max': Flags.string({
    helpValue: 'SIZE',
    description: 'the most that the embedded node stores, such as 500GB (default: 10GB)',
  }),
  gateway: Flags.string({ env: 'IPFS_GATEWAY', hidden: true, description: 'gateway URL' }),
}

export class Clusters extends FollowCommand {
  static override hidden = true

  async run(): Promise<void> {
    const root = rootOf((await this.parse(Clusters)).flags)
    const { fromDisk } = await import('@cluster/runtime/files')
    const entries = existsSync(root) ? await fromDisk(root, async () => readdirSync(root)) : []
    const names = entries.filter((name) => isInitialized(join(root, name)))
    if (names.length === 0) return print(FIRST_START)
    print(`Configurations found for ${names.length} follower peers. For info and help, try running:`, '')
    print(...names.map((name) => `${NAME} "${name}"`), '', `Tip: "${NAME} --help" for help and examples.`)
  }
}

const FIRST_START = `
No clusters configured yet!

If this is the first time you are running ${NAME},
be sure to check out the usage documentation. Here are some
examples to get you going:

$ ${NAME} --help                     - general description and usage help
$ ${NAME} <clusterName> --help       - Help and subcommands for the <clusterName>'s follower peer
$ ${NAME} <clusterName> info --help  - Help for the "info" subcommand (same for others).`

export class Info extends FollowCommand {
  static override summary = 'displays information for this peer'
  static override description = `
Shows the follower's folder, and whether its template, the peer and IPFS are
available. This is the default command.`

  async run(): Promise<ExitCode> {
    const follower = this.follower((await this.parse(Info)).flags)
    return this.ifInitialized(follower, async () => (await import('./inspect.ts')).printInfo(follower))
  }
}

export class Init extends FollowCommand {
  static override summary = 'initializes the follower peer'
  static override description = `
Generates an identity and saves the URL of the cluster's configuration template.
Fails if the follower exists: to start over, delete its folder.

A URL without http:// or https:// is a DNSLink name. It is resolved by the
gateway of the IPFS daemon at 127.0.0.1:8080, or by the one in IPFS_GATEWAY.`
  static override argsUsage = '<template_URL>'
  static override args = { url: Args.string() }
  static override flags = setupFlags

  async run(): Promise<ExitCode> {
    const { flags, args } = await this.parse(Init)
    const follower = this.follower(flags)
    const { name, folder } = follower
    if (!args.url) {
      this.say('configuration URL not provided')
      return EXIT.config
    }
    if (isInitialized(folder)) {
      this.say(`Configuration for this cluster already exists.\nPlease delete ${folder} if you wish to re-initialize.`)
      return EXIT.config
    }
    await (await import('./init.ts')).initFollower(follower, args.url, flags)
    print(`You can now use "${NAME} ${name} run" to start a follower peer for this cluster.`)
    if (flags.ipfs !== 'embedded') print('(Remember to start your IPFS daemon before)')
    return EXIT.ok
  }
}

export class Run extends FollowCommand {
  static override summary = 'runs the follower peer'
  static override description = `
Runs the follower until it is stopped by SIGINT or SIGTERM. Run "init" first,
or pass --init. --ipfs and --storage-max are saved for later runs.

The template is fetched on every start. If that fails, the copy from the last
start is used. The template says how to reach the cluster and whom to trust; it
cannot set listen addresses, paths or the address of IPFS.`
  static override flags = {
    init: Flags.string({ helpValue: 'URL', description: 'initialize cluster peer with the given URL before running' }),
    ...setupFlags,
  }

  run(): Promise<ExitCode> {
    return withSignals(async (stop, hangUp) => {
      const { flags, argv } = await this.parse(Run)
      if (argv.length > 0)
        throw new UsageError(`run takes no arguments, got "${argv.join(' ')}". Fix: for a template, use --init URL`)
      const follower = this.follower(flags)
      const { initFollower, saveNode } = await import('./init.ts')
      if (isInitialized(follower.folder)) {
        if (flags.init) print('Configuration for this cluster already exists. Skipping initialization.')
        if (flags.init) print(`If you wish to re-initialize, simply delete ${follower.folder}`, '')
        await saveNode(follower, flags)
      } else if (flags.init) await initFollower(follower, flags.init, flags)
      return this.ifInitialized(follower, async () => (await import('./run.ts')).runFollower(follower, stop, hangUp))
    })
  }
}

export class List extends FollowCommand {
  static override summary = "list items in the peers' pinset"
  static override description = `
Prints the status, CID and name of each pin. If the follower is not running,
the pins are read from its folder, and their status is "offline".`

  async run(): Promise<ExitCode> {
    const follower = this.follower((await this.parse(List)).flags)
    return this.ifInitialized(follower, async () => (await import('./inspect.ts')).printPins(follower))
  }
}

export class Doctor extends FollowCommand {
  static override summary = 'diagnoses problems with this follower and suggests fixes'
  static override description = `
Checks the template, the trusted peers, the cluster's name, the sync, IPFS and
the clock without changing anything. It is safe to run while the follower runs.

Each line starts with PASS, WARN or FAIL. The exit code is 0 unless a check fails.`

  async run(): Promise<ExitCode> {
    const follower = this.follower((await this.parse(Doctor)).flags)
    const { runDoctor } = await import('../doctor/run-doctor.ts')
    const { followerSession } = await import('./session.ts')
    return this.ifInitialized(follower, () => runDoctor(followerSession(follower), print))
  }
}
