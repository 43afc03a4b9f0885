import timers from 'node:timers/promises'
import { Args, Flags } from '@cluster/cli'
import { errorText } from '@cluster/interface'
import { ClientError, EXIT, SilentExit } from '../../client-error.ts'
import { terminalConfirm } from '../../confirm.ts'
import { BaseCommand } from '../base-command.ts'
import { requireReadScope } from './status-after.ts'

/**
 * Minimum delay between two passes over the source with `--follow`. After a slower pass, the delay equals the duration
 * of that pass.
 */
const MIN_INTERVAL_MS = 5_000

export class PinImport extends BaseCommand {
  static override summary = 'Import pins from a file, another cluster, Kubo or a pinning service'
  static override description = `
This command pins every item of a source in the running cluster, with its name,
metadata, mode, replication factors, origins and expiry, where the source has
them. Peers whose IPFS daemon already holds an item are preferred for it.

By default the source is a file, or - for standard input. It can be:

  a list    of CIDs, each with an optional name
  a table   with the columns cid, name, mode, expire_at, replication_factor_min,
            replication_factor_max and metadata.KEY
  JSON      from "ipfs-cluster-service state export", Kubo or a pinning service,
            or an array of CIDs
  output    of "pin ls", "ipfs pin ls", "ipfs pin remote ls" or "ipfs add"

Every CID in the file is pinned or reported, and the summary names the format and
the columns that were read. With --from, the source is an address:

  cluster   the REST API of any cluster, Go or TypeScript, in raft or crdt mode
  kubo      the RPC API of a Kubo node
  service   an IPFS Pinning Service API

Other pins in the cluster are kept. An existing pin is never weakened: it keeps
its name and metadata if it has any, and gets the later expiry, the higher
replication factors, and recursive mode if either pin has it. With --mirror, an
existing pin is instead overwritten with the options from the source, and pins
that the source lacks are unpinned.

--mirror reads the entire source before changing anything, and confirms each
removal with the source. It removes nothing if the source is empty, is partly
unreadable or contradicts its own listing, or if any pin fails. On a terminal it
asks for confirmation before removing pins (with --follow, only on the first
pass). The changes form one operation, which "undo" can revert.

--dry-run prints what would be added (+), changed (~) and removed (-).

A failed pin is reported with its line number, and the exit code is 1. The command
is safe to interrupt: run it again to resume.`
  static override argsUsage = '<file|-|address>'
  static override args = { source: Args.string() }
  static override flags = {
    from: Flags.string({
      default: 'file',
      helpValue: ['file', 'cluster', 'kubo', 'service'],
      description: 'Type of the source [file, cluster, kubo, service]',
    }),
    'from-auth': Flags.string({
      env: 'IMPORT_CREDENTIALS',
      description:
        '<username>:<password> or <token> for the source. Prefer the environment variable: command-line arguments ' +
        'are visible to other users of the machine',
    }),
    'dry-run': Flags.boolean({ description: 'Print the changes without applying them' }),
    mirror: Flags.boolean({ description: 'Make the pinset equal to the source, overwriting and unpinning as needed' }),
    yes: Flags.boolean({ char: 'y', description: 'With --mirror: unpin without asking' }),
    purge: Flags.boolean({
      description: 'With --mirror: let "ipfs gc" delete the unpinned content now, without a grace period',
    }),
    adopt: Flags.boolean({
      description:
        'With --from cluster: let unpins remove the unnamed IPFS pins of the imported CIDs, even if you made them. ' +
        'For a source whose Go peers were replaced; implied if the source is a Go peer',
    }),
    follow: Flags.boolean({ description: 'Keep importing changes from the source until interrupted' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(PinImport)
    const { from, follow, 'dry-run': dryRun } = flags
    if (!args.source)
      throw new ClientError(
        '',
        from === 'file' ? 'need a file, or - for the standard input' : 'need an address to import the pins from',
      )
    if (follow && (dryRun || from === 'file'))
      throw new ClientError('', `--follow cannot be used with ${dryRun ? '--dry-run' : 'a file'}`)
    if (flags.purge && !flags.mirror)
      throw new ClientError('', '--purge needs --mirror, because an import without --mirror unpins nothing')
    if (flags.adopt && from !== 'cluster') throw new ClientError('', '--adopt needs --from cluster')
    const { hidingFailed, Importer, Mirror, openSource, Progress, withLocalAllocations, withoutAllocations, Report } =
      await import('../../import/index.ts')
    const warn = (text: string) => process.stderr.write(`warning: ${text}\n`)
    const source = openSource(from, {
      location: args.source,
      credentials: flags['from-auth'],
      warn,
      mustBeComplete: flags.mirror,
    })
    if (source === undefined) throw new ClientError('', '--from must be file, cluster, kubo or service')
    const session = await this.session(flags)
    const { client, out } = session
    const isAccount = (await requireReadScope(session, 'an import'))?.account !== undefined
    const report = new Report(out, dryRun)
    const warnOnce = (text: string) => report.log(`warning: ${text}`)
    const deps = {
      dryRun,
      isAccount,
      isFollowing: follow,
      now: () => this.now(),
      client: isAccount ? await hidingFailed(client) : client,
      source: {
        pins: () =>
          isAccount ? withoutAllocations(source) : withLocalAllocations(source, client.peers(), warnOnce, flags.adopt),
        has: source.has,
      },
    }
    const importer = flags.mirror
      ? new Mirror({
          ...deps,
          purges: flags.purge,
          confirm: flags.yes ? undefined : terminalConfirm({ readsStdin: args.source === '-' }),
          log: (text) => report.log(text),
        })
      : new Importer(deps)
    for (let isFirst = true; ; isFirst = false) {
      const start = performance.now()
      const progress = new Progress(report)
      try {
        await importer.run(progress)
      } catch (err) {
        // An error in the first pass ends the command. In later passes of `--follow`, the error is only logged, and the
        // next pass tries again.
        if (isFirst) throw err
        report.log(`error${err instanceof ClientError ? ` ${err.doing}` : ''}: ${errorText(err)}`)
      } finally {
        report.end(progress.tally, isFirst, source.layout)
      }
      if (!follow) {
        if (progress.hasFailed) throw new SilentExit(EXIT.client)
        return
      }
      await timers.setTimeout(Math.max(MIN_INTERVAL_MS, performance.now() - start))
    }
  }
}
