import type { Clock, Logger, PeerId } from '@cluster/interface'
import type { Libp2p } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'

/** Grace period before warning: a starting peer may be reachable before it has registered all protocols. */
const STARTUP_GRACE_MS = 5_000
const PEERS_MAX = 1_000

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
    const agent = await this.#agentOf(peer)
    const text =
      `the peer does not support ${protocol}: it is still starting, or is not ` +
      `a raft cluster peer (crdt mode, another version, or another program)${agent === undefined ? '' : `; it runs ${agent}`}`
    const key = `${peer} ${protocol}`
    const since = this.#since.get(key) ?? { startedMs: clock.monotonic(), isLogged: false }
    if (this.#since.size < PEERS_MAX) this.#since.set(key, since)
    if (!since.isLogged && clock.monotonic() - since.startedMs >= STARTUP_GRACE_MS) {
      since.isLogged = true
      logger.warn(`${peer}: ${text}`)
    }
    return text
  }

  async #agentOf(peer: PeerId): Promise<string | undefined> {
    try {
      const { metadata } = await this.#deps.libp2p.peerStore.get(peerIdFromString(peer))
      const agent = metadata.get('AgentVersion')
      return agent === undefined ? undefined : new TextDecoder().decode(agent)
    } catch {
      return undefined
    }
  }
}
