import type { StateChange } from '@cluster/interface'
import { Cluster } from '../cluster.ts'
import { localPeerOf } from '../local-peer.ts'
import type { PeerPorts, PeerSettings } from '../peer-adapters.ts'
import { Tasks } from '../tasks.ts'
import { wireCapacity } from './capacity.ts'
import { type Opened, wireCommon } from './common.ts'
import { wireMembership } from './membership.ts'
import { type WithReplication, wireReplication } from './replication.ts'
import { wireServices } from './services.ts'
import { wireStorage } from './storage.ts'

/**
 * Builds the parts of a peer, and starts none. Each group takes the parts of the earlier groups, and adds its own. A
 * part's dependency type says which of them it may use. An earlier part reaches a later one only by an event.
 */
export async function wire(ports: PeerPorts, config: PeerSettings, opened: Opened) {
  const withCapacity = await wireCapacity(ports, config, wireCommon(ports, config, opened))
  const withMembership = wireMembership(ports, config, withCapacity)
  const withStorage = wireStorage(ports, config, withMembership)
  const withReplication = wireReplication(ports, config, withStorage)
  await load(withReplication)
  const parts = wireServices(ports, withReplication)
  const cluster = new Cluster(parts, new Tasks(parts))

  const { traced, capacity, blocks, search, ungatedTracker, store, provider, steadyClock, adoption, links } = parts
  const unsubscribe = parts.pinset.onChange((applied: readonly StateChange[]) => {
    traced?.forgetFormer(applied)
    capacity.apply(applied)
    blocks.apply(applied)
    search.apply(applied)
    ungatedTracker.apply(applied)
    store.apply(applied)
    provider?.apply(applied)
  })
  return {
    parts,
    cluster,
    local: localPeerOf(parts),
    unsubscribe,
    /** The background tasks, in the order in which they start. */
    background: [steadyClock, adoption ?? [], ungatedTracker, store, links, provider ?? [], cluster].flat(),
    /** What serves streams that must end before the session does. */
    streams: [parts.changes, parts.accounts],
    /** What works even if the tasks never start, in the order in which it stops. */
    rest: [
      parts.trustedNodes,
      parts.takedowns,
      parts.blocks,
      parts.checker,
      parts.verified,
      parts.reclaimer,
      parts.trash ?? [],
      parts.capacity,
      parts.monitor,
      parts.adminStates,
    ].flat(),
  }
}

/** Reads the stored state. A failure closes the trash, the only part that is open by then. */
async function load({ adminStates, peerNames, steadyClock, verified, checker, trash }: WithReplication): Promise<void> {
  try {
    for (const part of [adminStates, peerNames, steadyClock, verified, checker]) await part.load()
  } catch (err) {
    await trash?.stop()
    throw err
  }
}
