import {
  type CidText,
  type Clock,
  errorText,
  holdsOnlyObjects,
  IpfsPinStatus,
  isAllocatedTo,
  type Logger,
  type PeerId,
  type Pin,
  PinType,
  rulesOf,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { type Loop, pause, type Workers } from '@cluster/runtime'
import { mayBeBackup } from '../check/backups.ts'

/** DHT nodes keep a record for 48 hours, so it outlasts one failed renewal. */
export const RENEW_MS = 22 * 3_600_000
/** With a minute for each batch, this many renewals fit into `RENEW_MS`. */
export const ROOTS_MAX = 10_000
const BATCH = 8
const RETRY_MIN_MS = 5_000
const RETRY_MAX_MS = 600_000

export interface RootProviderDeps {
  readonly self: PeerId
  readonly state: Pick<StateReader, 'get' | 'list'>
  readonly ipfs: Pick<IpfsPort, 'provide' | 'pinLsCid'>
  hasExpired(pin: Pin): Promise<boolean>
  isTakenDown(cid: CidText, signal: AbortSignal): Promise<boolean>
  /** Reads a block of a pin from any replica, never from the IPFS network. */
  readBlock(pin: Pin, cid: CidText, signal: AbortSignal): Promise<Uint8Array | undefined>
  readonly workers: Workers
  readonly clock: Clock
  readonly logger: Logger
}

/** No DHT node took a record. That is normal on a machine that is offline, so it is no failure of the worker. */
class NotAccepted extends Error {}

/**
 * Announces the roots of this peer's pins on the IPFS network (docs/reference/ipfs-network.md#announcing). The queues
 * hold only candidates: each is checked against the pinset when its turn comes, so an unpin needs no bookkeeping.
 */
export class RootProvider {
  readonly #deps: RootProviderDeps
  readonly #fresh = new Set<CidText>()
  readonly #renewals = new Set<CidText>()
  /** The roots of the current round, so that an edit of a pin causes no second announcement. */
  readonly #announced = new Set<CidText>()
  readonly #rounds: Loop
  readonly #sender: Loop
  #failures = 0

  constructor(deps: RootProviderDeps) {
    this.#deps = deps
    const add = (name: string, run: (signal: AbortSignal) => Promise<void>) =>
      deps.workers.add({ name, intervalMs: RENEW_MS, run })
    this.#rounds = add('listing the pins to announce', (signal) => this.#beginRound(signal))
    this.#sender = add('announcing pins', (signal) => this.#sendBatch(signal))
  }

  /** A change can make content that is already stored announceable, as when an upload becomes a version. */
  apply(changes: readonly StateChange[]): void {
    if (!this.#deps.workers.isRunning) return
    for (const change of changes) {
      if (change.type === 'replaced') this.#rounds.trigger()
      else if (change.type === 'pin' && this.#isCandidate(change.pin)) this.consider(change.pin.cid)
    }
  }

  consider(cid: CidText): void {
    if (!this.#deps.workers.isRunning) return
    addBounded(this.#fresh, cid)
    this.#sender.trigger()
  }

  /** Every peer announces sharded content, so that a reader connects to the holders of its shards. */
  #isCandidate(pin: Pin): boolean {
    if (holdsOnlyObjects(pin)) return false
    return rulesOf(pin).isAnnounced && (pin.type === PinType.meta || isAllocatedTo(pin, this.#deps.self))
  }

  async #beginRound(signal: AbortSignal): Promise<undefined> {
    const { state, logger } = this.#deps
    this.#announced.clear()
    let count = 0
    for await (const pins of state.list({ signal })) {
      for (const pin of pins) if (this.#isCandidate(pin) && ++count <= ROOTS_MAX) addBounded(this.#renewals, pin.cid)
      if (count <= ROOTS_MAX) continue
      logger.warn(
        `this peer has more than ${ROOTS_MAX} pins, and keeps only that many announced on the IPFS network. Fix: lower the replication factors, or use Kubo`,
      )
      break
    }
    this.#sender.trigger()
  }

  async #sendBatch(signal: AbortSignal): Promise<undefined> {
    const { clock, logger } = this.#deps
    const batch = this.#nextBatch()
    if (batch.size === 0) return
    const errors: unknown[] = []
    const attempts = [...batch].map(([cid, queue]) =>
      this.#announce(cid, signal).catch((err: unknown) => {
        errors.push(err)
        addBounded(queue, cid)
        return false
      }),
    )
    const hasSucceeded = (await Promise.all(attempts)).includes(true)
    signal.throwIfAborted()
    this.#sender.trigger()
    if (hasSucceeded) this.#failures = 0
    if (hasSucceeded || errors.length === 0) return
    const fault = errors.find((err) => !(err instanceof NotAccepted))
    if (fault === undefined && this.#failures === 0)
      logger.warn('cannot announce pins on the IPFS network, and will keep trying', { why: errorText(errors[0]) })
    // A pause within the run, because each new pin triggers the next one.
    await pause(clock, Math.min(RETRY_MIN_MS * 2 ** this.#failures++, RETRY_MAX_MS), signal)
    if (fault !== undefined) throw fault
  }

  /** Takes from both queues in turn, so that neither starves the other. Returns each CID with its queue. */
  #nextBatch(): ReadonlyMap<CidText, Set<CidText>> {
    const batch = new Map<CidText, Set<CidText>>()
    for (let turn = 0; turn < 2 * BATCH && batch.size < BATCH; turn++) {
      const queue = turn % 2 === 0 ? this.#fresh : this.#renewals
      const [cid] = queue
      if (cid !== undefined && queue.delete(cid)) batch.set(cid, queue)
    }
    return batch
  }

  /** Returns false if the root is not to be announced now. */
  async #announce(cid: CidText, signal: AbortSignal): Promise<boolean> {
    const { state, ipfs, hasExpired, isTakenDown, readBlock } = this.#deps
    const pin = this.#announced.has(cid) ? undefined : await state.get(cid)
    if (pin === undefined || !this.#isCandidate(pin)) return false
    if ((await hasExpired(pin)) || (await isTakenDown(cid, signal))) return false
    if (pin.type !== PinType.meta && (await ipfs.pinLsCid(pin, { signal })) === IpfsPinStatus.unpinned) return false
    // Unreadable content waits for the next round, because retrying it would hold up the other roots.
    if (await mayBeBackup(cid, (block) => readBlock(pin, block, signal).catch(() => undefined))) return false
    await ipfs.provide(cid, { signal }).catch((err: unknown) => Promise.reject(new NotAccepted(errorText(err))))
    addBounded(this.#announced, cid)
    return true
  }
}

function addBounded(cids: Set<CidText>, cid: CidText): void {
  if (cids.size < ROOTS_MAX) cids.add(cid)
}
