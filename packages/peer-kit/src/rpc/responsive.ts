import { type AbortOptions, type Clock, isOneOf, type PeerId, type Timer } from '@cluster/interface'
import { Deadline, PEER_TIMEOUT_MS, timedOutAfter, unlessAborted, untilAborted } from '@cluster/runtime'
import type { RemotePeers } from './remote-peers.ts'

/** The timeout during work that is expensive to start again, such as a verification. */
const LONG_CALL_TIMEOUT_MS = 60_000
const PROBE_INTERVAL_MS = 5_000

export interface ProbeDeps {
  readonly remote: Pick<RemotePeers, 'version'>
  readonly clock: Clock
}

/**
 * Tells a busy peer from a frozen one. While the peer is silent, the probe requests its version, which every
 * implementation serves without IPFS. `deadline` passes when the peer has sent nothing at all for `timeoutMs`.
 */
class LivenessProbe implements Disposable {
  readonly deadline: Deadline
  isPaused = false
  readonly #deps: ProbeDeps
  readonly #peer: PeerId
  readonly #ended = new AbortController()
  #timer: Timer | undefined

  constructor(deps: ProbeDeps, peer: PeerId, timeoutMs: number, { signal }: AbortOptions) {
    this.#deps = deps
    this.#peer = peer
    this.deadline = new Deadline(deps.clock, timeoutMs, { signal, expired: () => timedOutAfter(timeoutMs) })
    this.#schedule(PROBE_INTERVAL_MS)
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
    this.#timer?.cancel()
    this.deadline.end()
  }

  #schedule(delayMs: number): void {
    if (!this.#ended.signal.aborted) this.#timer = this.#deps.clock.schedule(delayMs, () => void this.#probe())
  }

  async #probe(): Promise<void> {
    if (this.isPaused) this.deadline.restart()
    const silentMs = this.deadline.elapsedMs
    if (silentMs < PROBE_INTERVAL_MS) return this.#schedule(PROBE_INTERVAL_MS - silentMs)
    const hasReplied = await this.#deps.remote.version(this.#peer, { signal: this.#ended.signal }).then(
      () => true,
      (err: unknown) => isOneOf(err, ['RPC_NOT_AUTHORIZED', 'RPC_FAILED']),
    )
    if (hasReplied) this.deadline.restart()
    this.#schedule(PROBE_INTERVAL_MS)
  }
}

/** Waits for a call that may take hours, unless the peer stops responding. */
export async function callWhileResponsive<T>(
  deps: ProbeDeps,
  peer: PeerId,
  options: AbortOptions,
  call: (options: AbortOptions) => Promise<T>,
): Promise<T> {
  using probe = new LivenessProbe(deps, peer, LONG_CALL_TIMEOUT_MS, options)
  const { signal } = probe.deadline
  return await unlessAborted(call({ signal }), signal)
}

/** Reads a stream that may have long pauses, unless the peer stops responding. */
export async function* streamWhileResponsive<T>(
  deps: ProbeDeps,
  peer: PeerId,
  options: AbortOptions,
  call: (options: AbortOptions) => AsyncIterable<T>,
): AsyncIterable<T> {
  using probe = new LivenessProbe(deps, peer, PEER_TIMEOUT_MS, options)
  const { signal } = probe.deadline
  for await (const item of untilAborted(call({ signal }), signal)) {
    probe.deadline.restart()
    // The peer is not at fault while the consumer keeps it waiting.
    probe.isPaused = true
    yield item
    probe.isPaused = false
    probe.deadline.restart()
  }
}
