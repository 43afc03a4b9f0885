import { styleText } from 'node:util'
import { STATUS_NAMES, TrackerStatus } from '@cluster/interface'

const COLOURS: Readonly<Partial<Record<TrackerStatus, 'green' | 'yellow' | 'red'>>> = {
  [TrackerStatus.pinned]: 'green',
  [TrackerStatus.pinQueued]: 'yellow',
  [TrackerStatus.pinning]: 'yellow',
  [TrackerStatus.unpinQueued]: 'yellow',
  [TrackerStatus.unpinning]: 'yellow',
  [TrackerStatus.clusterError]: 'red',
  [TrackerStatus.pinError]: 'red',
  [TrackerStatus.unpinError]: 'red',
  [TrackerStatus.unexpectedlyUnpinned]: 'red',
}

/** The name of a status in uppercase. It is coloured only on a terminal, because colour codes would break scripts. */
export function statusLabel(
  status: TrackerStatus,
  { isTTY }: Pick<NodeJS.WriteStream, 'isTTY'> = process.stdout,
  env = process.env,
): string {
  const label = STATUS_NAMES[status].toUpperCase()
  const colour = isTTY && !env.NO_COLOR ? COLOURS[status] : undefined
  return colour === undefined ? label : styleText(colour, label, { validateStream: false })
}
