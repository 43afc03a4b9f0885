import { Args, Flags } from '@cluster/cli'
import { PinType } from '@cluster/interface'
import { pinTypeOf, ROUTES } from '@cluster/rest-api/contract'
import { cidArgument, eachArgument, selectionArgument } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { consistentFlag, selectionFlags } from '../../flags.ts'
import { pinText } from '../../format/text.ts'
import { BaseCommand } from '../base-command.ts'

export class PinLs extends BaseCommand {
  static override summary = 'List items in the cluster pinset'
  static override description = `
This command will list the CIDs which are tracked by IPFS Cluster and to which
peers they are currently allocated. This list does not include any monitoring
information about the IPFS status of the CIDs, it merely represents the list of
pins which are part of the shared state of the cluster. For IPFS-status
information about the pins, use "status".`
  static override argsUsage = '[CID1] [CID2]...'
  static override args = { cid: Args.string() }
  static override flags = {
    filter: Flags.string({
      default: 'all',
      helpValue: ['all', 'pin', 'meta-pin', 'clusterdag-pin', 'shard-pin'],
      description: 'Comma separated list of pin types: all, pin, meta-pin, clusterdag-pin, shard-pin',
    }),
    ...selectionFlags,
    ...consistentFlag,
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PinLs)
    const { codec } = ROUTES.allocations.answer
    const read = { consistent: flags.consistent }
    if (argv.length > 0) {
      const cids = eachArgument(argv, cidArgument)
      const { client, out } = await this.session(flags)
      return this.forEach(cids, async (cid) => out.value(await client.allocation(cid, read), codec, pinText))
    }
    const filter = filterOf(flags.filter)
    const selection = selectionArgument(flags)
    const { client, out } = await this.session(flags)
    await out.stream(client.allocations(filter, { ...read, ...selection }), codec, pinText)
  }
}

/**
 * Parses a filter of pin types. Type names are case-insensitive, since listings show them in uppercase. Unknown names
 * are ignored, as in Go, but a filter with only unknown names is an error.
 */
function filterOf(text: string): number {
  const bits = text.split(',').reduce((sum, name) => sum | (pinTypeOf(name.trim().toLowerCase()) ?? 0), 0)
  if (bits === 0) throw new ClientError('parsing filter flag', `invalid filter name: ${text}`)
  return (bits & PinType.all) === PinType.all ? PinType.all : bits
}
