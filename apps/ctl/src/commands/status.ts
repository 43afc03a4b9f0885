import { Flags } from '@cluster/cli'
import type { GlobalPinInfo } from '@cluster/interface'
import type { RestClient, StatusSelection } from '@cluster/rest-api/client'
import { filterBitsOf, ROUTES } from '@cluster/rest-api/contract'
import { cidArgument, selectionArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { consistentFlag, selectionFlags } from '../flags.ts'
import { statusText } from '../format/text.ts'
import { BaseCommand } from './base-command.ts'

export class Status extends BaseCommand {
  static override summary = 'Retrieve the status of tracked items'
  static override description = `
This command retrieves the status of the CIDs tracked by IPFS Cluster, including
which member is pinning them and any errors. If a CID is provided, the status
will be only fetched for a single item. Metadata CIDs are included in the status
response.

The status of a CID may not be accurate. A manual sync can be triggered with
"recover". With the --local flag only the peer that is contacted is asked.`
  static override argsUsage = '[CID1] [CID2]...'

  static override flags = {
    local: Flags.boolean({ description: 'run operation only on the contacted peer' }),
    filter: Flags.string({
      default: '',
      description:
        'Comma-separated list of filters: cluster_error, error, pin_error, pin_queued, pinned, pinning, queued, remote, sharded, unexpectedly_unpinned, unpin_error, unpin_queued, unpinned, unpinning',
    }),
    scarce: Flags.boolean({ description: 'only items with fewer copies than their replication factor demands' }),
    ...selectionFlags,
    ...consistentFlag,
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(Status)
    const cids = argv.map((cid) => cidArgument(String(cid)))
    const filter = filterOf(flags.filter)
    const { client, out } = await this.session(flags)
    const { local, consistent, scarce: isScarce } = flags
    const options = { local, consistent, isScarce, ...selectionArgument(flags) }
    await out.stream(checked(statuses(client, cids, filter, options)), ROUTES.statusAll.answer.codec, statusText)
    if (cids.length === 0 && !isScarce) await countScarce(client)
  }
}

/**
 * Says how many pins have too few copies, on stderr: programs that read the list from stdout get the list alone. Go peers do
 * not count such pins, and then nothing is said.
 */
async function countScarce(client: RestClient): Promise<void> {
  const { scarcePins = 0 } = await client.ready().catch((): { scarcePins?: number } => ({}))
  if (scarcePins === 0) return
  const pins = scarcePins === 1 ? '1 pin has' : `${scarcePins} pins have`
  process.stderr.write(`${pins} too few copies: \`ipfs-cluster-ctl status --scarce\` lists them\n`)
}

async function* statuses(
  client: RestClient,
  cids: readonly string[],
  filter: number,
  options: StatusSelection,
): AsyncIterable<GlobalPinInfo> {
  const [cid] = cids
  if (cid === undefined) yield* client.statusAll(filter, options)
  else if (cids.length === 1) yield await client.status(cid, options)
  else yield* client.statusCids(cids, options)
}

/** Throws if this is not an answer of the REST API. Other servers have the same route, such as the pinning service API. */
async function* checked(infos: AsyncIterable<GlobalPinInfo>): AsyncIterable<GlobalPinInfo> {
  for await (const info of infos) {
    if (info.cid === '')
      throw new ClientError('', 'the answer is no status of a pin: is the host a REST API of a cluster?')
    yield info
  }
}

/** The words may be in capitals, as lists show them. Unknown words are ignored if there is also a known one, as in Go. */
function filterOf(text: string): number {
  if (text === '') return 0
  const words = text.replaceAll(' ', '').toLowerCase().split(',')
  const bits = words.reduce((sum, word) => sum | (filterBitsOf(word) ?? 0), 0)
  if (bits === 0) throw new ClientError('parsing filter flag', 'invalid filter name')
  return bits
}
