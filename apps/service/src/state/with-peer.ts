import type { Session } from '../commands/base-command.ts'
import { loadLockedPeer, type PeerWithOrigins } from '../daemon/load-peer.ts'
import { during } from '../failure.ts'
import { sessionFor } from '../follow/session.ts'
import { lockPeer } from '../lock-peer.ts'
import { rejectStrandedData } from '../upgrade/former-data.ts'

/** Runs a command on the data of a stopped peer while holding the lock on its configuration directory. */
export async function withStoppedPeer<T>(
  session: Session,
  say: (text: string) => void,
  run: (peer: PeerWithOrigins) => Promise<T>,
): Promise<T> {
  const lock = await lockPeer(session)
  try {
    return await run(await loadLockedPeer(await sessionFor(session), say))
  } finally {
    lock.release()
  }
}

/** Like `withStoppedPeer`, for a command that must not mistake a pinset that it cannot read for an empty one. */
export const withStoredPinset: typeof withStoppedPeer = (session, say, run) =>
  withStoppedPeer(session, say, async (peer) => {
    await during('loading state', () => rejectStrandedData(session.folder, peer))
    return run(peer)
  })
