/** Uploads local files as a version, at the cost of their changes (docs/internals/content.md#backups). */

import { resolve } from 'node:path'
import {
  type AddedOutput,
  type AddOptions,
  type AddSource,
  type CidText,
  errorText,
  replicasIn,
} from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { escapeForTerminal } from '../format/escape.ts'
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

export interface Backup {
  readonly client: Pick<RestClient, 'status'>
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
  if (backup.rereads || !isRepeatable || !(await isIntact(client, cache.root))) cache.clear()
  const prepareResend = () => {
    cache.clear()
    return isRepeatable
  }
  const last = await withResends(
    { onWarning, prepareResend, mustRestart: () => isRepeatable && live.mustRestart },
    () => backup.upload(live.read(cache), { ...options, isIncomplete: live.unreadable.size > 0 }),
  )
  if (last?.cid !== undefined)
    await cache.save(last.cid, Date.now()).catch((err: unknown) => {
      const fix = 'Fix: set XDG_CACHE_HOME to a writable directory'
      onWarning(escapeForTerminal(`warning: the next backup must read the files again: ${errorText(err)}. ${fix}`))
    })
  return last
}

/** Whether a running peer has the DAG, and none knows of damage that the local files could repair. */
async function isIntact(client: Backup['client'], root: CidText | undefined): Promise<boolean> {
  if (root === undefined) return false
  try {
    const states = replicasIn(await client.status(root)).map(({ state }) => state)
    return states.includes('pinned') && !states.includes('failed')
  } catch (err) {
    // The upload reports any fault of the peer.
    if (err instanceof RestError) return false
    throw err
  }
}
