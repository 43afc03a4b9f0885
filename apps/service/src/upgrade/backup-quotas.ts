import { type Account, BACKUP_RETENTION, errorText, type PinRequest, pinMarks } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { holderOfFolder } from '@cluster/runtime/lock'
import { type Finding, printable, warn } from '../doctor/finding.ts'
import { clientOf } from '../status/own-client.ts'
import { hasAccounts } from './accounts-marker.ts'
import { allRequests } from './requests.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

const EFFECT =
  'After the upgrade, a backup with the default of 7 versions keeps about 25. Each counts as a pin, and in full towards the bytes until `finalize-upgrade`. Afterwards, only the blocks that they share count once. `save` fails unless the quota has room for one more version than is kept'
const FIX =
  'raise the quota to the pins and bytes of 30 versions for each backup (`ipfs-cluster-ctl accounts update`). Or, after the upgrade, keep only seven with `save --keep 7` and a token with the scope unpin, or remove versions with `pin rm NAME --cid CID`'

/** Up to 1.3.0, a backup kept seven versions, and a quota may be sized for that. */
export async function backupQuotas({ config, folder, env }: UpgradedPeer): Promise<Finding | undefined> {
  if (!hasAccounts(config)) return undefined
  const unknown = (why: string) =>
    warn('quotas', `cannot tell whether an account with a quota has backups: ${why}. ${EFFECT}`, `if one has, ${FIX}`)
  if (holderOfFolder(folder) === undefined) return unknown('the peer is not running')
  try {
    return await quotaFinding((await clientOf(config, { folder, env })).client)
  } catch (err) {
    return unknown(errorText(err))
  }
}

const isLimited = ({ quota }: Account): boolean => (quota.bytes ?? quota.pins) !== undefined

const hasOldDefault = (request: PinRequest): boolean =>
  pinMarks(request).savedFrom !== undefined && request.keep === BACKUP_RETENTION.last

export async function quotaFinding(client: Pick<RestClient, 'accounts' | 'requests'>): Promise<Finding | undefined> {
  const limited = new Set((await client.accounts()).filter(isLimited).map(({ name }) => name))
  if (limited.size === 0) return undefined
  const affected = new Set<string>()
  for await (const request of allRequests(client))
    if (limited.has(request.account) && hasOldDefault(request)) affected.add(printable(request.account))
  if (affected.size === 0) return undefined
  return warn('quotas', `these accounts have backups and a quota: ${[...affected].join(', ')}. ${EFFECT}`, FIX)
}
