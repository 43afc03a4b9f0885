import { Args, Flags } from '@cluster/cli'
import type { HistoryEntry, OperationSummary } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { ClientError, EXIT, SilentExit } from '../client-error.ts'
import { terminalConfirm } from '../confirm.ts'
import { tableFlag } from '../flags.ts'
import { entryColumns, entryText, OPERATION_COLUMNS, operationText, purgedText } from '../format/history.ts'
import { countOf } from '../format/human.ts'
import { type Column, isTable, type ListFormat, printList } from '../format/table.ts'
import { entriesOf } from '../history-names.ts'
import { NO_HISTORY, requireRoute } from '../unknown-route.ts'
import { BaseCommand, type Session } from './base-command.ts'

export class History extends BaseCommand {
  static override summary = 'List operations that unpinned or overwrote pins'
  static override description = `
This command lists the operations that removed pins or overwrote their options, newest
first; on a terminal and in JSON, with the names of the pins. With a CID, a name or
--operation it lists the pins, also if they are gone, and in JSON their previous options.
"ipfs-cluster-ctl undo" restores them.

Content that is unpinned in bulk is protected from garbage collection for a grace period.
--purge ends the grace period now, for one operation or for all. On a terminal it asks
for confirmation. Its exit code is 0 only if every peer has confirmed the purge.`
  static override argsUsage = '[CID|Name]'
  static override args = { cid: Args.string() }
  static override flags = {
    operation: Flags.string({ description: 'List only the pins of this operation' }),
    limit: Flags.integer({ default: 100, description: 'Maximum number of operations to list' }),
    purge: Flags.boolean({
      description: 'End the grace period now, so that "ipfs gc" can delete the unpinned content',
      exclusive: ['limit'],
    }),
    yes: Flags.boolean({ char: 'y', description: 'Purge without asking' }),
    ...tableFlag,
  }

  async run(): Promise<void> {
    const { args, argv, flags } = await this.parse(History)
    const { operation } = flags
    // Reject an empty --operation. Also reject a positional argument that is combined with --purge. If either mistake
    // were ignored, --purge would apply to all operations instead of one.
    if (operation === '') throw new ClientError('', '--operation is empty')
    if (flags.purge && argv.length > 0)
      throw new ClientError(
        '',
        '--purge takes no argument: select an operation with --operation, or omit --operation to purge all operations',
      )
    if (argv.length > 1) throw new ClientError('', 'need at most one CID or name')
    const session = await this.session(flags)
    if (flags.purge) return requireRoute(NO_HISTORY, purge(session, operation, flags.yes))
    const asTable = isTable(session.out, flags)
    const columns = asTable ? entryColumns(args.cid === undefined ? 'operation' : 'pin') : undefined
    if (args.cid !== undefined)
      return listPins(session, await requireRoute(NO_HISTORY, entriesOf(session, args.cid, operation)), columns)
    await requireRoute(
      NO_HISTORY,
      operation === undefined
        ? listOperations(session, flags.limit, asTable)
        : listPins(session, session.client.history({ operation }), columns),
    )
  }
}

async function listOperations({ client, out }: Session, limit: number, asTable: boolean): Promise<void> {
  const format = {
    codec: ROUTES.operations.answer.codec,
    text: (each: OperationSummary) => operationText(each, process.stdout.isTTY),
    columns: asTable ? OPERATION_COLUMNS : undefined,
  }
  const count = await printAll(out, format, client.operations({ limit }))
  if (count === 0) process.stderr.write('The history is empty.\n')
  if (count === limit) process.stderr.write('There may be older operations: increase --limit to list them.\n')
}

async function listPins(
  { out }: Session,
  entries: Iterable<HistoryEntry> | AsyncIterable<HistoryEntry>,
  columns: readonly Column<HistoryEntry>[] | undefined,
): Promise<void> {
  const count = await printAll(out, { codec: ROUTES.history.answer.codec, text: entryText, columns }, entries)
  if (count === 0) process.stderr.write('No matching history entries.\n')
}

/** Returns the number of items. */
async function printAll<T>(
  out: Session['out'],
  format: ListFormat<T>,
  items: Iterable<T> | AsyncIterable<T>,
): Promise<number> {
  let count = 0
  await printList(out, format, async (print) => {
    for await (const item of items) {
      await print(item)
      count++
    }
  })
  return count
}

async function purge({ client, out }: Session, operation: string | undefined, isConfirmed: boolean): Promise<void> {
  const confirm = isConfirmed ? undefined : terminalConfirm()
  const question =
    `End the grace period for the content unpinned by ${operation === undefined ? 'ALL operations' : `operation ${operation}`}? ` +
    'Garbage collection will then delete that content, and "undo" cannot recover it.'
  if (confirm !== undefined && !(await confirm(question))) throw new ClientError('', 'cancelled: nothing was changed')
  const peers = await client.purge({ operation })
  for (const peer of peers) await out.item(peer, ROUTES.purge.answer.codec, purgedText)
  const failed = peers.filter(({ error }) => error !== '').length
  if (peers.length > 0 && failed === 0) return
  process.stderr.write(
    `${failed === 0 ? 'The peers' : countOf(failed, 'peer')} did not confirm the purge, and may keep the unpinned content until its grace period ends. Run the command again later.\n`,
  )
  throw new SilentExit(EXIT.client)
}
