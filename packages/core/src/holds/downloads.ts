import type { AbortOptions, CidText, Clock, PeerId } from '@cluster/interface'
import { type ConsensusPolicy, type LivenessDeps, livePeers } from '@cluster/peer-kit'
import { hasRoot, type IpfsPort, isPinnedRecursively } from '@cluster/peer-kit/ipfs'
import { callOrDefault, DOWNLOADS_MAX, type RemotePeers } from '@cluster/peer-kit/rpc'
import type { Hold, HoldSource } from '@cluster/replica'
import { callAll } from '@cluster/runtime'
import type { AutoGc } from './auto-gc.ts'

/** The APIs close the connection of a client that has read nothing for this long. */
const STALLED_MS = 10 * 60_000
/** Kubo pins nothing meanwhile. */
const ANSWER_TIMEOUT_MS = 5_000

interface Download {
  readonly roots: readonly CidText[]
  readonly signal?: AbortSignal | undefined
  /** The monotonic time since which it has waited for its caller. */
  pausedAt: number
}

/** The DAGs that this peer is reading for its clients. Only a collection asks for them, so a download costs no call. */
export class Downloads {
  readonly #clock: Pick<Clock, 'monotonic'>
  readonly #running = new Set<Download>()

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock
  }

  /** For work that ends by itself. */
  hold(root: CidText): Disposable {
    const download = { roots: [root], pausedAt: Infinity }
    this.#running.add(download)
    return { [Symbol.dispose]: () => void this.#running.delete(download) }
  }

  /** Holds DAGs while `chunks` is read. The caller may stop asking for them without a word. */
  async *during<T>(roots: readonly CidText[], chunks: AsyncIterable<T>, { signal }: AbortOptions): AsyncIterable<T> {
    const download = { roots, signal, pausedAt: Infinity }
    this.#running.add(download)
    try {
      for await (const chunk of chunks) {
        download.pausedAt = this.#clock.monotonic()
        yield chunk
        download.pausedAt = Infinity
        this.#running.add(download)
      }
    } finally {
      this.#running.delete(download)
    }
  }

  /** Returns the roots of the oldest `DOWNLOADS_MAX` DAGs. */
  roots(): CidText[] {
    const stalledAt = this.#clock.monotonic() - STALLED_MS
    for (const download of this.#running)
      if (download.signal?.aborted || download.pausedAt <= stalledAt) this.#running.delete(download)
    return [...new Set(this.#running.values().flatMap(({ roots }) => roots))].slice(0, DOWNLOADS_MAX)
  }
}

export interface DownloadHoldsDeps extends LivenessDeps {
  readonly downloads: Pick<Downloads, 'roots'>
  readonly others: () => readonly PeerId[]
  readonly isConnected: (peer: PeerId) => boolean
  readonly policy: Pick<ConsensusPolicy, 'distrusts'>
  readonly remote: Pick<RemotePeers, 'downloads'>
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'pinLsCid'>
  readonly autoGc?: Pick<AutoGc, 'addLeftovers'> | undefined
  readonly clock: Clock
}

/** Holds what any member is reading for a client, since it may read the blocks from this peer. */
export function downloadHolds(deps: DownloadHoldsDeps): HoldSource {
  const { ipfs, autoGc } = deps
  const holdOf = (root: CidText): Hold => ({ root, depth: -1, reason: 'download' })
  return {
    reasons: ['download'],
    lookUp: async (root, _pin, options) => ((await allRoots(deps, options)).has(root) ? holdOf(root) : undefined),
    async *list(options) {
      for (const root of await allRoots(deps, options)) {
        if ((await isPinnedRecursively(ipfs, root, options)) || !(await hasRoot(ipfs, root, options))) continue
        // Its grace period may be over, and then nothing else would schedule the collection that frees it.
        autoGc?.addLeftovers()
        yield [holdOf(root)]
      }
    },
  }
}

/** A member that does not answer holds nothing, or else no peer could collect while another is off. */
async function allRoots(deps: DownloadHoldsDeps, { signal }: AbortOptions): Promise<ReadonlySet<CidText>> {
  const { downloads, others, isConnected, policy, remote, clock } = deps
  const live = new Set(livePeers(deps))
  const peers = others().filter((peer) => (isConnected(peer) || live.has(peer)) && !policy.distrusts(peer))
  const ask = (peer: PeerId, to: AbortOptions) => callOrDefault(remote, 'downloads', peer, to)
  const replies = await Array.fromAsync(callAll(peers, ask, { clock, signal, limitMs: ANSWER_TIMEOUT_MS }))
  signal?.throwIfAborted()
  return new Set([...downloads.roots(), ...replies.flatMap((reply) => ('value' in reply ? reply.value : []))])
}
