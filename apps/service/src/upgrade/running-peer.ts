import type { RestClient } from '@cluster/rest-api/client'
import { holderOfFolder } from '@cluster/runtime/lock'
import { clientOf } from '../status/own-client.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Undefined if the peer is stopped or does not answer. `upgrade-check` reports the latter in its line on the peers. */
export async function askRunningPeer<T>(
  peer: UpgradedPeer,
  ask: (client: RestClient) => Promise<T>,
): Promise<T | undefined> {
  if (holderOfFolder(peer.folder) === undefined) return undefined
  return clientOf(peer.config, peer)
    .then(({ client }) => ask(client))
    .catch(() => undefined)
}
