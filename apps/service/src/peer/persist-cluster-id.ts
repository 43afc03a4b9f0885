import type { ComposedPeer } from '@cluster/core'
import { errorText } from '@cluster/interface'
import type { Base } from './prepare-peer.ts'

/**
 * Writes the cluster id to a file as soon as raft knows the id. Operators can read the file, and it preserves the id if
 * the log is lost. If raft has no id, writes `reported` instead, which is the id that a member sent when this peer
 * joined. Returns a function that stops watching raft.
 */
export function persistClusterId(
  base: Base,
  { raft }: ComposedPeer,
  reported: string | undefined,
): () => Promise<void> {
  const { folder, options } = base
  let writing: Promise<void> = Promise.resolve()
  const save = (name: string | undefined) => {
    if (name === undefined || name === base.clusterId) return
    base.clusterId = name
    writing = writing
      .then(() => folder.keepName(name))
      .catch((err: unknown) => options.logger.child('cluster').error(errorText(err)))
  }
  const unsubscribe = raft.onChange(({ group }) => save(group))
  save(raft.status().group ?? reported)
  return async () => {
    unsubscribe()
    await writing
  }
}
