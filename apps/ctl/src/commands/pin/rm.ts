import { Args, Flags } from '@cluster/cli'
import { type Pin, pinViews, VERSION_OF } from '@cluster/interface'
import { ROUTES } from '@cluster/rest-api/contract'
import { pathArgument, readsList } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { statusFlags } from '../../flags.ts'
import { escapeStrings } from '../../format/escape.ts'
import { resolveEach, resolveName } from '../../pin-names.ts'
import { BaseCommand } from '../base-command.ts'
import { commandPrefix, removalAdvice } from './advice.ts'
import { printAfter, requireReadScope } from './status-after.ts'

function stillPinnedNote(pin: Pin): string | undefined {
  const [accounts, name] = [pinViews(pin).requesters, pin.metadata[VERSION_OF]]
  if (accounts.length > 0)
    return `The administrator's pin is removed, but the content stays pinned for the requests of accounts (${accounts.join(', ')})`
  return name && `The pin is removed, but the content stays pinned as a version of the named pin "${name}"`
}

export class PinRm extends BaseCommand {
  static override summary = 'Unpin an item from the cluster'
  static override description = `
This command tells IPFS Cluster to no longer manage a CID. This will trigger
unpinning operations in all the IPFS nodes holding the content.

When the request has succeeded, the command returns the status of the CID in the
cluster. The CID should disappear from the list offered by "pin ls", although
unpinning operations in the cluster may take longer or fail. A CID that accounts
request stays pinned for them, and so does a version of a named pin: "requests
rm" removes those. Given the name of a pin, this command removes nothing, and
prints the commands that do.

With - as the only argument, the command reads CIDs or paths from the standard
input, one per line, and unpins them as one operation, which "undo" can revert.
Their content is kept for a grace period. Nothing is unpinned if a line is
invalid. On a terminal, the command asks for confirmation. It exits with 0 only
if every line was unpinned, now or earlier according to "history".`
  static override argsUsage = '<CID|Path> [CID2|Path2]...'
  static override args = { path: Args.string() }
  static override flags = {
    ...statusFlags,
    'dry-run': Flags.boolean({ description: 'With -: print what would be unpinned, without unpinning anything' }),
    yes: Flags.boolean({ char: 'y', description: 'With -: unpin without asking' }),
    purge: Flags.boolean({
      description: 'With -: allow garbage collection of the unpinned content now, without a grace period',
    }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PinRm)
    if (readsList(argv, flags)) {
      const { unpinList } = await import('../../pin-list.ts')
      const options = { isDryRun: flags['dry-run'], purges: flags.purge, isConfirmed: flags.yes }
      return unpinList(await this.session(flags), options)
    }
    const listFlag = (['dry-run', 'purge'] as const).find((name) => flags[name])
    if (listFlag !== undefined)
      throw new ClientError('', `--${listFlag} needs - as the argument, and the CIDs on the standard input`)
    const session = await this.session(flags)
    const ctl = commandPrefix(flags, (flag) => this.isGiven(flag))
    const paths = await resolveEach(argv, async (text) => {
      const { path, named } = await resolveName(session, text, pathArgument, { isWhole: true })
      if (named === undefined) return path
      throw new ClientError('', await removalAdvice(session, named, ctl))
    })
    if (flags.wait) await requireReadScope(session, '--wait')
    const { codec } = ROUTES.unpinPath.answer
    await this.forEach(paths, async (path) => {
      const pin = await session.client.unpinPath(path)
      const note = stillPinnedNote(escapeStrings(pin))
      if (note === undefined) return printAfter(session, pin, { codec, target: 'unpinned', flags })
      process.stderr.write(`${note}: see \`ipfs-cluster-ctl requests ls --cid ${pin.cid}\`\n`)
      await printAfter(session, pin, { codec, target: 'pinned', flags: { ...flags, wait: false } })
    })
  }
}
