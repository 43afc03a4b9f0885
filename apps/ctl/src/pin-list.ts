import { type BulkOptions, errorText, isCompleteCid, type PinOptions, type RestoredPin } from '@cluster/interface'
import { type BulkPathChange, type RestClient, RestError } from '@cluster/rest-api/client'
import { openRereadable } from '@cluster/runtime/rereadable'
import { Utf8Stream } from '@cluster/runtime/text'
import { pathArgument } from './arguments.ts'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { type Confirm, terminalConfirm } from './confirm.ts'
import { escapeError, escapeStrings } from './format/escape.ts'
import { countOf } from './format/human.ts'
import { NAMED, NOT_RECORDED, REQUESTED, restoredText } from './format/restored.ts'
import { listInput } from './standard-input.ts'
import { printSteps } from './steps.ts'
import { isUnknownRoute } from './unknown-route.ts'

/** No path is longer, so the input is not a list. */
const LINE_MAX = 64 * 1024
/** Maximum number of removals listed in the confirmation prompt. */
const EXAMPLES = 10

const unreadable = (why: string) => new ClientError('reading the standard input', why)

/** Yields the lines of UTF-8 or UTF-16 text, a chunk at a time. The last is empty if the text ends with a line break. */
async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<{ lines: string[]; isLast?: true }> {
  const utf8 = new Utf8Stream()
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of chunks) {
    // A final CR stays in `rest`, because it may be the first half of a CRLF.
    const lines = (rest + decoder.decode(utf8.push(chunk), { stream: true })).split(/\r\n|\r(?!$)|\n/)
    rest = lines.pop() ?? ''
    yield { lines }
    if (rest.length > LINE_MAX) throw unreadable(`a line exceeds ${LINE_MAX} characters: this is not a list of CIDs`)
  }
  yield { lines: (rest + decoder.decode(utf8.end())).split(/\r\n|\r|\n/), isLast: true }
}

interface Listed {
  readonly path: string
  /** False for a last line without a line break. */
  readonly isTerminated: boolean
}

/** Yields the path on each line, except for blank lines and comments. Reports the invalid lines on stderr. */
async function* pathsOf(chunks: AsyncIterable<Uint8Array>, onInvalid: () => void): AsyncGenerator<Listed> {
  let number = 0
  for await (const { lines, isLast } of linesOf(chunks))
    for (const [i, line] of lines.entries()) {
      number++
      // This also removes the byte order marks of concatenated files.
      const text = line.trim()
      if (text === '' || text.startsWith('#')) continue
      const path = pathOf(text, number)
      if (path === undefined) onInvalid()
      else yield { path, isTerminated: !isLast || i < lines.length - 1 }
    }
}

function pathOf(text: string, number: number): string | undefined {
  try {
    return pathArgument(text)
  } catch (err) {
    const hint = /^[[{]|[\s,;]/.test(text) ? '. For a list with names or columns, or for JSON, use "pin import"' : ''
    process.stderr.write(`error on line ${number}: ${escapeError(errorText(err))}${hint}\n`)
    return undefined
  }
}

/** Reads the whole list on stdin. Throws ClientError if a line is invalid, or there are more than `max`. */
export async function readPaths(max: number): Promise<readonly string[]> {
  const paths: string[] = []
  let invalid = 0
  for await (const { path } of pathsOf(listInput(), () => invalid++))
    if (paths.push(path) > max) throw unreadable(`the list has more than ${max} lines: split it, or use a filter`)
  if (invalid > 0) throw unreadable(`nothing was changed, because of ${countOf(invalid, 'invalid line')}`)
  return paths
}

/** Pins the CIDs and paths on stdin as they arrive. */
export async function pinList(
  { client, out }: Session,
  options: Partial<PinOptions>,
  { isDryRun }: { readonly isDryRun: boolean },
): Promise<void> {
  const stdin = listInput()
  // After an error, a pipe that is still open would keep the process running.
  using _ = { [Symbol.dispose]: () => void stdin.destroy() }
  let invalid = 0
  async function* changes(): AsyncGenerator<BulkPathChange> {
    for await (const { path } of pathsOf(stdin, () => invalid++)) yield { type: 'pin', path, options }
  }
  const steps = client.bulk(changes(), { command: 'pin', isDryRun })
  await printSteps(steps, out, {
    isDryRun,
    otherFailures: () => invalid,
    summary: ({ add, change, keep, failed }) =>
      `${add + change} ${isDryRun ? 'to be ' : ''}pinned, ${keep > 0 ? `${keep} unchanged, ` : ''}${failed} failed`,
  })
}

/** Unpins the CIDs and paths on stdin, once all lines are known to be valid. */
export async function unpinList(
  { client, out, caller }: Session,
  { isConfirmed, ...options }: BulkOptions & { readonly isDryRun: boolean; readonly isConfirmed: boolean },
): Promise<void> {
  const { isDryRun, purges } = options
  await using input = await openRereadable('-', listInput)
  let invalid = 0
  const paths = () => pathsOf(input.read(), () => invalid++)
  await rejectTruncated(paths())
  if (invalid > 0) throw unreadable(`nothing was unpinned, because of ${countOf(invalid, 'invalid line')}`)
  async function* changes(): AsyncGenerator<BulkPathChange> {
    for await (const { path } of paths()) yield { type: 'unpin', path }
  }
  const isAccount = (await caller())?.account !== undefined
  const confirm = isDryRun || isConfirmed ? undefined : terminalConfirm({ readsStdin: true })
  if (confirm !== undefined) await confirmRemovals(client.bulk(changes(), { isDryRun: true }), confirm, purges)
  await printSteps(failingIfNeverPinned(client.bulk(changes(), { ...options, command: 'unpin' }), client), out, {
    isDryRun,
    isAccount,
    summary: ({ remove, keep, failed }) =>
      `${remove} ${isDryRun ? 'to be ' : ''}unpinned, ${keep > 0 ? `${keep} already unpinned, ` : ''}${failed} failed`,
  })
}

/**
 * Reads the whole list, and throws if it seems to end inside a line. A cut path can name a parent directory. A missing
 * line break alone proves nothing, since many editors write none.
 */
async function rejectTruncated(list: AsyncIterable<Listed>): Promise<void> {
  let deepest = 0
  for await (const { path, isTerminated } of list) {
    const segments = path.replace(/\/$/, '').split('/')
    const [, namespace, root = ''] = segments
    const truncated = (why: string) =>
      unreadable(
        `nothing was unpinned, because the input may be truncated: its last line, ${JSON.stringify(path)}, ${why}`,
      )
    // A Go peer gets one request per line, so it would refuse this CID only after it has unpinned the others.
    if (!isTerminated && namespace !== 'ipns' && !isCompleteCid(root)) throw truncated('has an incomplete CID')
    if (!isTerminated && segments.length < deepest)
      throw truncated(
        'has no line break, and fewer path segments than another line. If it is complete, add the line break',
      )
    deepest = Math.max(deepest, segments.length)
  }
}

const NOT_PINNED = { error: 'pin is not part of the pinset', code: 'PIN_NOT_FOUND' } as const
const onlyHeldText = (): string =>
  process.stdout.isTTY
    ? 'it has no pin of its own: remove a version with "pin rm NAME --cid CID"'
    : "there is no administrator's pin to remove"
const ONLY_NAMED = {
  error: 'it is a version of a named pin: remove it with "pin rm NAME --cid CID"',
  code: 'BAD_REQUEST',
} as const

/**
 * Fails the CIDs that are not pinned, as `pin rm CID` does, unless they are known to have been unpinned: by an earlier
 * line, or by an interrupted run of the same command. Their results come last. CIDs that only accounts request fail too.
 */
async function* failingIfNeverPinned(
  steps: AsyncIterable<RestoredPin>,
  client: Pick<RestClient, 'history'>,
): AsyncGenerator<RestoredPin> {
  const missing = new Map<string, Pick<RestoredPin, 'error' | 'code'>>()
  const unrecorded = new Set<string>()
  const already = { name: '', change: 'keep', what: 'already unpinned', error: '' } as const
  for await (const step of steps) {
    if (step.what === 'no undo' && step.error === '') unrecorded.add(step.cid)
    if (step.change === 'keep' && step.what === REQUESTED)
      yield { ...step, error: onlyHeldText(), code: 'PIN_REQUESTED' }
    else if (step.change === 'keep' && step.what === NAMED) missing.set(step.cid, ONLY_NAMED)
    else if (step.what !== 'not pinned') yield step
    else if (unrecorded.has(step.cid)) yield { ...already, cid: step.cid }
    else missing.set(step.cid, NOT_PINNED)
  }
  for await (const cid of takeUnpinned(missing, client)) yield { ...already, cid }
  for (const [cid, failure] of missing) yield { cid, name: '', change: 'remove', what: '', ...failure }
}

/** Deletes and yields those of the CIDs whose unpin is in the history. */
async function* takeUnpinned(cids: Map<string, unknown>, client: Pick<RestClient, 'history'>): AsyncGenerator<string> {
  if (cids.size === 0) return
  try {
    for await (const { change, pin } of client.history()) {
      if (change === 'unpin' && cids.delete(pin.cid)) yield pin.cid
      if (cids.size === 0) return
    }
  } catch (err) {
    if (isUnknownRoute(err)) return
    if (!(err instanceof RestError)) throw err
    process.stderr.write(`warning: cannot tell which CIDs were already unpinned: ${escapeError(err.message)}\n`)
  }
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
