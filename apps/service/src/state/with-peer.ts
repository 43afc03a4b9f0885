import { lockFolder } from '@cluster/runtime/lock'
import type { Session } from '../commands/base-command.ts'
import { type LoadedPeer, loadLockedPeer } from '../daemon/load-peer.ts'
import { during } from '../failure.ts'

/** Runs a command on the data of a stopped peer while holding the lock on its configuration directory. */
export async function withStoppedPeer<T>(
  session: Session,
  say: (text: string) => void,
  run: (peer: LoadedPeer) => Promise<T>,
): Promise<T> {
  const lock = await during('obtaining execution lock', () => lockFolder(session.folder))
  try {
    return await run(await loadLockedPeer(session, say))
  } finally {
    lock.release()
  }
}
