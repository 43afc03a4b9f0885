/** Words what IPFS reports about the sources of a pin. */

import { type DialFailure, escapeControls, type ProviderSearch } from '@cluster/interface'

/** Why a pin receives no blocks, and what removes that cause. */
export interface Reason {
  readonly cause: string
  readonly fix: string
}

/** Why the cluster allows no search for a pin. */
export interface Refusal extends Reason {
  /** What a user can run to allow it. */
  readonly override?: string
}

const LISTED_MAX = 3
const TEXT_MAX = 160
const EMBEDDED = 'ipfs_connector.embedded'
const NAME_ORIGIN = 'name a node that has the content with --origins'
const NOT_SEARCHED = 'the IPFS network was not searched'

/** Makes a stranger's text one short line. It keeps both ends, because an error ends with its deepest cause. */
function bounded(text: string): string {
  const clip = (long: string) =>
    long.length > TEXT_MAX ? `${long.slice(0, TEXT_MAX / 2)}…${long.slice(-TEXT_MAX / 2)}` : long
  return clip(escapeControls(clip(text).replace(/\s+/g, ' ').trim())).toWellFormed()
}

const more = ({ length }: readonly unknown[]): string =>
  length > LISTED_MAX ? `; and ${length - LISTED_MAX} more` : ''

export const joinReasons = (reasons: readonly Reason[]): Reason => ({
  cause: reasons.map(({ cause }) => cause).join('; '),
  fix: [...new Set(reasons.map(({ fix }) => fix))].join('; or '),
})

const DIAL_FAILURES: Record<DialFailure['reason'], Reason> = {
  transport: {
    cause:
      'neither it nor a relay of it has a TCP or WebSocket address, and the embedded node has no QUIC, WebTransport or WebRTC',
    fix: 'give a TCP or WebSocket address of that node with --origins, or run this peer with Kubo',
  },
  'private-address': {
    cause: 'it has only private addresses',
    fix: `if that node is in your own network, list it in ${EMBEDDED}.peering or set ${EMBEDDED}.allow_private_addresses, and restart the peer`,
  },
  'no-address': { cause: 'no address is known for it', fix: 'give the address of that node with --origins' },
  untrusted: {
    cause: 'a private node fetches only from members and listed nodes',
    fix: `list that node in ${EMBEDDED}.peering, and restart the peer`,
  },
  'relay-only': {
    cause:
      'it is reachable only through a relay that carries no blocks, it has not dialed back, and hole punching has failed',
    fix: `open the TCP port of that node, or that of this peer's IPFS node (behind port forwarding, set ${EMBEDDED}.announce_multiaddress), or ${NAME_ORIGIN}`,
  },
  failed: {
    cause: 'the connection has failed',
    fix: 'check that the node is running and that no firewall blocks its address, or name another node with --origins',
  },
}

export function dialReason(role: 'origin' | 'provider', failures: readonly DialFailure[]): Reason | undefined {
  if (failures.length === 0) return undefined
  const reasons = failures.slice(0, LISTED_MAX).map(({ node, reason, detail }) => {
    const { cause, fix } = DIAL_FAILURES[reason]
    const why = detail ? (reason === 'failed' ? bounded(detail) : `${cause} (${bounded(detail)})`) : cause
    return { cause: `the ${role} ${bounded(node)} cannot be dialed: ${why}`, fix }
  })
  const { cause, fix } = joinReasons(reasons)
  return { cause: `${cause}${more(failures)}`, fix }
}

const OUTCOMES = {
  private: {
    cause: `${NOT_SEARCHED}: ${EMBEDDED}.network is "private"`,
    fix: `list a node that has the content in ${EMBEDDED}.peering or set ${EMBEDDED}.network to "fetching", and restart the peer`,
  },
  'no-routers': {
    cause: `${NOT_SEARCHED}: there are no routers and no bootstrap peers`,
    fix: `set ${EMBEDDED}.routers or ${EMBEDDED}.bootstrap and restart the peer, or ${NAME_ORIGIN}`,
  },
  searching: {
    cause: 'no router has answered the search for providers yet',
    fix: `wait. If this persists, check that the peer can reach ${EMBEDDED}.routers or ${EMBEDDED}.bootstrap`,
  },
} satisfies Record<string, Reason>

export const isOff = ({ outcome }: ProviderSearch): boolean => outcome === 'private'

/** `off` says why the node would not search either. The fix then has to name both steps. */
export function refusalReason({ cause, fix, override }: Refusal, off?: Reason): Reason {
  if (override === undefined) return { cause: `${NOT_SEARCHED}: ${cause}`, fix }
  if (off === undefined)
    return { cause: `${NOT_SEARCHED}: ${cause}`, fix: `${fix}. If the CID is public, run ${override}` }
  return { ...off, fix: `${off.fix}. With "fetching", also run ${override} if the CID is public: ${cause}` }
}

export function searchReason(search: ProviderSearch): Reason {
  if (search.outcome === 'answered') return providersReason(search.providers, search.unreachable)
  if (search.outcome !== 'unanswered') return OUTCOMES[search.outcome]
  const errors = search.errors.slice(0, LISTED_MAX).map(bounded).join('; ')
  return {
    cause: `no router answered${errors && `: ${errors}`}${more(search.errors)}`,
    fix: `check the peer's internet access, ${EMBEDDED}.routers and ${EMBEDDED}.bootstrap, or ${NAME_ORIGIN}`,
  }
}

function providersReason(providers: number, unreachable: readonly DialFailure[]): Reason {
  const failed = dialReason('provider', unreachable)
  const silent = providers - unreachable.length
  if (silent <= 0)
    return (
      failed ?? {
        cause: 'the search found no provider of the content',
        fix: `check the CID. Then add the content, or ${NAME_ORIGIN}`,
      }
    )
  const count = `${silent}${failed ? ' other' : ''} ${silent === 1 ? 'provider was found, but has' : 'providers were found, but have'}`
  const idle = { cause: `${count} not sent the next block`, fix: `add the content, or ${NAME_ORIGIN}` }
  return failed ? joinReasons([failed, idle]) : idle
}
