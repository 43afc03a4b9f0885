import { Args, Flags } from '@cluster/cli'
import { PinType } from '@cluster/interface'
import { pinTypeOf, ROUTES } from '@cluster/rest-api/contract'
import { selectionArgument } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { consistentFlag, selectionFlags, tableFlag } from '../../flags.ts'
import { peerNames, pinColumns } from '../../format/columns.ts'
import { printList } from '../../format/table.ts'
import { pinText } from '../../format/text.ts'
import { resolveCids } from '../../pin-names.ts'
import { checkSearch, hintAtSearch, refuseFilters } from '../../pin-search.ts'
import { BaseCommand } from '../base-command.ts'

export class PinLs extends BaseCommand {
  static override summary = 'List items in the cluster pinset'
  static override description = `
This command will list the CIDs which are tracked by IPFS Cluster and to which
peers they are currently allocated. This list does not include any monitoring
information about the IPFS status of the CIDs, it merely represents the list of
pins which are part of the shared state of the cluster. For IPFS-status
information about the pins, use "status".`
  static override argsUsage = '[CID|Name]...'
  static override args = { cid: Args.string() }
  static override flags = {
    filter: Flags.string({
      default: 'all',
      helpValue: ['all', 'pin', 'meta-pin', 'clusterdag-pin', 'shard-pin'],
      description: 'Comma separated list of pin types: all, pin, meta-pin, clusterdag-pin, shard-pin',
    }),
    ...selectionFlags,
    ...consistentFlag,
    ...tableFlag,
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PinLs)
    const { codec } = ROUTES.allocations.answer
    const read = { consistent: flags.consistent }
    refuseFilters(flags, argv, { hasFilter: filterOf(flags.filter) !== PinType.all })
    const session = await this.session(flags)
    const { client, out } = session
    const columns = flags.table ? pinColumns(await peerNames(client)) : undefined
    await printList(out, { codec, text: pinText, columns }, async (print) => {
      if (argv.length > 0)
        return this.forEach(await resolveCids(session, argv), async (cid) => print(await client.allocation(cid, read)))
      const pins = client.allocations(filterOf(flags.filter), { ...read, ...selectionArgument(flags) })
      for await (const pin of hintAtSearch(checkSearch(pins, flags), flags)) await print(pin)
    })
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
