/** How the versions of a name are listed. */

import { dateOf, keptTerms } from '@cluster/accounts/versions'
import { isIncompleteVersion, type PinRequest, pinMarks } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { Output } from '../output.ts'
import { requestText } from './accounts.ts'
import { humanBytes } from './human.ts'
import type { Column, ListFormat } from './table.ts'
import { exactTime } from './time.ts'

const { codec } = ROUTES.request.answer

function statusText(version: PinRequest): string {
  const { loss } = pinMarks(version)
  const incomplete = isIncompleteVersion(version) ? ` (incomplete${loss ? `: ${loss}` : ''})` : ''
  return `${version.status.toUpperCase()}${incomplete}${version.error ? `: ${version.error}` : ''}`
}

const COLUMNS: readonly Column<PinRequest>[] = [
  { header: 'CID', cell: ({ cid }) => cid },
  { header: 'ADDED', cell: (pin) => (pin.createdAt === 0 ? '' : exactTime(dateOf(pin))) },
  { header: 'SIZE', cell: ({ size }) => (size === undefined ? '' : humanBytes(BigInt(size))) },
  { header: 'STATUS', cell: statusText, isText: true },
]

/** A table on a terminal. Scripts get the lines of `requests ls`. */
export const versionFormat = ({ out }: { readonly out: Output }): ListFormat<PinRequest> => ({
  codec,
  text: requestText,
  columns: process.stdout.isTTY && !out.isJson ? COLUMNS : undefined,
})

/** Adds why each version is kept. `versions` are all those of the name, newest first. */
export function withReasons({ text, columns }: ListFormat<PinRequest>, versions: readonly PinRequest[]) {
  const terms = Map.groupBy(keptTerms(versions), ({ version }) => version.id)
  const rulesOf = ({ id }: PinRequest) => [...new Set(terms.get(id)?.flatMap(({ rules }) => rules))]
  // A restore or an undo suspends the policy, and the cluster releases a version a moment after the next is pinned.
  const why = (pin: PinRequest) => (pin.keep === undefined ? '' : rulesOf(pin).join(', ') || 'no longer')
  return {
    codec: {
      ...codec,
      encode: (pin: PinRequest) => JSON.stringify({ ...JSON.parse(codec.encode(pin)), keptAs: rulesOf(pin) }),
    },
    text: (pin: PinRequest) => `${text(pin)}${why(pin) && ` | Kept: ${why(pin)}`}`,
    columns: columns?.toSpliced(-1, 0, { header: 'KEPT', cell: why }),
  }
}
