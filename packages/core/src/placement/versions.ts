/** Keeps the versions of a named pin on the same peers (docs/internals/allocation.md#versions). */

import { type RequestRecord, Tables, targetOf, versionNames, versionsOf } from '@cluster/accounts'
import {
  type AbortOptions,
  type CidText,
  type ConsensusSession,
  type PeerId,
  type Pin,
  PinType,
  type StateReader,
} from '@cluster/interface'
import { cannotStore, requestingAccounts } from '@cluster/peer-kit'
import type { Capacity } from '@cluster/replica'
import { lru } from '@cluster/runtime/lru'
import type { Holdings } from '../holdings/service.ts'
import { isUp, type UpDeps } from '../holdings/up.ts'

/** More than a batch of edits or moves has pins. */
const INTENTS_MAX = 10_000

export interface VersionsDeps extends UpDeps {
  readonly consensus: Pick<ConsensusSession, 'accountLog'>
  readonly state: Pick<StateReader, 'get'>
  readonly capacity: Pick<Capacity, 'isFull'>
  readonly holdings: Pick<Holdings, 'reports'>
}

export type NamedPin = Pick<RequestRecord, 'account' | 'name'>

/** Finds the versions of a name, and their peers, which probably have most blocks of any other version. */
export class Versions {
  readonly #deps: VersionsDeps
  /** Allocations that are chosen, but not written yet. Each is valid while its pin has the peers in `before`. */
  readonly #intents = lru<{ readonly before: string; readonly after: readonly PeerId[] }>(INTENTS_MAX)

  constructor(deps: VersionsDeps) {
    this.#deps = deps
  }

  /** The name that a stored pin is a version of. Of several, it is the first one found. */
  async nameOf(pin: Pin, options: AbortOptions): Promise<NamedPin | undefined> {
    const rows = this.#deps.consensus.accountLog?.rows
    if (rows === undefined) return undefined
    for (const account of requestingAccounts(pin)) {
      const [name] = await versionNames(rows, account, pin.cid, options)
      if (name !== undefined) return { account, name }
    }
    return undefined
  }

  /** The stored pins of a name's versions, newest first, after that of `former`. Only those with chosen peers count. */
  async pinsOf(named: NamedPin | undefined, former?: Parameters<typeof targetOf>[0]): Promise<readonly Pin[]> {
    const { consensus, state } = this.#deps
    const rows = consensus.accountLog?.rows
    const versions = rows && named?.name ? versionsOf(new Tables(rows), named.account, named.name) : []
    const cids = new Set([...(former ? [former] : []), ...versions].map((version) => targetOf(version).cid))
    const pins = await Promise.all([...cids].map((cid) => state.get(cid)))
    return pins.filter((pin): pin is Pin => pin?.type === PinType.data && pin.allocations.length > 0)
  }

  /** The peers that have these pins or are getting them, and can take another one, in the order of the pins. */
  holdersOf(pins: readonly Pin[]): readonly PeerId[] {
    const { capacity, holdings } = this.#deps
    // A peer that has refused a pin stays in its allocations until it is replaced.
    const hasRefused = (peer: PeerId, cid: CidText) => cannotStore(holdings.reports.get(peer)?.deviationOf(cid))
    const peers = pins.flatMap((pin) => this.#peersOf(pin).filter((peer) => !hasRefused(peer, pin.cid)))
    return [...new Set(peers)].filter((peer) => isUp(this.#deps, peer) && !capacity.isFull(peer))
  }

  /** Notes new allocations before they are written, so that the versions in the same batch follow them. */
  intend(pin: Pin, allocations: readonly PeerId[]): void {
    this.#intents.set(pin.cid, { before: pin.allocations.join(), after: allocations })
  }

  #peersOf({ cid, allocations }: Pin): readonly PeerId[] {
    const intent = this.#intents.get(cid)
    if (intent?.before === allocations.join()) return intent.after
    this.#intents.delete(cid)
    return allocations
  }
}
