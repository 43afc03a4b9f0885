/** The start of a tag that `formatOperation` has written. */
const COMMAND_OF_TAG = /^[0-9a-f]{12} (\S+) /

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
