import type { Clock, Logger, PeerId } from '@cluster/interface'
import type { Libp2p } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'

/** Grace period before warning: a starting peer may be reachable before it has registered all protocols. */
const STARTUP_GRACE_MS = 5_000
const PEERS_MAX = 1_000

/** Whether a peer with these protocols is in crdt mode: only then does a cluster's host speak bitswap. */
export const isCrdtPeer = (protocols: readonly string[]): boolean => protocols.includes('/ipfs/bitswap/1.2.0')

export const CRDT_PEER_TEXT =
  'the peer uses crdt consensus, but this one uses raft, so they cannot share a pinset. Use the same mode on all peers, or give each cluster its own secret (docs/operations/consensus.md)'

export interface ForeignProtocolsDeps {
  libp2p: Pick<Libp2p, 'peerStore'>
  clock: Clock
  logger: Logger
}

/**
 * Explains why a reachable peer does not support a protocol. Such a peer runs another consensus mode or another
 * version, or is not a cluster peer at all.
 */
export class ForeignProtocols {
  readonly #deps: ForeignProtocolsDeps
  readonly #since = new Map<string, { startedMs: number; isLogged: boolean }>()

  constructor(deps: ForeignProtocolsDeps) {
    this.#deps = deps
  }

  supported(peer: PeerId, protocol: string): void {
    this.#since.delete(`${peer} ${protocol}`)
  }

  /** Returns the error message for the failed call. Also logs it once if the problem persists. */
  async unsupported(peer: PeerId, protocol: string): Promise<string> {
    const { clock, logger } = this.#deps
    const { agent, protocols = [] } = await this.#identityOf(peer)
    if (isCrdtPeer(protocols) && protocol.startsWith('/raft/')) return CRDT_PEER_TEXT
    const [own, other] = isCrdtPeer([protocol]) ? ['crdt', 'raft'] : ['raft', 'crdt']
    const text =
      `the peer does not support ${protocol}: it is still starting, or is not ` +
      `a ${own} cluster peer (${other} mode, another version, or another program)${agent === undefined ? '' : `; it runs ${agent}`}`
    const key = `${peer} ${protocol}`
    const since = this.#since.get(key) ?? { startedMs: clock.monotonic(), isLogged: false }
    if (this.#since.size < PEERS_MAX) this.#since.set(key, since)
    if (!since.isLogged && clock.monotonic() - since.startedMs >= STARTUP_GRACE_MS) {
      since.isLogged = true
      logger.warn(`${peer}: ${text}`)
    }
    return text
  }

  async #identityOf(peer: PeerId): Promise<{ agent?: string | undefined; protocols?: readonly string[] }> {
    try {
      const { metadata, protocols } = await this.#deps.libp2p.peerStore.get(peerIdFromString(peer))
      const agent = metadata.get('AgentVersion')
      return { agent: agent && new TextDecoder().decode(agent), protocols }
    } catch {
      return {}
    }
  }
}
