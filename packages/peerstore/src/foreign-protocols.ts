import type { Clock, Logger, PeerId } from '@cluster/interface'
import type { Libp2p } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'

/** Milliseconds. A peer that is starting may be reachable before it supports all protocols. */
const START_MS = 5_000
const PEERS_MAX = 1_000

export interface ForeignProtocolsDeps {
  libp2p: Pick<Libp2p, 'peerStore'>
  clock: Clock
  logger: Logger
}

/** Finds peers that answer but do not support a protocol: they have another mode or version, or are no cluster peers. */
export class ForeignProtocols {
  readonly #deps: ForeignProtocolsDeps
  readonly #since = new Map<string, { startedMs: number; isSaid: boolean }>()

  constructor(deps: ForeignProtocolsDeps) {
    this.#deps = deps
  }

  spoke(peer: PeerId, protocol: string): void {
    this.#since.delete(`${peer} ${protocol}`)
  }

  /** Gives the text for the error of a call. If the problem lasts, logs it once, too. */
  async refused(peer: PeerId, protocol: string): Promise<string> {
    const { clock, logger } = this.#deps
    const agent = await this.#agentOf(peer)
    const text =
      `it answers, but does not speak ${protocol}: it is still starting, or is no peer ` +
      `of a raft cluster (a crdt one, another version, or no cluster peer)${agent === undefined ? '' : `; it runs ${agent}`}`
    const key = `${peer} ${protocol}`
    const since = this.#since.get(key) ?? { startedMs: clock.monotonic(), isSaid: false }
    if (this.#since.size < PEERS_MAX) this.#since.set(key, since)
    if (!since.isSaid && clock.monotonic() - since.startedMs >= START_MS) {
      since.isSaid = true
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
