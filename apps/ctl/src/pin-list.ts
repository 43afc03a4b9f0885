import { type BulkOptions, errorText, type PinOptions, type RestoredPin, Utf8Stream } from '@cluster/interface'
import type { BulkPathChange } from '@cluster/rest-api/client'
import { openRereadable } from '@cluster/runtime/rereadable'
import { pathArgument } from './arguments.ts'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { type Confirm, terminalConfirm } from './confirm.ts'
import { escapeError, escapeStrings } from './format/escape.ts'
import { countOf } from './format/human.ts'
import { NOT_RECORDED, restoredText } from './format/restored.ts'
import { printSteps } from './steps.ts'

/** No path is longer, so the input is not a list. */
const LINE_MAX = 64 * 1024
/** Maximum number of removals listed in the confirmation prompt. */
const EXAMPLES = 10

const unreadable = (why: string) => new ClientError('reading the standard input', why)

/** Yields the lines of UTF-8 or UTF-16 text, a chunk at a time. */
async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<readonly string[]> {
  const utf8 = new Utf8Stream()
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of chunks) {
    // A final CR stays in `rest`, because it may be the first half of a CRLF.
    const lines = (rest + decoder.decode(utf8.push(chunk), { stream: true })).split(/\r\n|\r(?!$)|\n/)
    rest = lines.pop() ?? ''
    yield lines
    if (rest.length > LINE_MAX) throw unreadable(`a line exceeds ${LINE_MAX} characters: this is not a list of CIDs`)
  }
  yield (rest + decoder.decode(utf8.end())).split(/\r\n|\r|\n/)
}

/** Yields the path on each line, except for blank lines and comments. Reports the invalid lines on stderr. */
async function* pathsOf(chunks: AsyncIterable<Uint8Array>, onInvalid: () => void): AsyncGenerator<string> {
  let number = 0
  for await (const lines of linesOf(chunks))
    for (const line of lines) {
      number++
      // This also removes the byte order marks of concatenated files.
      const text = line.trim()
      if (text === '' || text.startsWith('#')) continue
      const path = pathOf(text, number)
      if (path === undefined) onInvalid()
      else yield path
    }
}

function pathOf(text: string, number: number): string | undefined {
  try {
    return pathArgument(text)
  } catch (err) {
    const hint = /[\s,;]/.test(text) ? '. For a list with names or columns, use "pin import"' : ''
    process.stderr.write(`error on line ${number}: ${escapeError(errorText(err))}${hint}\n`)
    return undefined
  }
}

/** Pins the CIDs and paths on stdin as they arrive. */
export async function pinList(
  { client, out }: Session,
  options: Partial<PinOptions>,
  { isDryRun }: { readonly isDryRun: boolean },
): Promise<void> {
  const { stdin } = process
  // After an error, a pipe that is still open would keep the process running.
  using _ = { [Symbol.dispose]: () => void stdin.destroy() }
  let invalid = 0
  async function* changes(): AsyncGenerator<BulkPathChange> {
    for await (const path of pathsOf(stdin, () => invalid++)) yield { type: 'pin', path, options }
  }
  await printSteps(client.bulk(changes(), { command: 'pin', isDryRun }), out, {
    isDryRun,
    otherFailures: () => invalid,
    summary: ({ add, change, failed }) => `${add + change} ${isDryRun ? 'to be ' : ''}pinned, ${failed} failed`,
  })
}

/** Unpins the CIDs and paths on stdin, once all lines are known to be valid. */
export async function unpinList(
  { client, out }: Session,
  { isConfirmed, ...options }: BulkOptions & { readonly isDryRun: boolean; readonly isConfirmed: boolean },
): Promise<void> {
  const { isDryRun, purges } = options
  await using input = await openRereadable('-')
  let invalid = 0
  const paths = () => pathsOf(input.read(), () => invalid++)
  for await (const _ of paths());
  if (invalid > 0) throw unreadable(`nothing was unpinned, because of ${countOf(invalid, 'invalid line')}`)
  async function* changes(): AsyncGenerator<BulkPathChange> {
    for await (const path of paths()) yield { type: 'unpin', path }
  }
  const confirm = isDryRun || isConfirmed ? undefined : terminalConfirm({ readsStdin: true })
  if (confirm !== undefined) await confirmRemovals(client.bulk(changes(), { isDryRun: true }), confirm, purges)
  await printSteps(failingIfNotPinned(client.bulk(changes(), { ...options, command: 'unpin' })), out, {
    isDryRun,
    summary: ({ remove, failed }) => `${remove} ${isDryRun ? 'to be ' : ''}unpinned, ${failed} failed`,
  })
}

/** As with a CID that is given as an argument, it is an error if there is nothing to unpin. */
async function* failingIfNotPinned(steps: AsyncIterable<RestoredPin>): AsyncGenerator<RestoredPin> {
  const notPinned = {
    change: 'remove',
    what: '',
    error: 'pin is not part of the pinset',
    code: 'PIN_NOT_FOUND',
  } as const
  for await (const step of steps) yield step.what === 'not pinned' ? { ...step, ...notPinned } : step
}

/** Throws ClientError if the user declines. */
async function confirmRemovals(plan: AsyncIterable<RestoredPin>, confirm: Confirm, purges = false): Promise<void> {
  let removals = 0
  let lacksUndo = false
  for await (const step of plan) {
    if (step.change !== 'remove' || step.error !== '') continue
    lacksUndo ||= step.what === 'no undo'
    if (++removals <= EXAMPLES) process.stderr.write(`${restoredText(escapeStrings(step))}\n`)
  }
  if (removals > EXAMPLES) process.stderr.write(`and ${removals - EXAMPLES} more: --dry-run lists all\n`)
  if (lacksUndo) process.stderr.write(`${NOT_RECORDED}\n`)
  if (!(await confirm(`Unpin ${countOf(removals, 'pin')}${purges ? ', without a grace period for the content' : ''}?`)))
    throw new ClientError('', 'cancelled: nothing was changed')
}
