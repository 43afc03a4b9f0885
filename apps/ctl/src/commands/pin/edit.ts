import { Args, Flags } from '@cluster/cli'
import { contentPath, isCompleteCid, type PinEdit, type PinSelection, type RestoredPin } from '@cluster/interface'
import type { Interfaces } from '@oclif/core'
import { cidArgument, expireArgument, metadataArgument, readsList, timeArgument } from '../../arguments.ts'
import { ClientError } from '../../client-error.ts'
import { type Confirm, terminalConfirm } from '../../confirm.ts'
import { filterFlag, selectionFlags } from '../../flags.ts'
import { escapeStrings } from '../../format/escape.ts'
import { countOf } from '../../format/human.ts'
import { restoredText } from '../../format/restored.ts'
import { readPaths } from '../../pin-list.ts'
import { suggestName } from '../../pin-names.ts'
import { printSteps } from '../../steps.ts'
import { requireRoute } from '../../unknown-route.ts'
import { BaseCommand } from '../base-command.ts'

/** Maximum number of changes listed in the confirmation prompt. */
const EXAMPLES = 10
/** The limit of the route. */
const CIDS_MAX = 100_000

const repeated = (helpValue: string, description: string) =>
  Flags.string({ multiple: true, default: [], helpValue, description: `${description}. Can be repeated` })

const FLAGS = {
  name: Flags.string({ char: 'n', description: 'Rename the pins' }),
  'remove-name': Flags.boolean({ description: 'Remove the name' }),
  replication: Flags.integer({
    char: 'r',
    description: 'Set both replication factors: -1 is every peer, and 0 the cluster default',
  }),
  'replication-min': Flags.integer({ aliases: ['rmin'], description: 'Set the minimum replication factor' }),
  'replication-max': Flags.integer({ aliases: ['rmax'], description: 'Set the maximum replication factor' }),
  'expire-in': filterFlag({ helpValue: 'DURATION', description: 'Unpin after this time from now, such as 30d' }),
  'no-expiry': Flags.boolean({ description: 'Remove the expiry' }),
  metadata: repeated('KEY=VALUE', 'Set a metadata key, and keep the others'),
  'remove-metadata': repeated('KEY', 'Remove a metadata key'),
  all: Flags.boolean({ description: 'Edit all pins' }),
  search: selectionFlags.search,
  'with-metadata': repeated('KEY=VALUE', 'Only pins with this metadata'),
  after: selectionFlags.after,
  before: selectionFlags.before,
  'dry-run': Flags.boolean({ description: 'List what would change, and change nothing' }),
  yes: Flags.boolean({ char: 'y', description: 'Do not ask for confirmation' }),
}
type Values = Interfaces.InferredFlags<typeof FLAGS>

export class PinEditCommand extends BaseCommand {
  static override summary = 'Change the name, replication, expiry or metadata of pins'
  static override description = `
Changes only the options that you give. "undo" reverts the whole command.

  pin edit --name taxes tax-2026.pdf
  pin edit --replication 2 --all
  pin edit --expire-in 30d --search draft
  pin edit --replication 2 s3://photos

A name selects all its versions, and s3://BUCKET all its objects. With -, the
command reads CIDs from the standard input, one per line. The pins of other
accounts are never selected. On a terminal, it asks before it changes several pins.`
  static override argsUsage = '<NAME|CID>... | - | --all'
  static override args = { pin: Args.string() }
  static override flags = FLAGS

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(PinEditCommand)
    const edit = editOf(flags, this.now())
    const selection = await selectionOf(argv.map(String), flags)
    const session = await this.session(flags)
    const { client, out } = session
    const isDryRun = flags['dry-run']
    const confirm = isDryRun || flags.yes ? undefined : terminalConfirm({ readsStdin: argv.includes('-') })
    async function* steps() {
      let hasSearched = false
      for await (const step of client.editPins(selection, edit, { isDryRun })) {
        yield step
        // The peer reports a name that selects nothing in the place of a CID.
        if (hasSearched || step.error === '' || !selection.names?.includes(step.cid)) continue
        hasSearched = true
        await suggestName(session, step.cid)
      }
    }
    const run = async () => {
      if (confirm !== undefined) await confirmEdits(client.editPins(selection, edit, { isDryRun: true }), confirm)
      await printSteps(steps(), out, {
        isDryRun,
        summary: ({ change, keep, failed }) =>
          `${change} ${isDryRun ? 'to be ' : ''}changed, ${keep > 0 ? `${keep} unchanged, ` : ''}${failed} failed`,
      })
    }
    // Go peers lack the route.
    await requireRoute('cannot edit pins', run())
  }
}

const conflict = (a: string, b: string) => new ClientError('', `${a} cannot be combined with ${b}`)

function editOf(flags: Values, nowMs: number): PinEdit {
  const { name, replication, 'replication-min': min, 'replication-max': max, 'remove-metadata': removed } = flags
  if (replication !== undefined && (min ?? max) !== undefined) throw conflict('--replication', '--rmin or --rmax')
  if (flags['no-expiry'] && flags['expire-in']) throw conflict('--no-expiry', '--expire-in')
  // An unset shell variable must not erase names.
  if (name === '') throw new ClientError('', '--name is empty: give a name, or use --remove-name')
  if (flags['remove-name'] && name) throw conflict('--remove-name', '--name')
  const set = metadataArgument(flags.metadata)
  const both = removed.find((key) => Object.hasOwn(set, key))
  if (both !== undefined) throw conflict(`--remove-metadata ${both}`, 'a value for that key')
  return {
    name: flags['remove-name'] ? '' : name,
    replicationFactorMin: replication ?? min,
    replicationFactorMax: replication ?? max,
    expireAt: flags['no-expiry'] ? null : expireArgument(flags['expire-in'] ?? '', nowMs),
    metadata: { ...set, ...Object.fromEntries(removed.map((key) => [key, null])) },
  }
}

/** The CID, if the text is a CID or the path of one. */
function cidIn(text: string): string | undefined {
  const [, cid = ''] = /^\/ipfs\/([^/]+)\/?$/.exec(contentPath(text) ?? '') ?? []
  return isCompleteCid(cid) ? cid : undefined
}

async function selectionOf(args: readonly string[], flags: Values): Promise<PinSelection> {
  const [filter] = (['search', 'with-metadata', 'after', 'before'] as const).filter((flag) => flags[flag]?.length)
  if (flags.all || filter !== undefined) {
    if (args.length > 0) throw conflict(`--${filter ?? 'all'}`, 'CIDs or names')
    // In `pin ls`, --name is a filter.
    if (flags.name !== undefined)
      throw new ClientError(
        '',
        '--name would give all these pins one name. Fix: select pins by name or CID, as arguments',
      )
    const [after, before] = [timeArgument('after', flags.after), timeArgument('before', flags.before)]
    return { filter: { search: flags.search, metadata: metadataArgument(flags['with-metadata']), after, before } }
  }
  if (readsList(args, { wait: false }))
    return { cids: (await readPaths(CIDS_MAX)).map((path) => cidIn(path) ?? cidArgument(path)) }
  if (args.length === 0 || args.includes(''))
    throw new ClientError('', 'say which pins to edit: give names or CIDs, a filter such as --search, or --all')
  return { cids: args.flatMap((text) => cidIn(text) ?? []), names: args.filter((text) => cidIn(text) === undefined) }
}

/** Throws ClientError if the user declines. */
async function confirmEdits(plan: AsyncIterable<RestoredPin>, confirm: Confirm): Promise<void> {
  const lines: string[] = []
  let count = 0
  for await (const step of plan)
    if (step.change === 'change' && step.error === '' && ++count <= EXAMPLES)
      lines.push(restoredText(escapeStrings(step)))
  if (count <= 1) return
  if (count > EXAMPLES) lines.push(`and ${count - EXAMPLES} more: --dry-run lists all`)
  if (!(await confirm([...lines, `Change ${countOf(count, 'pin')}?`].join('\n'))))
    throw new ClientError('', 'cancelled: nothing was changed')
}
