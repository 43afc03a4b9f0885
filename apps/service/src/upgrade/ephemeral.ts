/** Recognizes a peer that keeps its consensus data, but loses the repository of its embedded node when it restarts. */

import { readFile, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { LOCK_FILE } from '@cluster/runtime/lock'

const EPHEMERAL_TYPES = ['tmpfs', 'ramfs', 'overlay']

/** Returns the kind of ephemeral storage that holds the real path `path`, by the text of /proc/self/mountinfo. */
export function ephemeralKindOf(path: string, mountinfo: string): string | undefined {
  const mounts = mountinfo.split('\n').flatMap((line) => {
    const [, root = '', escaped, type = ''] = /^\S+ \S+ \S+ (\S+) (\S+) .*? - (\S+)/.exec(line) ?? []
    const point = escaped?.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)))
    return point !== undefined && join(path, '/').startsWith(join(point, '/')) ? { root, point, type } : []
  })
  // The sort is stable, and the last mount at a point hides the earlier ones.
  const { root = '', type = '' } = mounts.sort((a, b) => a.point.length - b.point.length).at(-1) ?? {}
  return root.includes('kubernetes.io~empty-dir') ? 'emptyDir' : EPHEMERAL_TYPES.find((each) => each === type)
}

/** NaN, for a missing file, compares as neither before nor after any time. */
const writtenAt = (file: string): Promise<number> =>
  stat(file).then(
    ({ mtimeMs }) => mtimeMs,
    () => Number.NaN,
  )

export interface PeerPaths {
  readonly config: string
  readonly data: string
  /** The format marker, which a release writes at its first start. */
  readonly marker: string
  readonly ipfs: string
}

/**
 * Says why the directory of the embedded node seems ephemeral. An instance store looks like any other disk, so it shows
 * only once a restart has emptied it.
 */
export async function whyEphemeral({ config, data, marker, ipfs }: PeerPaths): Promise<string | undefined> {
  const mountinfo = await readFile('/proc/self/mountinfo', 'utf8').catch(() => '')
  const kindOf = async (path: string) => ephemeralKindOf(await realpath(path).catch(() => path), mountinfo)
  const kind = await kindOf(ipfs)
  if (kind !== undefined && (await kindOf(data)) === undefined) return `is on ephemeral storage (${kind})`
  // Each start creates the lock file, and a node creates its key only if it finds none.
  const startedAt = await writtenAt(join(config, LOCK_FILE))
  const wasEmpty = (await writtenAt(marker)) < startedAt && startedAt < (await writtenAt(join(ipfs, 'key')))
  return wasEmpty ? 'was empty when this peer last restarted' : undefined
}
