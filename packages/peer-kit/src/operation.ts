import { hash } from 'node:crypto'
import type { ChangeOptions, Clock, PeerId } from '@cluster/interface'

/**
 * One request that may unpin or overwrite pins. These details are stored in each of the request's log entries, so every
 * peer records the same history.
 */
export interface Operation {
  readonly id: string
  readonly command: string
  readonly user: string
  /** Unix milliseconds. */
  readonly time: number
  /**
   * Whether the content that this operation unpins stays in IPFS for the grace period, so that the operation can be
   * undone.
   */
  readonly hasGrace: boolean
}

/** Maximum length of a log entry tag: 255 printable ASCII characters (docs/internals/go/raft.md#commands). */
const TEXT_MAX = 255
const COMMAND = /^[a-z][a-z0-9-]{0,31}$/
const TEXT = /^([0-9a-f]{12}) ([a-z][a-z0-9-]{0,31}) (\d{1,15}) ([01]) (\S*)$/
/** The start of a tag that `formatOperation` has written. */
const COMMAND_OF_TAG = /^[0-9a-f]{12} (\S+) /

export const isCommand = (text: string): boolean => COMMAND.test(text)

export interface OperationDeps {
  readonly self: PeerId
  readonly clock: Pick<Clock, 'now'>
  readonly history: { nextSerial(): number }
}

/** Derives an operation ID by hashing the given values. */
export const operationId = (...values: readonly (string | number)[]): string =>
  hash('sha1', values.join(' ')).slice(0, 12)

export function newOperation(
  { self, clock, history }: OperationDeps,
  command: string,
  { by, hasGrace = false }: { readonly hasGrace?: boolean } & ChangeOptions = {},
): Operation {
  const time = Math.round(clock.now())
  const user = by?.user ?? ''
  // The user is part of a group's ID, so that nobody can add to another user's operation.
  const id = by?.group ? operationId(JSON.stringify([user, by.group])) : operationId(self, time, history.nextSerial())
  return { id, command, user, time, hasGrace }
}

/** Serializes an operation as a log entry tag. The user name is truncated if the tag would be too long. */
export function formatOperation({ id, command, time, hasGrace, user }: Operation): string {
  let text = `${id} ${command} ${time} ${Number(hasGrace)} `
  for (const character of user.toWellFormed()) {
    const encoded = encodeURIComponent(character)
    if (text.length + encoded.length > TEXT_MAX) break
    text += encoded
  }
  return text
}

/** Returns undefined for any string that `formatOperation` did not produce. */
export function parseOperation(text: string): Operation | undefined {
  const [, id, command = '', time, grace, user = ''] = (text.length <= TEXT_MAX && TEXT.exec(text)) || []
  if (id === undefined) return undefined
  try {
    return { id, command, time: Number(time), hasGrace: grace === '1', user: decodeURIComponent(user) }
  } catch {
    return undefined
  }
}

/** Creates a new operation, and returns write options that mark each write as part of it. */
export const asOperation = <T extends ChangeOptions>(
  deps: OperationDeps,
  command: string,
  options: T,
): T & { readonly operation: string } => ({
  ...options,
  operation: formatOperation(newOperation(deps, command, options)),
})

/**
 * Commands that change a single pin, as opposed to bulk commands. If that pin is sharded, `undo` searches the whole
 * history for its missing shards.
 */
export const SINGLE_COMMANDS: ReadonlySet<string> = new Set(['pin', 'unpin', 'expire', 'replace'])

/** Whether a log entry's tag is that of a bulk command. This runs for every change, so it reads only the command. */
export function isBulkOperation(tag: string | undefined): boolean {
  const command = tag === undefined ? undefined : COMMAND_OF_TAG.exec(tag)?.[1]
  return command !== undefined && !SINGLE_COMMANDS.has(command)
}
