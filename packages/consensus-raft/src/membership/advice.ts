import type { PeerId } from '@cluster/interface'
import type { LogAvailability, LogStatus } from '@cluster/raft'

export const olderText = (peer: PeerId): string =>
  `split brain: ${peer} has the log of an older cluster, which may have pins that the second cluster lacks. Keep the side of ${peer}: ` +
  'see docs/operations/split-brain.md'

export const separationText = ([peer, { group }]: [PeerId, LogStatus], known: string | undefined): string =>
  `${peer} now belongs to cluster ${group}, but the local log belongs to cluster ${known}, which has lost its quorum. If the ` +
  'other peers stay in the new cluster, make this peer join them: save its pins with `state export --backup`, run `state cleanup`, and start it with --bootstrap ' +
  `and the address of ${peer}. Otherwise, stop them and see docs/operations/majority-lost.md`

export function decisionText({ withLog, silent, lost }: LogAvailability): string {
  const without = `${lost.join(', ')} lost their logs, and there is no quorum left to readmit them`
  if (withLog.length === 0)
    return silent.length > 0
      ? `${without}. Start the other peers: ${silent.join(', ')} cannot be reached and may still have the log. If they are permanently lost, follow docs/operations/majority-lost.md`
      : `${without}. Start the other peers: one of them may still have the log. If none does, run \`state cleanup\` on all peers and start over`
  // An unreachable peer may see this one as unreachable too, and each side's command would make a cluster of its own.
  if (silent.length > 0)
    return `${without}. ${silent.join(', ')} cannot be reached and may have pins that the others lack: start them first. If they are permanently lost, follow docs/operations/majority-lost.md`
  const commands = withLog.map((peer) => {
    const others = withLog.filter((id) => id !== peer)
    const flags = [...(others.length > 0 ? [`--peers ${others.join(',')}`] : []), `--readmit ${lost.join(',')}`]
    return `on ${peer} \`ipfs-cluster-service state recover ${flags.join(' ')}\``
  })
  const stop = withLog.length === 1 ? 'stop that peer' : 'stop them all'
  return (
    `${without}. To continue with the data that ${withLog.join(', ')} still ${withLog.length === 1 ? 'has' : 'have'}: ${stop}, ` +
    `run ${commands.join(', ')}, and start ${withLog.length === 1 ? 'it' : 'them'} again. The other peers will rejoin automatically`
  )
}
