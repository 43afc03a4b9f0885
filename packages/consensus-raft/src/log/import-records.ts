// biome-ignore-all lint/style/noRestrictedImports: reads exports

import { parseBackupLine, restoreCommandOf, versionOf } from '@cluster/accounts'
import {
  ClusterError,
  errorText,
  holdsOnlyObjects,
  ownPinOf,
  type Pin,
  PinKey,
  withoutRequesters,
} from '@cluster/interface'
import { accountLineOf, decodePinRecord, encodePinRecord, pinWrite } from '@cluster/pinset'
import type { Index } from '@cluster/raft'
import type { PinState } from './pin-state.ts'
import { teeToSnapshot } from './snapshot-format.ts'

type Records = readonly Uint8Array[]

const badInput = (why: string, cause?: unknown): ClusterError => new ClusterError('BAD_REQUEST', { why }, { cause })

/**
 * Fills an empty state at `index` with the records of an export or a backup, and writes the same as a snapshot. Throws
 * BAD_REQUEST if the accounts among them are invalid. Accounts get at least `accountsVersion`, and a later version if a
 * line needs it.
 */
export async function importRecords(
  state: PinState,
  index: Index,
  records: AsyncIterable<Records>,
  write: (snapshot: Uint8Array) => Promise<void>,
  { accountsVersion = 1 }: { readonly accountsVersion?: number } = {},
): Promise<void> {
  const iterator = records[Symbol.asyncIterator]()
  let first = await iterator.next()
  while (!first.done && first.value.length === 0) first = await iterator.next()
  const head: Records = first.done ? [] : first.value
  async function* all(): AsyncGenerator<Records> {
    yield head
    yield* { [Symbol.asyncIterator]: () => iterator }
  }
  if (head[0] === undefined || accountLineOf(head[0]) === undefined)
    return state.replaceWith(
      index,
      teeToSnapshot(withoutAccounts(all(), 'the accounts must come before the pins'), write),
    )
  state.skipTo(index)
  for await (const chunk of all()) await load(state, chunk, accountsVersion)
  const snapshot = await state.snapshot()
  try {
    for await (const bytes of snapshot.read()) await write(bytes)
  } finally {
    await snapshot.close()
  }
}

/** Passes on pin records as the administrator's own pins. Throws BAD_REQUEST with `why` at the line of an account. */
export async function* withoutAccounts(records: AsyncIterable<Records>, why: string): AsyncGenerator<Records> {
  for await (const chunk of records)
    yield chunk.map((record) => {
      if (accountLineOf(record) !== undefined) throw badInput(why)
      const isMarked = Buffer.from(record.buffer, record.byteOffset, record.length).includes(PinKey.requestedBy)
      return isMarked ? encodePinRecord(withoutRequesters(decodePinRecord(record))) : record
    })
}

async function load(state: PinState, records: Records, accountsVersion: number): Promise<void> {
  const lines = records.flatMap((record) => accountLineOf(record) ?? [])
  let version = 1
  // Every voter imports the same lines, so the version changes at a line, however the input is split into chunks.
  const commands = lines.map(commandOf).flatMap((command) => {
    const needed = Math.max(versionOf(command), command.type === 'account' ? accountsVersion : 1)
    if (needed <= version) return [command]
    version = needed
    return [{ type: 'version', version } as const, command]
  })
  const outcomes = await state.load(commands)
  const refusal = outcomes.find((outcome) => outcome.refusal)?.refusal
  if (refusal !== undefined) throw badInput(`cannot import: ${new ClusterError(refusal.code, refusal.data).message}`)
  const pins = records.flatMap((record) => (accountLineOf(record) === undefined ? decodePinRecord(record) : []))
  // The requests have brought back their pins. If they are missing from the input, the content is kept all the same.
  // But parts and overwritten objects are left out on purpose, and nobody would ever remove their pins.
  const isOrphan = (pin: Pin) => state.getSync(pin.cid) === undefined && !holdsOnlyObjects(pin)
  const own = (pin: Pin) => ownPinOf(pin) ?? (isOrphan(pin) ? withoutRequesters(pin) : [])
  await state.load(
    [],
    pins.flatMap(own).map((pin) => pinWrite({ type: 'pin', pin }, state.appliedIndex())),
  )
}

function commandOf(line: unknown) {
  try {
    return restoreCommandOf(parseBackupLine(line))
  } catch (err) {
    throw badInput(`cannot import ${JSON.stringify(line).slice(0, 80)}: ${errorText(err)}`, err)
  }
}
