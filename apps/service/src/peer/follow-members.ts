import type { ComposedPeer } from '@cluster/core'
import { errorText, type Logger } from '@cluster/interface'
import type { Network } from './network.ts'

/** Tracks the peerset: keeps connections to all members, and keeps only their addresses in the peerstore file. */
export function followMembers(
  { raft, membership }: ComposedPeer,
  { connections, book }: Network,
  logger: Logger,
): void {
  let known = ''
  const update = () => {
    const peers = membership.peers()
    if (peers.join() === known || peers.length === 0) return
    known = peers.join()
    connections.keep(peers)
    book.setMembers(peers).catch((err: unknown) => logger.child('pstoremgr').error(errorText(err)))
  }
  raft.onChange(update)
  update()
}
