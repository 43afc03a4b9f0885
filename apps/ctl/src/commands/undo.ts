import { Args, Flags } from '@cluster/cli'
import { type HistoryEntry, isCompleteCid, isUnsetTime, millisOf, PinType, type RestoredPin } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { terminalConfirm } from '../confirm.ts'
import { escapeForTerminal, escapeStrings } from '../format/escape.ts'
import { entryText } from '../format/history.ts'
import { countOf } from '../format/human.ts'
import { type StepCounts, undoSummary, VERSION } from '../format/restored.ts'
import { entriesOf } from '../history-names.ts'
import { lookUp, quoted, suggestName } from '../pin-names.ts'
import { printSteps } from '../steps.ts'
import { NO_HISTORY, requireRoute } from '../unknown-route.ts'
import { BaseCommand, type Session } from './base-command.ts'

const OPERATION_ID = /^[0-9a-f]{12}$/
/** How many operations are searched for a removed pin whose name was mistyped. */
const RECENT_OPERATIONS = 100

export class Undo extends BaseCommand {
  static override summary = 'Restore the pins that an operation unpinned or overwrote'
  static override description = `
This command restores the pins of one operation from "ipfs-cluster-ctl history", with
all their options and shards. It removes nothing: pins that the operation added are kept.
It makes nothing public: it starts no share, and adds no version to a site.
An expiry that has passed does not return.
A name or a CID stands for the latest operation that removed or changed that pin.

Garbage collection may have deleted the content since. The command asks the peers, and
lists each pin whose content is gone, or can only be on a peer that does not respond.
That can take as long as reading the content. Go peers cannot
check theirs, which causes only a warning.

The exit code is 0 only if every pin of the operation is back: none has failed, is missing
from the history or is listed for its content. It is 1 if the operation has only changed links.

$ ipfs-cluster-ctl undo photos`
  static override argsUsage = '<operation|Name|CID>'
  static override args = { operation: Args.string() }
  static override flags = {
    'dry-run': Flags.boolean({ description: 'List the pins that would be restored, without changing them' }),
  }

  async run(): Promise<void> {
    const { args, argv, flags } = await this.parse(Undo)
    if (!args.operation || argv.length > 1)
      throw new ClientError('', 'need one operation or name: "ipfs-cluster-ctl history" lists them')
    await requireRoute(NO_HISTORY, undo(await this.session(flags), args.operation, flags['dry-run']))
  }
}

async function undo(session: Session, text: string, isDryRun: boolean): Promise<void> {
  const { client, out } = session
  const operation = OPERATION_ID.test(text) ? text : await latestOperation(session, text, isDryRun)
  // A script that names an operation gets the API's words, which call a version a request.
  const countsVersionsAsPins = !out.isJson && (process.stdout.isTTY || operation !== text)
  const found = { gone: 0, unknown: 0, unchecked: 0 }
  async function* steps(): AsyncGenerator<RestoredPin> {
    for await (const step of client.undo(operation, { isDryRun, checksContent: true })) {
      const { content, contentNote = '' } = step
      if (content !== undefined) found[content]++
      const error = content === 'gone' || content === 'unknown' ? contentNote || content : step.error
      const isVersion = countsVersionsAsPins && step.what === VERSION
      yield { ...step, error, ...(isVersion && { what: '' }) }
    }
  }
  const summary = (counts: StepCounts) => undoSummary(counts, isDryRun)
  const note = (count: number, rest: string) =>
    count > 0 && process.stderr.write(`The content of ${countOf(count, 'pin')} ${rest}\n`)
  try {
    await printSteps(steps(), out, { isDryRun, summary, needsAll: true })
  } finally {
    const waiting =
      ' Such a pin is listed again, and waits for its content: add the same files again, or remove it with "pin rm".'
    note(found.gone, `is not in the cluster: it was deleted, or never fetched.${isDryRun ? '' : waiting}`)
    note(found.unknown, 'was not found. Run the command again when all peers and their IPFS nodes are up.')
    note(found.unchecked, 'may be on a Go peer, which cannot check it. "status" shows whether it is pinned again.')
  }
}

/** The history has the rename of a version as its removal under the former name. */
const isRename = ({ command, change }: HistoryEntry): boolean => command === 'edit' && change === 'unpin'

/** Text that matches no entry is returned as it is, so that the peer reports an unknown operation. */
async function latestOperation(session: Session, text: string, isDryRun: boolean): Promise<string> {
  const entries = await entriesOf(session, text).catch(async (err: unknown) => {
    if (!(err instanceof ClientError)) throw err
    const recent = await Array.fromAsync(session.client.operations({ limit: RECENT_OPERATIONS }))
    await suggestName(
      session,
      text,
      recent.flatMap(({ names = [] }) => names),
    )
    return []
  })
  const versions = entries.some(isRename) ? ((await lookUp(session, text))?.pins ?? []) : []
  // A renamed version keeps its time, which tells it from one of another name.
  const hasName = (entry: HistoryEntry) => {
    const { cid, name, timestamp } = entry.pin
    if (name === text) return true
    if (!isRename(entry) || isUnsetTime(timestamp)) return false
    // In the entries that release 1.3.0 has stored, the time of a version is its `addedAt`.
    const isThen = (time: number) => Math.abs(time - millisOf(timestamp)) < 1_000
    return versions.some((now) => now.cid === cid && (isThen(now.date) || isThen(now.addedAt)))
  }
  // The removal of a pin with the same content and another name is not what the user means.
  const latest = entries.find((entry) => isCompleteCid(text) || hasName(entry) || entry.change === 'overwrite')
  if (latest === undefined) return text
  const { operation, pin: wanted } = latest
  process.stderr.write(`Latest change: ${entryText(escapeStrings(latest))}\n`)
  if (isDryRun) return operation
  // Objects with the same content are separate things.
  const isOther = ({ cid, name }: HistoryEntry['pin']) => cid !== wanted.cid || name.startsWith('s3://')
  let others = 0
  for await (const entry of session.client.history({ operation }))
    if (entry.pin.type & (PinType.data | PinType.meta) && isOther(entry.pin) && !hasName(entry)) others++
  const also = `the operation on ${quoted(text)} also changed ${countOf(others, 'other pin')}`
  if (others === 0 || (await terminalConfirm()?.(`Undo all of it, although ${also}?`))) return operation
  throw new ClientError(
    '',
    `nothing was changed: ${also}. To restore them all, use "undo ${escapeForTerminal(operation)}"`,
  )
}
