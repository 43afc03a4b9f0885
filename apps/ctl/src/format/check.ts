import {
  isUnderReplicated,
  type PinFault,
  type PinsetCheck,
  type ReplicaCount,
  type ReplicaHealth,
} from '@cluster/interface'
import { humanBytes } from './human.ts'

const count = (n: number, one: string): string => `${n.toLocaleString('en')} ${one}${n === 1 ? '' : 's'}`

/** Whether the peer checked everything that was requested and found no faults. */
export const isClean = ({ error, faults, pending, malformed, notChecked }: PinsetCheck): boolean =>
  error === '' && faults.length === 0 && pending === 0 && malformed === undefined && notChecked === undefined

/** Formats one peer's `verify` result. */
export function checkText(check: PinsetCheck): string {
  const { peer, peername, pins, pending, partlyRead, blocks, bytes, faults, more, malformed, notChecked } = check
  const parts = [
    pending > 0 && `${pending.toLocaleString('en')} still being pinned`,
    partlyRead && `${partlyRead.toLocaleString('en')} not read in full`,
  ].filter(Boolean)
  const caveats = parts.length === 0 ? '' : ` (${parts.join(', ')})`
  const read = `${count(blocks, 'block')} read back (${humanBytes(BigInt(bytes))})`
  return [
    `${peername || peer}: ${count(pins, 'pin')}${caveats}, ${read}: ${outcomeOf(check)}`,
    ...pinLines('>', faults, more),
    ...(malformed ? pinLines('!', malformed.examples, malformed.count - malformed.examples.length, 'malformed') : []),
    ...(notChecked === undefined
      ? []
      : pinLines('?', notChecked.examples, notChecked.count - notChecked.examples.length)),
  ].join('\n')
}

function outcomeOf(check: PinsetCheck): string {
  if (check.error !== '') return `ERROR: ${check.error}`
  if (isClean(check)) return 'OK'
  const found = check.faults.length + check.more
  const unchecked = check.pending + (check.notChecked?.count ?? 0)
  const faults =
    [
      found > 0 && `${count(found, 'fault')}${outlookOf(check)}`,
      check.malformed && count(check.malformed.count, 'malformed pin'),
    ]
      .filter(Boolean)
      .join('; ') || 'no fault found'
  return unchecked === 0 ? faults : `${faults}; ${count(unchecked, 'pin')} not checked`
}

/** Only the listed faults say whether a replica is left, so the counts are lower bounds if there are more. */
function outlookOf({ faults, more }: PinsetCheck): string {
  const having = (wanted: boolean) => faults.filter(({ hasCopy }) => hasCopy === wanted).length
  const part = (n: number, what: string) => {
    if (n === 0) return ''
    return n === faults.length + more
      ? `, ${what}`
      : `, ${more > 0 ? 'at least ' : ''}${n.toLocaleString('en')} ${what}`
  }
  return part(having(true), 'being repaired') + part(having(false), 'with no intact replica')
}

const NO_COPY = 'no reachable peer has an intact replica: start a peer that has one, or add the content again'

const pinLines = (mark: string, pins: readonly PinFault[], more: number, state = 'damaged'): string[] => [
  ...pins.flatMap(({ cid, name, why, files = [], hasMoreFiles, hasCopy }) => [
    `  ${mark} ${cid}${name === '' ? '' : ` | ${name}`}: ${why}`,
    // The root alone says nothing new.
    ...files.filter((path) => path !== '/').map((path) => `      ${state}: ${path}`),
    ...(hasMoreFiles ? ['      and more files'] : []),
    ...(hasCopy === false ? [`      ${NO_COPY}`] : []),
  ]),
  ...(more === 0 ? [] : [`  ${mark} and ${more.toLocaleString('en')} more`]),
]

/** Describes the missing replicas of one pin. Returns undefined if the pin has enough replicas. */
export function replicaShortage(cid: string, replicas: ReplicaCount): string | undefined {
  const { confirmed, required } = replicas
  if (confirmed > 0 && !isUnderReplicated(replicas)) return undefined
  const state = confirmed === 0 && !replicas.isUnchecked ? 'unavailable' : 'under-replicated'
  return `${cid} is ${state}: ${confirmed} of ${count(required, 'required replica')} confirmed. See "pin explain ${cid}"`
}

/** Summarizes how many pins are under-replicated or unavailable. Returns undefined if there are none. */
export function replicaShortages({ underReplicated, unavailable }: ReplicaHealth): string | undefined {
  if (underReplicated === 0) return undefined
  const lost = unavailable === 0 ? '' : `, ${unavailable.toLocaleString('en')} of them unavailable`
  return `${count(underReplicated, 'pin')} under-replicated${lost}. See "status --under-replicated"`
}
