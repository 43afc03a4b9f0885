import { Flags } from '@cluster/cli'
import type { GlobalPinInfo, PeerStatus } from '@cluster/interface'
import { filterBitsOf, ROUTES } from '@cluster/interface/api'
import type { RestClient, StatusSelection } from '@cluster/rest-api/client'
import { selectionArgument } from '../arguments.ts'
import { ClientError } from '../client-error.ts'
import { addWaitFlags, consistentFlag, selectionFlags, tableFlag } from '../flags.ts'
import { statusColumns } from '../format/columns.ts'
import { StatusNotes } from '../format/status-notes.ts'
import { isTable, printList } from '../format/table.ts'
import { statusText } from '../format/text.ts'
import { resolveCids } from '../pin-names.ts'
import { forTable, hintAtSearch, refuseFilters } from '../pin-search.ts'
import { requireReplicaCounts } from '../unknown-route.ts'
import { BaseCommand } from './base-command.ts'
import { waitWithProgress } from './pin/status-after.ts'

const FILTERS = [
  'cluster_error',
  'error',
  'pin_error',
  'pin_queued',
  'pinned',
  'pinning',
  'queued',
  'remote',
  'sharded',
  'unexpectedly_unpinned',
  'unpin_error',
  'unpin_queued',
  'unpinned',
  'unpinning',
]

const CONDITIONS = ['under-replicated', 'unavailable', 'degraded', 'misplaced'] as const

export class Status extends BaseCommand {
  static override summary = 'Retrieve the status of tracked items'
  static override description = `
This command retrieves the status of the CIDs tracked by IPFS Cluster, including
which member is pinning them and any errors. If a CID is provided, the status
is fetched only for that item. The meta-pins of sharded content are included in the
response.

The status of a CID may be out of date. To recheck it and retry failed pins, run
"recover".

With --no-table, an additional line shows the size of an item if it is known, and
its confirmed replicas if it is under-replicated. The table leaves out the pins
that store sites, takedowns and objects, unless it is filtered by status or replicas.

With --wait, the command first waits until the given CIDs are pinned. If one
fails, it prints the cause, and the exit code is 1.`
  static override argsUsage = '[CID|Name]...'

  static override flags = {
    local: Flags.boolean({ description: 'query only the contacted peer' }),
    filter: Flags.string({
      helpValue: FILTERS,
      description: `Comma-separated list of filters: ${FILTERS.join(', ')}`,
    }),
    'under-replicated': Flags.boolean({ description: 'only items with fewer confirmed replicas than required' }),
    unavailable: Flags.boolean({ description: 'only items without any confirmed replica' }),
    degraded: Flags.boolean({ description: 'only items that have their minimum of replicas, but not their maximum' }),
    misplaced: Flags.boolean({ description: 'only items whose replicas could span more failure domains' }),
    ...selectionFlags,
    ...consistentFlag,
    ...addWaitFlags,
    ...tableFlag,
  }

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(Status)
    refuseFilters(flags, argv, { hasFilter: flags.filter !== undefined })
    const filter = filterOf(flags.filter)
    const conditions = CONDITIONS.filter((name) => flags[name])
    const [condition] = conditions
    if (condition !== undefined && argv.length > 0)
      throw new ClientError('', `--${condition} filters the whole pinset and cannot be combined with CIDs`)
    if (conditions.length > 1 && (flags.degraded || flags.misplaced))
      throw new ClientError('', `--${conditions.join(' and --')} cannot be combined: list them one at a time`)
    if (flags.wait && argv.length === 0) throw new ClientError('', '--wait needs the CIDs to wait for')
    const session = await this.session(flags)
    const { client, out } = session
    const cids = argv.length === 0 ? [] : await resolveCids(session, argv)
    if (flags.wait) for (const cid of cids) await waitUntilPinned(client, cid, flags['wait-timeout'])
    const { local, consistent, unavailable: isUnavailable, degraded: isDegraded, misplaced: isMisplaced } = flags
    const isUnderReplicated = flags['under-replicated']
    const options = {
      local,
      consistent,
      isUnderReplicated,
      isUnavailable,
      isDegraded,
      isMisplaced,
      ...selectionArgument(flags),
    }
    // Fail if the contacted peer does not support replica counts. Such a peer would not apply the replica filters
    // correctly, and an empty result would wrongly suggest that all pins are healthy.
    if (condition) await requireReplicaCounts(client.replicaHealth())
    const columns = isTable(out, flags) ? statusColumns({ hasAllPeers: !local && filter === 0 }) : undefined
    const isWholeList = cids.length === 0 && !isUnderReplicated && condition === undefined
    const list = (more = {}) => statuses(client, cids, filter, { ...options, ...more })
    const omissions: string[] = []
    // A search for faults includes records and objects, because the counts of unhealthy pins do.
    const listed =
      columns && isWholeList && filter === 0 ? forTable(client, flags, list, (text) => omissions.push(text)) : list()
    const notes = columns && new StatusNotes()
    await printList(out, { codec: ROUTES.statusAll.answer.codec, text: statusText, columns }, async (print) => {
      for await (const info of hintAtSearch(checked(listed), flags, session)) {
        notes?.add(info)
        await print(info)
      }
    })
    for (const text of omissions) process.stderr.write(`${text}\n`)
    await notes?.print(local ? undefined : client)
    if (isWholeList) await warnAboutReplicas(client)
  }
}

/** Throws PIN_NOT_FOUND instead of waiting for a CID that nobody has pinned. */
async function waitUntilPinned(client: RestClient, cid: string, timeoutMs: number): Promise<void> {
  const { replicationFactorMin: minimum } = await client.allocation(cid)
  await waitWithProgress(client, { cid, target: 'pinned', minimum, timeoutMs })
}

/**
 * Warns about under-replicated and unavailable pins, on stderr so that stdout contains only the list. Prints nothing
 * for a Go peer, which does not report these counts.
 */
async function warnAboutReplicas(client: RestClient): Promise<void> {
  const { replicas } = await client.ready().catch((): Partial<PeerStatus> => ({}))
  if (replicas === undefined) return
  const warn = (count: number, state: string, flag: string) => {
    const pins = count === 1 ? '1 pin is' : `${count} pins are`
    if (count > 0) process.stderr.write(`${pins} ${state}: see \`ipfs-cluster-ctl status --${flag}\`\n`)
  }
  warn(replicas.underReplicated, 'under-replicated', 'under-replicated')
  warn(replicas.unavailable, 'unavailable', 'unavailable')
  warn(replicas.degraded ?? 0, 'below the maximum replication factor', 'degraded')
  warn(replicas.misplaced ?? 0, 'in too few failure domains', 'misplaced')
}

async function* statuses(
  client: RestClient,
  cids: readonly string[],
  filter: number,
  options: StatusSelection,
): AsyncIterable<GlobalPinInfo> {
  const [cid] = cids
  const { local = false, consistent = false } = options
  if (cid === undefined) yield* client.statusAll(filter, options)
  else if (cids.length === 1) yield await client.status(cid, { local, consistent })
  else yield* client.statusCids(cids, { local, consistent })
}

/**
 * Passes statuses through, and throws if an item is not a pin status. That happens when --host points to another API
 * that also serves `/pins`, such as the pinning service API.
 */
async function* checked(infos: AsyncIterable<GlobalPinInfo>): AsyncIterable<GlobalPinInfo> {
  for await (const info of infos) {
    if (info.cid === '')
      throw new ClientError('', 'the response is not a pin status: does --host point to the REST API of a cluster?')
    yield info
  }
}

/**
 * Parses a status filter. Status names are case-insensitive, since listings show them in uppercase. As in Go, unknown
 * names are ignored if at least one name is known.
 */
function filterOf(text: string | undefined): number {
  if (text === undefined) return 0
  const names = text.replaceAll(' ', '').toLowerCase().split(',')
  const bits = names.reduce((sum, name) => sum | (filterBitsOf(name) ?? 0), 0)
  if (bits === 0) throw new ClientError('parsing filter flag', 'invalid filter name')
  return bits
}
