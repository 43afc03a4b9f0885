import { Args, Flags } from '@cluster/cli'
import { ADMIN_ACCOUNT, type Pin, pinMarks, pinViews } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { cidArgument, eachArgument, readsList } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { filterFlag, statusFlags } from '../../flags.ts'
import { escapeStrings } from '../../format/escape.ts'
import { removeTargets, type Target, targetOf } from '../../name-removal.ts'
import { unlessGone } from '../../unless-gone.ts'
import { BaseCommand } from '../base-command.ts'
import { printAfter, requireReadScope, waitWithProgress } from './status-after.ts'

function stillPinnedNote(pin: Pin): string | undefined {
  const [{ requesters }, name] = [pinViews(pin), pinMarks(pin).versionOf]
  const accounts = requesters.filter((account) => account !== ADMIN_ACCOUNT)
  if (accounts.length > 0)
    return `The administrator's pin is removed, but the content stays pinned for the requests of accounts (${accounts.join(', ')}): see \`ipfs-cluster-ctl requests ls --cid ${pin.cid}\``
  if (requesters.length === 0 && name === undefined) return undefined
  return `The pin is removed, but the content stays pinned as a version of ${name ? `"${name}"` : 'a name'}`
}

export class PinRm extends BaseCommand {
  static override summary = 'Unpin an item from the cluster'
  static override description = `
This command removes a CID from the pinset, and prints its status. The IPFS nodes
that hold the content then unpin it, which may take longer or fail.

Given a name, the command removes all pins and versions with that name, as one
operation that "undo" can revert. If that is several pins or a website, it asks
for confirmation, and a script needs --yes. --cid selects one version.

With - as the only argument, the command reads CIDs or paths from the standard
input, one per line, and unpins them as one operation, which "undo" can revert.
Their content is kept for a grace period. Nothing is unpinned if a line is
invalid. On a terminal, the command asks for confirmation. It exits with 0 only
if every line was unpinned, now or earlier according to "history".`
  static override argsUsage = '<name|CID|Path>...'
  static override args = { path: Args.string() }
  static override flags = {
    ...statusFlags,
    wait: Flags.boolean({ char: 'w', description: 'Wait until the peers report the item as unpinned' }),
    cid: filterFlag({ helpValue: 'CID', description: 'With a name: remove only this version' }),
    'dry-run': Flags.boolean({
      description: 'With a name or -: print what would be unpinned, without unpinning anything',
    }),
    yes: Flags.boolean({ char: 'y', description: 'With a name or -: unpin without asking' }),
    purge: Flags.boolean({
      description: 'With a name or -: let "ipfs gc" delete the unpinned content now, without a grace period',
    }),
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PinRm)
    const options = { isDryRun: flags['dry-run'], purges: flags.purge, isConfirmed: flags.yes }
    const only = flags.cid === undefined ? undefined : cidArgument(flags.cid)
    if (readsList(argv, flags)) {
      if (only !== undefined) throw new ClientError('', '--cid needs a name as the argument')
      const { unpinList } = await import('../../pin-list.ts')
      return unpinList(await this.session(flags), options)
    }
    const session = await this.session(flags)
    const { client } = session
    const targets: Target[] = []
    for (const text of eachArgument(argv, String)) targets.push(await targetOf(session, text, only))
    if (flags.wait) await requireReadScope(session, '--wait')
    const paths = targets.filter((target) => typeof target === 'string')
    if (paths.length < targets.length) {
      const removed = await removeTargets(session, targets, options)
      const wait = {
        mode: 'recursive',
        target: 'unpinned',
        minimum: -1,
        limit: flags['wait-limit'],
        timeoutMs: flags['wait-timeout'],
      } as const
      for (const cid of flags.wait ? removed : [])
        if ((await client.allocation(cid).catch(unlessGone)) === undefined)
          await waitWithProgress(client, { cid, ...wait })
      return
    }
    const listFlag = (['dry-run', 'purge'] as const).find((name) => flags[name])
    if (listFlag !== undefined)
      throw new ClientError('', `--${listFlag} needs - as the argument, and the CIDs on the standard input, or a name`)
    const asOne = paths.length > 1 ? { group: crypto.randomUUID() } : {}
    const { codec } = ROUTES.unpinPath.answer
    await this.forEach(paths, async (path) => {
      const pin = await client.unpinPath(path, asOne)
      const note = stillPinnedNote(escapeStrings(pin))
      if (note === undefined) return printAfter(session, pin, { codec, target: 'unpinned', flags })
      process.stderr.write(`${note}\n`)
      await printAfter(session, pin, { codec, target: 'pinned', flags: { ...flags, wait: false } })
    })
  }
}
