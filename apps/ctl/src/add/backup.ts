/** Uploads local files as a version, at the cost of their changes (docs/internals/save.md). */

import { relative, resolve } from 'node:path'
import {
  type AddedOutput,
  type AddOptions,
  type AddSource,
  type CidText,
  errorText,
  PinKey,
  pinMarks,
  replicasIn,
} from '@cluster/interface'
import { type Iterated, type RestClient, RestError } from '@cluster/rest-api/client'
import { TRUST_WINDOW_MS } from '@cluster/runtime'
import { escapeForTerminal } from '../format/escape.ts'
import { formatOwner } from '../side-file.ts'
import { isLocal } from '../sources.ts'
import { withResends } from './attempts.ts'
import { FileCache } from './file-cache.ts'
import type { LiveSources } from './live-sources.ts'

/** The options that decide the DAG of a file. */
const DAG_OPTIONS = [
  'chunker',
  'layout',
  'maxFileLinks',
  'rawLeaves',
  'cidVersion',
  'hashFunction',
  'preserveMode',
  'preserveMtime',
] as const

const MOUNTS_LENGTH_MAX = 2_000

export interface Backup {
  readonly client: Iterated<Pick<RestClient, 'status' | 'verify'>>
  readonly host: string
  readonly paths: readonly string[]
  readonly live: LiveSources
  readonly options: Partial<AddOptions>
  readonly rereads: boolean
  onWarning(text: string): void
  /** Makes one attempt, and returns its last output. */
  upload(sources: AsyncIterable<AddSource>, options: Partial<AddOptions>): Promise<AddedOutput | undefined>
}

export async function backUp(backup: Backup): Promise<AddedOutput | undefined> {
  const { client, host, paths, live, options, onWarning } = backup
  const cache = new FileCache([host, paths.map((path) => resolve(path)), DAG_OPTIONS.map((key) => options[key])])
  // A stream can be read only once, so its upload must not depend on a cache that may be stale.
  const isRepeatable = paths.every(isLocal)
  const startedAt = Date.now()
  const ageMs = startedAt - cache.checkedAt
  // A check in the future was timed by a wrong clock.
  const isDue = !(ageMs >= 0 && ageMs < TRUST_WINDOW_MS)
  const isSound = isRepeatable && (await isIntact(client, cache.root, isDue || backup.rereads))
  if (backup.rereads || !isSound) cache.clear()
  // An upload trusts the blocks that were verified lately, so it would not notice damage that is newer.
  const verifying = backup.rereads && !isSound && !options.local && { verify: true }
  const prepareResend = () => {
    cache.clear()
    return isRepeatable
  }
  const census = isRepeatable && pinMarks({ metadata: options.metadata ?? {} }).savedFrom ? censusOf(backup) : {}
  const last = await withResends(
    { onWarning, prepareResend, mustRestart: () => isRepeatable && live.mustRestart },
    () =>
      backup.upload(live.read(cache), { ...options, ...census, ...verifying, isIncomplete: live.unreadable.size > 0 }),
  )
  // Without the cache, the upload has asked about every block, which makes the peers check it.
  const checkedAt = isDue || cache.isEmpty ? startedAt : cache.checkedAt
  if (last?.cid !== undefined)
    await cache.save(last.cid, checkedAt, Date.now(), { keepsRoot: backup.rereads }).catch((err: unknown) => {
      const fix = 'Fix: set XDG_CACHE_HOME to a writable directory'
      onWarning(escapeForTerminal(`warning: the next backup must read the files again: ${errorText(err)}. ${fix}`))
    })
  return last
}

/** What the root does not tell: the owner, and what the peer compares with the last good version. */
function censusOf({ live, options, paths: [source = ''] }: Backup): Pick<AddOptions, 'metadata'> {
  const mounts = [...live.mounts]
    .map((path) => encodeURI(relative(source, path).toWellFormed() || '.'))
    .sort((a, b) => a.length - b.length)
  // The mount points go into the URL of the upload. The shortest are the disks, rather than those of containers.
  let length = 0
  const listed = mounts.filter((path) => {
    length += path.length + 1
    return length <= MOUNTS_LENGTH_MAX
  })
  const owner = live.owner()
  return {
    metadata: {
      ...options.metadata,
      [PinKey.savedFiles]: `${live.files}`,
      ...(listed.length > 0 && { [PinKey.savedMounts]: listed.join(' ') }),
      ...(owner && { [PinKey.savedOwner]: formatOwner(owner) }),
    },
  }
}

/**
 * Whether a running peer has the DAG, and none knows of damage that the local files could repair. With `isDue`, the
 * peers first look for such damage.
 */
async function isIntact(client: Backup['client'], root: CidText | undefined, isDue: boolean): Promise<boolean> {
  if (root === undefined) return false
  try {
    const states = replicasIn(await client.status(root)).map(({ state }) => state)
    return states.includes('pinned') && !states.includes('failed') && (!isDue || (await readsBack(client, root)))
  } catch (err) {
    // Only an administrator may verify. The upload reports any fault of the peer.
    if (err instanceof RestError) return false
    throw err
  }
}

/** Has the peers read all blocks of the DAG, which spares the local files and the network. A peer may be off. */
async function readsBack(client: Backup['client'], cid: CidText): Promise<boolean> {
  const checks = await Array.fromAsync(client.verify({ cid }))
  return (
    checks.every(({ faults }) => faults.length === 0) &&
    checks.some(({ pins, pending, notChecked, error }) => pins > pending && notChecked === undefined && error === '')
  )
}
