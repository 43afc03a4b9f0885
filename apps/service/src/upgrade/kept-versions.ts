import { errorText } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { holderOfFolder } from '@cluster/runtime/lock'
import { type Finding, warn } from '../doctor/finding.ts'
import { clientOf } from '../status/own-client.ts'
import { allRequests } from './requests.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

const EFFECT =
  'A lower --keep that would unpin versions will need a confirmation. A backup with the default policy will keep two more versions, and a policy without a count, such as 30d, up to six more'
const FIX =
  'upgrade ipfs-cluster-ctl first, add --yes to scripts that lower a policy, and leave room for those versions in the quotas'

/** Only a running peer can tell whether a name keeps several versions. */
export async function keptVersions({ config, folder, env }: UpgradedPeer): Promise<Finding | undefined> {
  if (config.consensus.raft === undefined || holderOfFolder(folder) === undefined) return undefined
  try {
    return await versionsFinding(clientOf(config, { env }).client)
  } catch (err) {
    return warn('versions', `cannot tell whether a name keeps several versions: ${errorText(err)}. ${EFFECT}`, FIX)
  }
}

export async function versionsFinding(client: Pick<RestClient, 'requests'>): Promise<Finding | undefined> {
  for await (const { keep = 1 } of allRequests(client))
    if (keep > 1) return warn('versions', `this cluster has names that keep several versions. ${EFFECT}`, FIX)
  return undefined
}
