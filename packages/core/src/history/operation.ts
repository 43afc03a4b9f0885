import { randomBytes } from 'node:crypto'
import type { ChangeOptions, Clock } from '@cluster/interface'

/** One request that may unpin or overwrite pins. Its log entries carry it, so that every peer records the same. */
export interface Operation {
  readonly id: string
  readonly command: string
  readonly user: string
  /** Unix milliseconds. */
  readonly time: number
  /** Whether the content that it unpins gets the grace period. */
  readonly hasGrace: boolean
}

export const ID_BYTES = 6
/** The value of a tag in a log entry is at most 255 printable ASCII characters (docs/go/raft.md#commands). */
const TEXT_MAX = 255
const COMMAND = /^[a-z][a-z0-9-]{0,31}$/
const TEXT = /^([0-9a-f]{12}) ([a-z][a-z0-9-]{0,31}) (\d{1,15}) ([01]) (\S*)$/

/** Commands that change one pin. For sharded content, `undo` finds missing parts by itself. */
export const SINGLE_COMMANDS: ReadonlySet<string> = new Set(['pin', 'unpin', 'expire', 'replace'])

export const isCommand = (text: string): boolean => COMMAND.test(text)

export const newOperation = (
  clock: Pick<Clock, 'now'>,
  command: string,
  { by, hasGrace = false }: { readonly hasGrace?: boolean } & ChangeOptions = {},
): Operation => ({
  id: randomBytes(ID_BYTES).toString('hex'),
  command,
  user: by?.user ?? '',
  time: Math.round(clock.now()),
  hasGrace,
})

/** A user name that does not fit is truncated. */
export function formatOperation({ id, command, time, hasGrace, user }: Operation): string {
  let text = `${id} ${command} ${time} ${Number(hasGrace)} `
  for (const character of user.toWellFormed()) {
    const encoded = encodeURIComponent(character)
    if (text.length + encoded.length > TEXT_MAX) break
    text += encoded
  }
  return text
}

/** Undefined for anything that `formatOperation` did not write. */
export function parseOperation(text: string): Operation | undefined {
  const [, id, command = '', time, grace, user = ''] = (text.length <= TEXT_MAX && TEXT.exec(text)) || []
  if (id === undefined) return undefined
  try {
    return { id, command, time: Number(time), hasGrace: grace === '1', user: decodeURIComponent(user) }
  } catch {
    return undefined
  }
}

/** The options for the writes of a new operation. */
export const asOperation = <T extends ChangeOptions>(
  clock: Pick<Clock, 'now'>,
  command: string,
  options: T,
): T & { readonly operation: string } => ({
  ...options,
  operation: formatOperation(newOperation(clock, command, options)),
})
