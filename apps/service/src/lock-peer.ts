import { statSync } from 'node:fs'
import { mkdtemp, rmdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { UsageError } from '@cluster/cli'
import { type FolderLock, lockFolder } from '@cluster/runtime/lock'
import type { Session } from './commands/base-command.ts'
import { during } from './failure.ts'
import { IDENTITY_FILE } from './identity.ts'
import { shellWord } from './shell-word.ts'

/**
 * The first of these that exists belongs to the peer's user. LevelDB replaces CURRENT at every start, so it names who
 * runs the peer, even if another user owns the volume.
 */
const WITNESSES = ['raft/state/CURRENT', 'crdt/state/CURRENT', IDENTITY_FILE]

/**
 * Locks a peer's directory. Every command that writes there calls this first. Throws UsageError if it runs as root and
 * the peer has another user, who could not read the files that it would leave.
 */
export async function lockPeer({ folder, env }: Pick<Session, 'folder' | 'env'>): Promise<FolderLock> {
  // A pod runs all commands as one user, on a volume that may come with any owner.
  if (process.geteuid?.() === 0 && env.KUBERNETES_SERVICE_HOST === undefined) await refuseOtherOwner(folder)
  return during('obtaining execution lock', () => lockFolder(folder))
}

async function refuseOtherOwner(folder: string): Promise<void> {
  const existing = nearestExisting(folder)
  const path = WITNESSES.map((name) => join(folder, name)).find((each) => ownerOf(each) !== undefined) ?? existing
  const uid = ownerOf(path) ?? 0
  if (uid === 0 || !(await keepsRootAsOwner(existing))) return
  throw new UsageError(
    `${path} belongs to user ${uid}, who could not use the files that root would leave in ${folder}. ` +
      `Fix: run this command as that user, with \`sudo -u '#${uid}'\` or \`docker exec --user ${uid}\`. ` +
      `If root is to run this peer: \`${existing === folder ? 'chown -R root' : 'mkdir -p'} ${shellWord(folder)}\``,
  )
}

const nearestExisting = (path: string): string =>
  ownerOf(path) !== undefined || dirname(path) === path ? path : nearestExisting(dirname(path))

/** Undefined if the path is missing or unreachable. */
function ownerOf(path: string): number | undefined {
  try {
    return statSync(path).uid
  } catch {
    return undefined
  }
}

/** Some mounts, such as NFS with `root_squash`, give root's files another owner. */
async function keepsRootAsOwner(folder: string): Promise<boolean> {
  // If root cannot write there, taking the lock reports that.
  const probe = await mkdtemp(join(folder, '.owner-')).catch(() => undefined)
  return probe !== undefined && (await stat(probe).finally(() => rmdir(probe))).uid === 0
}
