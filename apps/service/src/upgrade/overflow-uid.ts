import { stat } from 'node:fs/promises'
import { hasUsers } from '../config/own-user.ts'
import { type Finding, warn } from '../doctor/finding.ts'
import { requiresCredentials } from './accounts-marker.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

const NOBODY = 65_534

/** This command may run outside the peer's user namespace, so it goes by the owner of the peer's directory. */
export async function overflowUid({ config, folder }: UpgradedPeer): Promise<Finding | undefined> {
  if (hasUsers(config) || requiresCredentials(config) || config.cluster.allow_anonymous) return undefined
  if ((await stat(folder)).uid !== NOBODY) return undefined
  return warn(
    'nobody',
    `this peer runs as the user ${NOBODY}. After the upgrade, if it runs in a user namespace, that user needs credentials`,
    'in that case, run the peer as another user, or set api.restapi.basic_auth_credentials and give its clients a password',
  )
}
