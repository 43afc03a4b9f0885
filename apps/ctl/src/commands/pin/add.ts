import { Args, Flags } from '@cluster/cli'
import { ROUTES } from '@cluster/interface/api'
import { pinOptionsArgument, readsList } from '../../arguments.ts'
import { pinByCidFlags, pinOptionFlags, statusFlags } from '../../flags.ts'
import { pinText } from '../../format/text.ts'
import { allocationsArgument, PEER_HELP } from '../../peer-arguments.ts'
import { pathToPin, resolveEach } from '../../pin-names.ts'
import { BaseCommand } from '../base-command.ts'
import { printAfter, requireReadScope } from './status-after.ts'

export class PinAdd extends BaseCommand {
  static override summary = 'Pin an item in the cluster'
  static override description = `
This command adds a CID to the pinset, and prints its status. The allocated peers
then pin it in IPFS.

If the CID is pinned already, the given options replace those of its pin. An
account's pin instead keeps its name, the later expiry and the higher replication.

A replication factor says how many peers should pin the content: -1 means every
peer, and 0 the cluster's default. The peers in --allocations are preferred, but
the replication factors still apply.
${PEER_HELP}

With --dry-run nothing is pinned: the command prints the resulting pin with its
allocations, or the error that the request would fail with.

With - as the only argument, the command reads CIDs or paths from the standard
input, one per line, and pins them in bulk with the given options. It prints the
lines that failed and a summary, and exits with 0 only if every line was pinned.`
  static override argsUsage = '<CID|Path> [CID2|Path2]...'
  static override args = { path: Args.string() }
  static override flags = {
    ...pinByCidFlags,
    ...pinOptionFlags,
    'dry-run': Flags.boolean({ description: 'Print the resulting pin without pinning anything' }),
    ...statusFlags,
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PinAdd)
    const isList = readsList(argv, flags)
    const given = { ...pinOptionsArgument(flags, this.now()), name: flags.name }
    const session = await this.session(flags)
    const options = { ...given, userAllocations: await allocationsArgument(session.client, flags.allocations) }
    if (flags.wait) await requireReadScope(session, '--wait')
    if (isList) {
      const { pinList } = await import('../../pin-list.ts')
      return pinList(session, options, { isDryRun: flags['dry-run'] })
    }
    const paths = await resolveEach(argv, (text) => pathToPin(session, text))
    await this.forEach(paths, async (path) => {
      if (flags['dry-run']) {
        const { client, out } = session
        return out.value(await client.pinPathDryRun(path, options), ROUTES.planPath.answer.codec, pinText)
      }
      const pin = await session.client.pinPath(path, options)
      if ((options.name !== '' && pin.name !== options.name) || (flags['expire-in'] && pin.expireAt === undefined))
        process.stderr.write(
          'This CID was pinned already, and keeps its name and expiry. To change them, use "pin edit".\n',
        )
      await printAfter(session, pin, {
        codec: ROUTES.pinPath.answer.codec,
        target: 'pinned',
        flags,
      })
    })
  }
}
