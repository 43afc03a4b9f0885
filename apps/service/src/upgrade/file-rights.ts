import { type Finding, warn } from '../doctor/finding.ts'
import { hasBackupsOrAccounts } from './has-backups.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** These changes are in the programs, and concern scripts that handle backups or the secrets of accounts. */
export async function fileRights(peer: UpgradedPeer): Promise<Finding | undefined> {
  if (!(await hasBackupsOrAccounts(peer))) return undefined
  return warn(
    'files',
    'after the upgrade, the first `save` reads all files again, and `get` exits with 6 if it cannot restore a setuid, setgid or sticky bit. A command whose output has secrets or a backup makes the file that it is redirected to private, or fails',
    "allow time for that `save`. In a script that redirects such a command to another user's file, as with sudo, run `umask 077` first",
  )
}
