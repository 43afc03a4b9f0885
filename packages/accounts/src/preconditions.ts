/**
 * Makes a command depend on the state that it was planned from. The leader checks the precondition before it proposes
 * the command. The state machine ignores it, so all releases apply the log alike.
 */

import { hash } from 'node:crypto'
import * as z from 'zod'
import type { Command, Refusal } from './commands.ts'
import { accountName, type RequestRecord, recordId, type StoredRequest, time } from './records.ts'
import { optionsOf } from './request-commands.ts'
import type { Tables } from './tables.ts'

const precondition = z.object({ account: accountName, id: recordId, options: z.string(), createdAt: time.optional() })
type Precondition = z.infer<typeof precondition>

const seenVersions = z.object({ account: accountName, name: z.string(), versions: z.array(time).readonly() })

type Seen = RequestRecord & Pick<StoredRequest, 'state'>

const digestOf = (request: Seen): string =>
  hash('sha256', JSON.stringify([request.state, optionsOf({ ...request, createdAt: 0 })]), 'base64url')

/** With `ignoresTime`, the request may have got another creation time. */
export function ifUnchanged(seen: Seen, command: Command, { ignoresTime = false } = {}) {
  const { account, id, createdAt } = seen
  const expected: Precondition = { account, id, options: digestOf(seen), ...(!ignoresTime && { createdAt }) }
  return { ...command, precondition: expected }
}

/** The command is refused with NAME_CHANGED unless the name has exactly these versions. */
export const ifSameVersions = (seen: z.infer<typeof seenVersions>, command: Command) => ({
  ...command,
  preconditionOfName: seen,
})

const checkOfVersions =
  ({ account, name, versions }: z.infer<typeof seenVersions>) =>
  (tables: Tables): Refusal | undefined => {
    if (tables.named(account, name).versions.join() === versions.join()) return undefined
    return { code: 'NAME_CHANGED', data: { name, cid: tables.requestAt(account, versions[0] ?? 0)?.cid ?? '' } }
  }

/** The precondition of a command in JSON, as a function that returns the refusal if it does not hold. */
export function preconditionOf(json: string): ((tables: Tables) => Refusal | undefined) | undefined {
  // Few commands have one, and parsing all would slow down bulk changes.
  if (!json.includes('"precondition')) return undefined
  const { precondition: found, preconditionOfName }: Record<string, unknown> = JSON.parse(json)
  if (preconditionOfName !== undefined) return checkOfVersions(seenVersions.parse(preconditionOfName))
  if (found === undefined) return undefined
  const { account, id, options, createdAt } = precondition.parse(found)
  return (tables) => {
    const now = tables.request(account, id)
    if (now && digestOf(now) === options && now.createdAt === (createdAt ?? now.createdAt)) return undefined
    return {
      code: 'BAD_REQUEST',
      data: { why: 'the pin was changed or removed at the same time: run the command again' },
    }
  }
}
