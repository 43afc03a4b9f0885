import { Args, Flags } from '@cluster/cli'
import { PinType, pinTypeOf } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { selectionArgument } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { consistentFlag, selectionFlags, tableFlag } from '../../flags.ts'
import { peerNames, pinColumns } from '../../format/columns.ts'
import { isTable, printList } from '../../format/table.ts'
import { pinText } from '../../format/text.ts'
import { LARGEST_MAX, largestPins } from '../../largest-pins.ts'
import { resolveCids } from '../../pin-names.ts'
import { forTable, hintAtSearch, refuseFilters } from '../../pin-search.ts'
import { BaseCommand } from '../base-command.ts'

export class PinLs extends BaseCommand {
  static override summary = 'List items in the cluster pinset'
  static override description = `
This command lists the pins and the peers to which they are allocated. For their
status in IPFS, use "status".

The table leaves out the pins that store sites, takedowns and objects: see "sites",
"denylist" and "buckets". A size includes the blocks that a pin shares with others.`
  static override argsUsage = '[CID|Name]...'
  static override args = { cid: Args.string() }
  static override flags = {
    filter: Flags.string({
      default: 'all',
      helpValue: ['all', 'pin', 'meta-pin', 'clusterdag-pin', 'shard-pin'],
      description: 'Comma separated list of pin types: all, pin, meta-pin, clusterdag-pin, shard-pin',
    }),
    sort: Flags.string({
      options: ['size'],
      helpValue: 'size',
      description: `List the largest pins first, up to ${LARGEST_MAX}. Unknown sizes come last`,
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
    if (flags.sort && argv.length > 0)
      throw new ClientError('', '--sort orders the whole pinset and cannot be combined with CIDs or names')
    const session = await this.session(flags)
    const { client, out } = session
    const columns = isTable(out, flags) ? pinColumns(await peerNames(client)) : undefined
    const notes: string[] = []
    await printList(out, { codec, text: pinText, columns }, async (print) => {
      if (argv.length > 0)
        return this.forEach(await resolveCids(session, argv), async (cid) => print(await client.allocation(cid, read)))
      const filter = filterOf(flags.filter)
      const selection = { ...read, ...selectionArgument(flags) }
      const list = (more = {}) =>
        flags.sort
          ? largestPins(client, filter, { ...selection, ...more }, (text) => notes.push(text))
          : client.allocations(filter, { ...selection, ...more })
      const pins = columns ? forTable(client, flags, list, (text) => notes.push(text)) : list()
      for await (const pin of hintAtSearch(pins, flags, session)) await print(pin)
    })
    for (const text of notes) process.stderr.write(`${text}\n`)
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
