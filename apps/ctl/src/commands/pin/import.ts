import timers from 'node:timers/promises'
import { Args, Flags } from '@cluster/cli'
import { errorText } from '@cluster/interface'
import { ClientError, Ended, EXIT } from '../../client-error.ts'
import { terminalConfirm } from '../../confirm.ts'
import { BaseCommand } from '../base-command.ts'

/**
 * The pause between two readings of a followed source. After a reading that took longer, the pause is as long as that
 * reading.
 */
const PAUSE_MS = 5_000

export class PinImport extends BaseCommand {
  static override summary = 'Pin all items of a file, or of another cluster, Kubo or pinning service'
  static override description = `
This command pins each item of a source in the running cluster, with its name,
metadata, mode, replication factors, origins and expiry, as far as the source
knows them. Peers whose IPFS daemon has an item already are preferred for it.

The source is a file, or - for the standard input: what "ipfs-cluster-service
state export" has written, a CID in each line, or a table with the columns cid,
name, mode, expire_at, replication_factor_min, replication_factor_max and
metadata.KEY. With --from it is the address of

  cluster   the REST API of any cluster, of Go or not, in raft or crdt mode
  kubo      the RPC API of a Kubo
  service   an API of the IPFS Pinning Services specification

Other pins of the cluster stay. An item that is pinned already stays at least as
it is: it keeps its name and metadata if it has any, and gets what the source has
more of: a later expiry, more copies, all of the content instead of the root.
With --mirror it becomes as the source has it, and what the source does not have
is unpinned.

--mirror reads the whole source before it changes anything, and asks the source
about each pin that it would remove. It removes nothing if the source is empty,
partly unreadable or contradicts its list, or if a pin fails. On a terminal it
asks before it removes pins; with --follow only after the first reading. The
changes are one operation, which "undo" reverts.

--dry-run prints what would be added (+), changed (~) and removed (-).

A pin that fails is reported with its line, and the exit code is 1. The command
may be stopped at any time: the same command goes on.`
  static override argsUsage = '<file|-|address>'
  static override args = { source: Args.string() }
  static override flags = {
    from: Flags.string({ default: 'file', description: 'What the source is [file, cluster, kubo, service]' }),
    'from-auth': Flags.string({
      env: 'IMPORT_CREDENTIALS',
      description:
        '<username>:<password> or <token> for the source. Other users of the machine see what is typed, and not the ' +
        'variable',
    }),
    'dry-run': Flags.boolean({ description: 'Print what this would change, and change nothing' }),
    mirror: Flags.boolean({ description: 'Make the pinset the same as that of the source: also replace and unpin' }),
    yes: Flags.boolean({ char: 'y', description: 'With --mirror: unpin without asking' }),
    purge: Flags.boolean({ description: 'With --mirror: free the unpinned content now, without the grace period' }),
    follow: Flags.boolean({ description: 'Go on with what changes in the source, until the command is stopped' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(PinImport)
    const { from, follow, 'dry-run': dryRun } = flags
    if (!args.source)
      throw new ClientError('', from === 'file' ? 'need a file, or - for the standard input' : 'need an address')
    if (follow && (dryRun || from === 'file'))
      throw new ClientError('', `--follow does not go with ${dryRun ? '--dry-run' : 'a file'}`)
    if (flags.purge && !flags.mirror)
      throw new ClientError('', '--purge needs --mirror: without it nothing is unpinned')
    const { Importer, Mirror, openSource, Progress, placedPins, Report } = await import('../../import/index.ts')
    const warn = (text: string) => process.stderr.write(`warning: ${text}\n`)
    const source = openSource(from, {
      place: args.source,
      credentials: flags['from-auth'],
      warn,
      mustBeComplete: flags.mirror,
    })
    if (source === undefined) throw new ClientError('', '--from is file, cluster, kubo or service')
    const { client, out } = await this.session(flags)
    const report = new Report(out, dryRun)
    const deps = {
      ...{ client, dryRun, isFollowing: follow, now: () => this.now() },
      source: { pins: () => placedPins(source, client.peers()), has: source.has },
    }
    const importer = flags.mirror
      ? new Mirror({
          ...deps,
          purges: flags.purge,
          confirm: flags.yes ? undefined : terminalConfirm({ readsStdin: args.source === '-' }),
          tell: (text) => report.tell(text),
        })
      : new Importer(deps)
    for (let isFirst = true; ; isFirst = false) {
      const start = performance.now()
      const progress = new Progress(report)
      try {
        await importer.run(progress)
      } catch (err) {
        // Only the first reading must succeed. After it, a source or a cluster that does not answer is tried again.
        if (isFirst) throw err
        report.tell(`error${err instanceof ClientError ? ` ${err.doing}` : ''}: ${errorText(err)}`)
      } finally {
        report.end(progress.tally, isFirst)
      }
      if (!follow) {
        if (progress.tally.failed > 0) throw new Ended(EXIT.client)
        return
      }
      await timers.setTimeout(Math.max(PAUSE_MS, performance.now() - start))
    }
  }
}
