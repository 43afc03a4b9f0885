import { isConfiguration } from './membership.ts'
import type { AppendRequest, Message, SnapshotRequest } from './types.ts'
import { EntryType } from './types.ts'

/** Upper bound for terms and indexes. No real log reaches it, and larger values risk overflowing safe integers. */
const NUMBER_MAX = 2 ** 48

const isNumber = (value: number): boolean => Number.isSafeInteger(value) && value >= 0 && value <= NUMBER_MAX

/** Checks the length of a group ID. A real ID has 32 characters, and the placeholders for a missing ID are shorter. */
const isGroup = (group: string | undefined): boolean => group === undefined || group.length <= 32

/**
 * Validates a message from another node. Malformed messages are dropped, since they could violate an invariant and stop
 * this node.
 */
export function isWellFormed(message: Message): boolean {
  if (!isNumber(message.term) || !isNumber(message.id) || !isGroup(message.group)) return false
  switch (message.type) {
    case 'append':
      return isAppend(message)
    case 'snapshot':
      return isSnapshot(message)
    case 'vote':
    case 'pre-vote':
      return isNumber(message.lastIndex) && isNumber(message.lastTerm) && message.lastTerm <= message.term
    case 'append-response':
    case 'heartbeat-response':
      return isNumber(message.lastIndex) && (message.blank === undefined || isNumber(message.blank))
    case 'snapshot-response':
      return isNumber(message.index)
    default:
      return true
  }
}

function isAppend({ term, prevIndex, prevTerm, commit, entries, admits }: AppendRequest): boolean {
  if (!isNumber(prevIndex) || !isNumber(prevTerm) || !isNumber(commit) || prevTerm > term) return false
  if (admits && !(isNumber(admits.life) && isNumber(admits.since) && isGroup(admits.group))) return false
  let lastTerm = prevTerm
  let index = prevIndex
  for (const entry of entries) {
    if (entry.index !== ++index || !isNumber(entry.term) || entry.term < lastTerm || entry.term > term) return false
    if (entry.type === EntryType.configuration && !isConfiguration(entry.configuration)) return false
    lastTerm = entry.term
  }
  return true
}

function isSnapshot({ term, meta }: SnapshotRequest): boolean {
  const { index, configurationIndex, configuration } = meta
  return (
    isNumber(index) &&
    index > 0 &&
    isNumber(meta.term) &&
    meta.term <= term &&
    isNumber(configurationIndex) &&
    configurationIndex <= index &&
    isConfiguration(configuration)
  )
}
