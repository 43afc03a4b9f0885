/** What the user has selected. Several names can have the same CID, and an action on one must leave the others alone. */

import { type BulkChange, finderOf, type PinRequest, type PinSelection } from '@cluster/interface'
import type { PinRow } from './pin-lines.ts'

/** A CID under one of its names. */
export interface Choice {
  readonly cid: string
  readonly name: string
  /** Whether the CID's plain pin, if it has one, goes by this name. */
  readonly hasPlainPin: boolean
  /** True if the CID is known to have no other name. */
  readonly isOnlyName?: boolean
}

export type Choices = ReadonlyMap<string, Choice>

type Row = Pick<PinRow, 'cid' | 'name' | 'names' | 'isOnlyVersion'>

export const keyOf = ({ cid, name }: Pick<Choice, 'cid' | 'name'>): string => `${cid} ${name}`

export const choiceOf = (row: Row, name: string): Choice => ({
  cid: row.cid,
  name,
  hasPlainPin: name === row.name && !row.isOnlyVersion,
  isOnlyName: row.names.length <= 1 && !row.isOnlyVersion,
})

/** What "select all" takes of a row. If a search has found it by a name, its other names were not asked for. */
export function choicesOf(row: Row, search: string): readonly Choice[] {
  const found = row.names.filter(finderOf(search))
  const names = [found, row.names].find(({ length }) => length > 0) ?? ['']
  return names.map((name) => choiceOf(row, name))
}

export const withChoices = (before: Choices, choices: readonly Choice[]): Choices =>
  new Map([...before, ...choices.map((choice) => [keyOf(choice), choice] as const)])

export const cidsOf = (choices: readonly Choice[]): readonly string[] => [...new Set(choices.map(({ cid }) => cid))]

/** Names are sent only where they matter, so that the largest selection fits into one request. */
export const selectionOf = (choices: readonly Choice[]): PinSelection => ({
  cids: cidsOf(choices.filter(({ isOnlyName }) => isOnlyName)),
  pins: choices
    .filter(({ isOnlyName }) => !isOnlyName)
    // A plain pin without a name is listed under that of a version.
    .flatMap(({ cid, name, hasPlainPin }) => (hasPlainPin ? [name, ''] : [name]).map((name) => ({ cid, name }))),
})

/** `requests` are the administrators'. Versions go first, since sharded content cannot be unpinned while one relies on it. */
export function removalsOf(choices: readonly Choice[], requests: readonly PinRequest[]): readonly BulkChange[] {
  const named = new Set(choices.map(keyOf))
  const plain = new Set(cidsOf(choices.filter(({ hasPlainPin }) => hasPlainPin)))
  const chosen = requests.filter((each) => named.has(keyOf(each)) || (each.keep === undefined && plain.has(each.cid)))
  return [
    ...chosen.map(({ cid, id }) => ({ type: 'unpin', cid, request: id }) as const),
    ...[...plain].map((cid) => ({ type: 'unpin', cid }) as const),
  ]
}
