import { hasV0Form } from './cid-text.ts'
import { ClusterError } from './errors.ts'
import { escapeControls } from './escape-controls.ts'
import type { PeerId } from './pin.ts'

/** A peer that a name or an ID prefix can refer to. */
export interface NamedPeer {
  readonly id: PeerId
  /** Undefined if the contacted peer has never received a ping from this one. */
  readonly peername: string | undefined
  /** The peer was removed from the cluster recently. */
  readonly isRemoved: boolean
}

/** Nearly all IDs start with `12D3KooW`. With fewer characters, a typo would often match another peer. */
const PREFIX_MIN = 10
const LISTED_MAX = 10
const ECHO_MAX = 100

/** Matches IDs that embed their public key, unless they are cut short, and IDs written as a CID. */
const PEER_ID = /^(?!12D3KooW.{0,43}$|16Uiu2HA.{0,44}$)(1[1-9A-HJ-NP-Za-km-z]{40,}|[bkz][a-zA-Z0-9]{40,})$/

/** Whether a text looks like a full peer ID. It is not decoded. */
export const hasPeerIdForm = (text: string): boolean => hasV0Form(text) || PEER_ID.test(text)

const quoted = (text: string): string => escapeControls(JSON.stringify(text.slice(0, ECHO_MAX)))

/** Describes a peer in a message. The name, which that peer has chosen, is escaped. */
export const namedPeerText = ({ id, peername, isRemoved }: NamedPeer): string =>
  `${escapeControls(id)} (${peername === undefined ? 'name unknown' : quoted(peername)}${isRemoved ? ', removed' : ''})`

/** The words of a message that may be peer IDs. Those in addresses and paths are left out. */
export const peerIdsIn = (text: string): ReadonlySet<PeerId> =>
  new Set(text.match(/(?<![\w/])(12D3KooW|16Uiu2HA|Qm)\w{44,45}\b/g))

/**
 * Labels those of `ids` that have a name, such as `garage (…A1ZHjN)`. The labels go next to a message, not into it,
 * because its IDs may be part of a command to copy.
 */
export const peerLabels = (ids: ReadonlySet<PeerId>, known: readonly NamedPeer[]): readonly string[] =>
  known
    .flatMap(({ id, peername }) => (peername && ids.has(id) ? `${peername.slice(0, ECHO_MAX)} (…${id.slice(-6)})` : []))
    .slice(0, LISTED_MAX)

/**
 * Finds the one peer that has `text` as its name, or as a prefix of its ID. Throws PEER_AMBIGUOUS, or BAD_REQUEST if
 * there is none. Removed peers count only for a removal, so that repeating one cannot hit a successor of the same name.
 */
export function findPeer(text: string, known: readonly NamedPeer[], { isRemoval = false } = {}): NamedPeer {
  const peers = text === '' ? [] : known.filter(({ isRemoved }) => isRemoval || !isRemoved)
  const named = peers.filter(({ peername }) => peername === text)
  const prefixed = peers.filter(({ id }) => id.startsWith(text))
  const matches = new Set([...named, ...(text.length >= PREFIX_MIN ? prefixed : [])])
  const [found] = matches
  // A peer whose name is unknown may have this name too, like a dead machine that was replaced under its hostname.
  const isOnlyName = !prefixed.some((peer) => matches.has(peer))
  const unnamed = isOnlyName ? peers.filter(({ peername }) => peername === undefined) : []
  const candidates = [...matches, ...unnamed]
  if (found !== undefined && candidates.length === 1) return found
  if (found !== undefined)
    throw new ClusterError('PEER_AMBIGUOUS', { text: quoted(text), candidates: list(candidates) })
  const hint =
    prefixed.length > 0
      ? `A prefix needs ${PREFIX_MIN} characters or more: ${list(prefixed)}`
      : unnamed.length > 0
        ? `It may be ${list(unnamed)}: use the ID`
        : '`ipfs-cluster-ctl peers ls` lists the peers'
  throw new ClusterError('BAD_REQUEST', { why: `no peer has the name or ID prefix ${quoted(text)}. ${hint}` })
}

function list(peers: readonly NamedPeer[]): string {
  const more = peers.length > LISTED_MAX ? [`${peers.length - LISTED_MAX} more`] : []
  return [...peers.slice(0, LISTED_MAX).map(namedPeerText), ...more].join(', ')
}
