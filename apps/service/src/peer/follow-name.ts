import type { ComposedPeer } from '@cluster/core'
import { errorText } from '@cluster/interface'
import type { Base } from './prepare-peer.ts'

/**
 * Writes the id of the cluster to a file as soon as raft knows it. The file is for people, and for the case that the
 * log is lost. `said` is the id that a member has sent during the join. It is used if raft knows none. Gives the
 * function that stops following raft.
 */
export function followName(base: Base, { raft }: ComposedPeer, said: string | undefined): () => Promise<void> {
  const { folder, options } = base
  let writing: Promise<void> = Promise.resolve()
  const keep = (name: string | undefined) => {
    if (name === undefined || name === base.clusterId) return
    base.clusterId = name
    writing = writing
      .then(() => folder.keepName(name))
      .catch((err: unknown) => options.logger.child('cluster').error(errorText(err)))
  }
  const unsubscribe = raft.onChange(({ group }) => keep(group))
  keep(raft.status().group ?? said)
  return async () => {
    unsubscribe()
    await writing
  }
}
