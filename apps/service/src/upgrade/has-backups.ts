import { pinMarks } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { hasAccounts } from './accounts-marker.ts'
import { allRequests } from './requests.ts'
import { askRunningPeer } from './running-peer.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Only a running peer can tell whether there are backups. */
export const hasBackupsOrAccounts = async (peer: UpgradedPeer): Promise<boolean> =>
  peer.config.consensus.raft !== undefined &&
  (hasAccounts(peer.config) || (await askRunningPeer(peer, hasSaved)) === true)

async function hasSaved(client: RestClient): Promise<boolean> {
  for await (const request of allRequests(client)) if (pinMarks(request).savedFrom !== undefined) return true
  return false
}
