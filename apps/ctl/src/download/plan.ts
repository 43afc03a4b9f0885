// Compares content with the target of a download before any of it is fetched.
import { lstatSync } from 'node:fs'
import { posix, sep } from 'node:path'
import { type ContentEntry, encodeFileName } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { TAR_BODY_BYTES_MAX, TAR_PATHS_MAX } from '@cluster/rest-api/contract'
import { isUnknownRoute } from '../unknown-route.ts'
import { actionAt, type Existing } from './conflicts.ts'
import type { Place } from './save.ts'
import { treeAt } from './tree.ts'
import type { Unreadable } from './unsaved.ts'

/** The paths to download, and their approximate size. Without `paths`, all is downloaded. */
interface Plan {
  readonly paths?: readonly string[]
  readonly bytes?: number
  /** What may be missing too, but is not among `paths`, because it cannot be read. */
  readonly unreadable?: readonly Unreadable[]
}

/** Yields the topmost entries that a directory lacks, or may lack. Throws at the first conflict. */
async function* missingIn(
  directory: string,
  entries: AsyncIterable<ContentEntry>,
  existing: Existing,
): AsyncGenerator<Unreadable | { readonly path: string; readonly size: bigint }> {
  const merged = new Set(['.'])
  for await (const { name, exactName: path = name, isFolder, size, error } of entries) {
    if (error !== undefined && isFolder) {
      if (merged.has(path)) yield { path: name, why: error, isPartial: true }
      continue
    }
    if (/(^|\/)\.{0,2}(\/|$)/.test(path)) throw new Error(`the name ${JSON.stringify(name)} is unsafe`)
    if (!merged.has(posix.dirname(path))) continue
    const target = Buffer.from(encodeFileName(`${directory}${sep}${path}`))
    if (error !== undefined) {
      // The type of the entry is unknown. An existing file is kept in any case, but a directory may lack entries.
      if (lstatSync(target, { throwIfNoEntry: false })?.isDirectory() ?? true)
        yield { path: name, why: error, isPartial: false }
      continue
    }
    const action = actionAt(target, isFolder, existing)
    if (action === 'merge') merged.add(path)
    if (action === 'create') yield { path, size }
  }
}

/** Existing files are then skipped after the download. */
function everything(why: string, existing: Existing): Plan {
  if (existing === 'keep')
    process.stderr.write(`warning: ${why}, so all is downloaded, and only what is missing is saved\n`)
  return {}
}

async function planOf(
  entries: AsyncGenerator<ContentEntry>,
  { file, directory }: Place,
  existing: Existing,
): Promise<Plan> {
  const top = await entries.next()
  const isFolder = !top.done && top.value.isFolder
  if (!isFolder || directory === undefined) return actionAt(file, isFolder, existing) === 'keep' ? { paths: [] } : {}
  const paths: string[] = []
  const unreadable: Unreadable[] = []
  let [bytes, bodyBytes] = [0, JSON.stringify({ paths }).length]
  const fits = () => paths.length + unreadable.length <= TAR_PATHS_MAX && bodyBytes <= TAR_BODY_BYTES_MAX
  for await (const entry of missingIn(directory.replace(/\/$/, ''), entries, existing)) {
    if (existing !== 'keep' || !fits()) continue
    if ('why' in entry) {
      unreadable.push(entry)
      continue
    }
    const { path, size } = entry
    paths.push(path)
    bytes += Number(size)
    bodyBytes += Buffer.byteLength(JSON.stringify(path)) + 1
  }
  if (existing !== 'keep') return {}
  return fits() ? { paths, bytes, unreadable } : everything('too many paths are missing for one request', existing)
}

/** Finds out what to download. Throws for a conflict. */
export async function planDownload(client: RestClient, path: string, place: Place, existing: Existing): Promise<Plan> {
  const entries = treeAt(client, path, { skipsUnreadable: true })
  try {
    return await planOf(entries, place, existing)
  } catch (err) {
    // A program's own `ClusterApi` may serve downloads, and refuse listings.
    if (!(err instanceof RestError && err.status === 400) && !isUnknownRoute(err)) throw err
    return everything('the contacted peer cannot list a whole tree', existing)
  } finally {
    await entries.return(undefined)
  }
}
