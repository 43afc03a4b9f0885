/** The files that `publish` uploads. */

import { lstatSync, readFileSync, realpathSync } from 'node:fs'
import { basename, join } from 'node:path'
import { redirectsProblem } from '@cluster/gateway/redirects'
import { errorText } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import type { Ignores } from '../ignore-rules.ts'
import { quoted } from '../pin-names.ts'
import type { SourceOptions } from '../sources.ts'

/** These hold credentials and history. Some file systems ignore the case of names. */
const PRIVATE = /^\.(git|env|envrc|env\..*)$/i
/** Browsers and other clients ask for this directory by name (RFC 8615). */
const WELL_KNOWN = '.well-known/'
const INDEX = 'index.html'
const REDIRECTS = '_redirects'

export interface SiteFiles {
  /** Without symbolic links, since an upload would store a link itself. */
  readonly path: string
  /** Whether it is a directory that a browser gets a listing of. */
  readonly lacksIndex: boolean
  /** The options for one pass over the files. `onSkipped` gets the entries that are left out although no rule says so. */
  options(onSkipped?: (why: 'hidden' | 'private') => void): SourceOptions
}

function resolved(given: string): string {
  try {
    return realpathSync(given)
  } catch (err) {
    const isMissing = err instanceof Error && 'code' in err && err.code === 'ENOENT'
    throw new ClientError(`reading ${quoted(given)}`, isMissing ? 'no such file or directory' : errorText(err))
  }
}

/** With an invalid file, the gateway answers 500 for every path that does not exist. */
function checkRedirects(file: string): void {
  const found = lstatSync(file, { throwIfNoEntry: false })
  const problem = found?.isFile() ? redirectsProblem(found.size, () => readFileSync(file, 'utf8')) : undefined
  if (problem !== undefined)
    throw new ClientError('', `${quoted(file)} is invalid: ${problem}. Fix: correct it, or add --ignore /${REDIRECTS}`)
}

/** Throws ClientError unless `given` is a file or directory that may be published. */
export function siteFiles(given: string, { hidden, ignores }: { hidden: boolean; ignores: Ignores }): SiteFiles {
  const path = resolved(given)
  const found = lstatSync(path)
  if (!found.isDirectory() && !found.isFile())
    throw new ClientError('', `${quoted(given)} is neither a file nor a directory`)
  if ([given, path].some((each) => PRIVATE.test(basename(each))))
    throw new ClientError('', `${quoted(given)} may hold secrets, and is never published`)
  if (found.isDirectory() && !ignores(REDIRECTS)) checkRedirects(join(path, REDIRECTS))
  const hasIndex = () => !ignores(INDEX) && lstatSync(join(path, INDEX), { throwIfNoEntry: false })?.isFile() === true
  return {
    path,
    lacksIndex: found.isDirectory() && !hasIndex(),
    options: (onSkipped) => ({
      recursive: true,
      hidden: true,
      ignores(entry) {
        if (ignores(entry)) return true
        const name = basename(entry)
        const isPrivate = PRIVATE.test(name)
        if (!isPrivate && (hidden || !name.startsWith('.') || entry === WELL_KNOWN)) return false
        onSkipped?.(isPrivate ? 'private' : 'hidden')
        return true
      },
    }),
  }
}
